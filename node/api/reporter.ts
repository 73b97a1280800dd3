/** Says who has reported an event: a submitter, a node, a part of a node that reads other systems, or a client of a node. */
import type { JsonObject } from '../../src/json.ts'
import { gatewayName } from './own-event.ts'

/** The names under which nodes record what they have read in the logs of other systems. */
export const COLLECTORS = { cloudtrail: 'cloudtrail', logs: 'collector', outbox: 'postgres/outbox' } as const

export interface Reporter {
  /** The submitter, or the client for whom a node has signed. */
  readonly name: string
  /**
   * - `collector`: a node has read the record itself.
   * - `connector`: a node has verified a webhook, and has made the event from its body.
   * - `other`: the reporter has written the event, and could put anything into it.
   */
  readonly kind: 'collector' | 'connector' | 'other'
}

const isCollector = (name: string) => Object.values<string>(COLLECTORS).includes(name)

/** The `authclaims` of a token. Collectors have none, so a token with the name of one cannot pass for it. */
export function claimsOfToken(name: string): { readonly claims?: string } {
  return isCollector(name) ? { claims: '{"token":true}' } : {}
}

/** @param submitter the member that has signed the event's entry */
export function reporterOf(submitter: string, { authid, authtype, authclaims }: JsonObject): Reporter {
  // Any submitter can write these attributes. Only a node says by them for whom it has signed.
  if (!submitter.startsWith(gatewayName('')) || typeof authid !== 'string')
    return { name: submitter, kind: 'other' }
  if (authtype !== 'api_key') return { name: authid, kind: 'other' }
  if (authclaims === undefined) return { name: authid, kind: isCollector(authid) ? 'collector' : 'other' }
  const isMapped = authid.startsWith('webhook/') && !String(authclaims).includes('"verbatim":true')
  return { name: authid, kind: isMapped ? 'connector' : 'other' }
}
