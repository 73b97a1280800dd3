/** Encrypts by the rules of a webhook gateway, which asks the nodes for the readers and has them keep its keys. */
import { errorCode, errorMessage, QatError } from '../../../../src/errors.ts'
import { NodeList } from '../../../client/nodes.ts'
import { sealEvents } from '../../../client/seal-events.ts'
import { PersonKeys } from '../../../client/seal-keys.ts'
import { holdersAt, type Place } from '../../../client/seal-readers.ts'
import type { SealRule } from '../../../client/seal-rules.ts'
import { ServiceError } from '../../../kernel/service.ts'
import type { SealPorts } from '../seal-delivery.ts'
import type { ForwarderOptions } from './forwarder.ts'

/** Many senders give up after ten seconds. */
const TIMEOUT_MS = 3_000
const RETRY_AFTER_MS = 5_000

export interface SealerOptions
  extends Pick<ForwarderOptions, 'spool' | 'ledger' | 'signer' | 'nodes' | 'logger'> {
  readonly rules: readonly SealRule[]
  /** The file of the trust policy. By default, the pinned one. */
  readonly policy: string | undefined
  readonly secret: Uint8Array | undefined
}

export function gatewaySealer(options: SealerOptions): SealPorts['sealEvents'] {
  const { rules, policy, spool, ledger, signer, nodes, logger } = options
  const keys = new PersonKeys(options.secret)
  const target = { rpc: nodes[0]!, nodes: new NodeList(nodes) }
  const place: Place = {
    target,
    signer,
    ledger,
    trusted: undefined,
    spool: spool.dir,
    cache: {},
    timeoutMs: TIMEOUT_MS,
  }
  return async (events, sources) => {
    try {
      const sealed = await sealEvents(events, rules, keys, () => holdersAt(policy, place), { sources })
      for (const { fault } of sealed)
        if (fault) logger.warn({ code: fault.code, error: fault.message }, 'a rule does not fit an event')
      return sealed
    } catch (cause) {
      if (!(cause instanceof QatError)) throw cause
      logger.error({ code: errorCode(cause), error: errorMessage(cause) }, 'a delivery cannot be encrypted')
      const message = "The delivery cannot be encrypted now. Send it again later. The gateway's log says why."
      throw new ServiceError('unavailable', message, { retryAfterMs: RETRY_AFTER_MS }, { cause })
    }
  }
}
