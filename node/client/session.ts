/** What all methods of one connection share. */
import type { SignatureSuite } from '../../src/crypto/suite.ts'
import type { TokenCheck } from '../../src/light/standing.ts'
import type { Inflate } from '../../src/light/zip.ts'
import { COUNT, FUNCTION, is, isBytes, oneOrMany, optional, type Shape, STRING } from '../../src/shape.ts'
import type { httpRequest } from '../platform/http-request.ts'
import { OperationError } from '../platform/operation-error.ts'
import { SIGNAL } from './arguments.ts'
import { checkedToken, nodeAddress } from './connection.ts'
import { NodeList } from './nodes.ts'
import type { OnNotice } from './notice.ts'
import type { Target } from './rpc.ts'
import type { Send } from './transport.ts'

/** The options of `connect` for reading. In a browser, these are all. */
export interface ReadOptions {
  /** The address of a node, or those of several nodes of one ledger. A call goes to the next one if a node fails. */
  readonly rpc: string | readonly string[]
  /** A bearer token that all of these nodes accept. */
  readonly token?: string | undefined
  /**
   * The content of the ledger's trust policy, from somebody you trust. With it, every entry is verified before it is
   * returned. Without it, `verify` and `verified.events` throw, and the other methods trust the node.
   */
  readonly policy?: string | Uint8Array | undefined
  /** How long a read is retried after temporary failures. The default is 10,000. */
  readonly retryMs?: number | undefined
  /** Receives warnings and the reasons for delays. The client never prints. */
  readonly onNotice?: OnNotice | undefined
  /** Ends all calls and iterations of this connection. */
  readonly signal?: AbortSignal | undefined
}

/** Every method takes these options. */
export interface CallOptions {
  /** Ends the call or the iteration, which then throws the reason of the signal. */
  readonly signal?: AbortSignal | undefined
}

export const READ_OPTIONS: Readonly<Record<keyof ReadOptions, Shape>> = {
  rpc: oneOrMany(STRING),
  token: optional(STRING),
  policy: optional(
    is('the content of a policy file', (value) => typeof value === 'string' || isBytes(value)),
  ),
  retryMs: optional(COUNT),
  onNotice: optional(FUNCTION),
  signal: SIGNAL,
}

/** What differs between Node and browsers. Each part is loaded when it is first needed. */
export interface Platform {
  readonly send?: Send
  suite(): Promise<SignatureSuite>
  inflate(): Promise<Inflate>
  /** Loads the verifier of time stamps, which takes the roots in PEM. Without roots, no token counts. Browsers have none. */
  readonly tokenCheck?: () => Promise<(roots?: string) => TokenCheck>
  readonly request?: typeof httpRequest
}

export interface TrustedPolicy {
  /** For messages, such as "the policy payments.policy". */
  readonly name: string
  /** C2SP tlog-policy. */
  readonly text: string
}

export interface Session {
  readonly target: Target
  readonly policy: TrustedPolicy | undefined
  readonly platform: Platform
}

const RETRY_MS = 10_000

/** Sends nothing, so that a program can start while the ledger is down. Throws OperationError `usage`. */
export async function openSession(options: ReadOptions, platform: Platform): Promise<Session> {
  const { rpc, token, policy, signal, retryMs = RETRY_MS, onNotice = () => {} } = options
  const addresses = [rpc].flat().map(nodeAddress('rpc', 'Use the option "token" instead.'))
  if (addresses.length === 0) throw new OperationError('usage', 'rpc takes the address of at least one node.')
  signal?.throwIfAborted()
  const nodes = new NodeList(addresses)
  const target: Target = {
    ...{ rpc: nodes.current, nodes, retryMs, onNotice },
    ...(token !== undefined && { token: checkedToken(token, 'The token') }),
    ...(signal && { signal }),
    ...(platform.send && { send: platform.send }),
  }
  return { target, platform, policy: policy === undefined ? undefined : await givenPolicy(policy) }
}

/** The target of one call, which ends when either its own signal or that of the connection aborts. */
export function targetOf({ target }: Pick<Session, 'target'>, { signal }: CallOptions = {}): Target {
  if (!signal) return target
  return { ...target, signal: target.signal ? AbortSignal.any([target.signal, signal]) : signal }
}

/** Throws OperationError `no-trusted-policy`: neither a node nor a proof can vouch for its own policy. */
export function needPolicy({ policy }: Session): TrustedPolicy {
  if (policy) return policy
  const message =
    'Nothing is verified. Get the ledger\'s trust policy from somebody you trust, and pass it to connect() as "policy".'
  throw new OperationError('no-trusted-policy', message)
}

async function givenPolicy(content: string | Uint8Array): Promise<TrustedPolicy> {
  const { policyText } = await import('./policy-text.ts')
  return { name: 'the given policy', text: policyText(content) }
}
