/** Options that several commands share, and strict parsers of option values. */
import { isIP } from 'node:net'
import { type Command, InvalidArgumentError, Option } from 'commander'
import { parseDecimal } from '../../src/bytes.ts'
import { errorMessage } from '../../src/errors.ts'
import { checkMemberName, checkOrigin } from '../../src/ledger/names.ts'
import type { EntryFilter } from '../api/entry-filter.ts'
import { STAGES, type Stage } from '../api/stages.ts'
import { bearerToken } from '../client/connection.ts'
import type { SecretOptions } from '../client/redact-contents.ts'
import type { SealOptions } from '../client/seal-contents.ts'
import { proxiesIn } from '../platform/proxies.ts'
import { isLoopback } from '../rpc/host.ts'
import { defaultSpool } from '../spool/spool.ts'
import { chosenNode, nodeAddresses } from './choose-node.ts'

export const DEFAULT_RPC = 'http://127.0.0.1:8480'

/** Options of every command, before or after its name. */
export interface GlobalOptions {
  readonly json?: true
}

export interface RpcOptions extends GlobalOptions {
  readonly rpc: string
  readonly token?: string
}

/** The options of every command that records something. */
export interface DeliveryOptions extends RpcOptions, SecretOptions, SealOptions {
  /** The file of the key that signs. Without it, the node signs for the token. */
  readonly key?: string
  /** Ask GitHub Actions for a token for this audience; with `true`, for the name of the ledger. */
  readonly oidc?: true | string
  /** Name of the ledger, for signing before any node has answered. */
  readonly ledger?: string
  readonly wait?: Stage
  /** Seconds, for everything together. */
  readonly timeout?: number
  /** Throw unless everything reaches the stage `wait` in time. */
  readonly require?: true
  readonly spool?: string
}

/** Seconds. A build step loses no more time, even if the node is silent. */
export const HASTY_S = 1.5
export const PATIENT_S = 30

export function addDeliveryOptions(command: Command): Command {
  return command
    .addOption(rpcOption())
    .addOption(tokenOption())
    .option('--key <file>', 'private signing key: a file, or a name in ~/.config/qat/keys')
    .addOption(oidcOption())
    .addOption(secretEnvOption())
    .addOption(
      new Option('--ledger <name>', 'name of the ledger, needed to sign before any node has been reached')
        .env('QAT_LEDGER')
        .argParser(ledgerOrigin),
    )
    .addOption(
      new Option(
        '--seal-rules <file>',
        'rules that select the fields to encrypt, by event source and type',
      ).env('QAT_SEAL_RULES'),
    )
    .option('--require', 'fail unless the ledger records the event before the timeout')
    .addOption(
      new Option('--wait <stage>', 'wait for this stage (default: ordered, with --require final)').choices(
        STAGES,
      ),
    )
    .addOption(
      new Option(
        '--timeout <seconds>',
        `timeout (default: ${HASTY_S}, with --require ${PATIENT_S})`,
      ).argParser(positiveSeconds),
    )
    .addOption(spoolOption())
}

export function oidcOption(): Option {
  return new Option(
    '--oidc [audience]',
    'request an OIDC token from GitHub Actions (default audience: the name of the ledger)',
  )
}

export function spoolOption(): Option {
  return new Option('--spool <dir>', 'spool directory for events that are not yet recorded')
    .env('QAT_SPOOL')
    .default(defaultSpool(), 'a per-user directory')
}

/** For reads. The node asks the leader first. */
export function linearizableOption(): Option {
  return new Option(
    '--linearizable',
    'include every entry that was ordered before this request; needs a leader',
  )
}

/** The address on which new nodes listen for JSON-RPC. */
export function rpcHostOption(): Option {
  return new Option('--rpc-host <address>', 'address to listen on for JSON-RPC').default(LOOPBACK)
}

export function hybridOption(): Option {
  return new Option('--hybrid', 'checkpoint certificates need Ed25519 signatures as well as ML-DSA')
}

const LOOPBACK = '127.0.0.1'

/** A warning if other machines can reach this JSON-RPC address. */
export function rpcHostWarning(host: string): string | undefined {
  if (isLoopback(host)) return undefined
  return (
    `JSON-RPC on ${host} has no TLS: tokens and entries are visible on the network. Use ` +
    '"qat start --tls-cert" or a proxy with TLS, and a firewall.'
  )
}

/** For the next steps of a new node: how clients on other machines reach it, if they cannot yet. */
export function openToOthers(dir: string, host: string, rpcHost: string): string {
  if (isLoopback(host) || !isLoopback(rpcHost)) return ''
  return `
     Clients on other machines cannot reach this address. They need a TLS certificate for ${host}:
     qat start --dir ${dir} --rpc-host 0.0.0.0 --tls-cert FILE --tls-key FILE`
}

/** The addresses of reverse proxies in front of a server, for `proxiesIn`. */
export function trustProxyOption(): Option {
  return new Option(
    '--trust-proxy <address...>',
    'addresses or networks of reverse proxies whose X-Forwarded headers are trusted',
  ).argParser((value: string, earlier: readonly string[] = []) => {
    try {
      proxiesIn([value])
    } catch (cause) {
      throw new InvalidArgumentError(errorMessage(cause))
    }
    return [...earlier, value]
  })
}

/** For commands that can work without a node. */
export function optionalRpcOption(): Option {
  return new Option('--rpc <url>', 'JSON-RPC address of a node; optional')
    .env('QAT_RPC')
    .argParser(nodeAddresses('--rpc or QAT_RPC'))
}

export function rpcOption(): Option {
  return new Option('--rpc <url>', 'JSON-RPC address of a node')
    .env('QAT_RPC')
    .default(DEFAULT_RPC)
    .argParser(nodeAddresses('--rpc or QAT_RPC'))
}

/** For commands that also read from other places: the node of --rpc, or that of QAT_RPC if the user names no place. */
export function rpcUnless(rpc: string | undefined, ...places: (string | undefined)[]): string | undefined {
  const usual = process.env.QAT_RPC
  if (rpc !== undefined || usual === undefined || places.some((place) => place !== undefined)) return rpc
  return chosenNode(nodeAddresses('QAT_RPC')(usual))
}

/** For the help of a subcommand that uses none of the options of the command above it. */
export function withMainOptions(command: Command, parent: Command): Command {
  if (parent.parent) return withMainOptions(command, parent.parent)
  return command.configureHelp({
    ...command.configureHelp(),
    visibleGlobalOptions: () => [...parent.options],
  })
}

export function tokenOption(): Option {
  return new Option('--token <token>', 'API token, unless the node allows anonymous reads')
    .env('QAT_TOKEN')
    .argParser(bearerToken)
}

/** For commands that read several logs: see `tokensOf` in log-files.ts. */
export function tokensOption(use = 'token for each URL, in the same order; repeatable'): Option {
  return new Option('--token <token>', use)
    .env('QAT_TOKEN')
    .argParser((value, earlier: readonly string[] = []) => [...earlier, bearerToken(value)])
}

export function timeoutOption(seconds: number): Option {
  return new Option('--timeout <seconds>', 'total timeout, including retries')
    .default(seconds)
    .argParser(positiveSeconds)
}

export function secretEnvOption(): Option {
  return new Option(
    '--secret-env <name>',
    'redact the value of this environment variable from the event; repeatable',
  ).argParser((name: string, earlier: readonly string[] = []) => [...earlier, name])
}

export function addFilterOptions(command: Command): Command {
  return command
    .option('--source <uri>', 'only entries from this source; * matches any text')
    .option('--type <name>', 'only entries of this type; * matches any text')
    .option('--subject <name>', 'only entries about this subject; * matches any text')
}

/** Picks the values of the filter options that are set. */
export function filterOf({ source, type, subject }: EntryFilter): EntryFilter {
  return {
    ...(source !== undefined && { source }),
    ...(type !== undefined && { type }),
    ...(subject !== undefined && { subject }),
  }
}

export function positiveSeconds(value: string): number {
  const seconds = /^\d+(?:\.\d+)?$/.test(value) ? Number(value) : 0
  if (seconds <= 0 || seconds > 86_400) {
    throw new InvalidArgumentError('Expected a number of seconds, at most one day.')
  }
  return seconds
}

/** Returns a parser of whole numbers from `min` to `max`. */
export function wholeNumber(min: number, max: number): (value: string) => number {
  return (value) => {
    const number = decimal(value)
    if (number === undefined || number < min || number > max) {
      throw new InvalidArgumentError(`Expected a whole number from ${min} to ${max}.`)
    }
    return number
  }
}

/** Parses the name of a ledger. */
export function ledgerOrigin(value: string): string {
  const expected = 'Expected a URL without scheme, spaces and "+": audit.example/payments.'
  // Verifiers compare names byte by byte. So parts that a URL may have or lack are not allowed.
  if (/:\/\/|[?#\\]|^\/|\/$/.test(value)) throw new InvalidArgumentError(expected)
  try {
    return checkOrigin(value)
  } catch {
    throw new InvalidArgumentError(expected)
  }
}

/** Parses a host name or an IP address, and removes brackets. */
export function hostName(value: string): string {
  const host = value.replace(/^\[(.*)\]$/, '$1')
  const name = /^(?!-)[A-Za-z0-9_-]+(?:\.[A-Za-z0-9_-]+)*$/.test(host) && !/^[0-9.]+$/.test(host)
  if (name || isIP(host) !== 0) return host
  throw new InvalidArgumentError('Expected a host name or an IP address.')
}

export function memberName(value: string): string {
  try {
    return checkMemberName(value)
  } catch (cause) {
    throw new InvalidArgumentError(errorMessage(cause))
  }
}

function decimal(value: string): number | undefined {
  try {
    return parseDecimal(value)
  } catch {
    return undefined
  }
}
