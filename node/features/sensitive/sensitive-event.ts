/**
 * The events by which the ledger keeps what is sensitive: an entry was marked, the mark was taken back, or somebody got
 * the entry. The subject is the id of the entry. Marks and reads have a source each, so that marks are found among many
 * reads.
 */
import { randomUUID } from 'node:crypto'
import { formatInstant, type JsonObject } from '../../../src/json.ts'
import type { Visitor } from '../../rpc/roles.ts'

const PREFIX = 'dev.quantum-audit-trail.sensitive'

export const SENSITIVE_TYPES = {
  marked: `${PREFIX}.marked.v1`,
  unmarked: `${PREFIX}.unmarked.v1`,
  read: `${PREFIX}.read.v1`,
  queried: 'dev.quantum-audit-trail.ledger.queried.v1',
} as const

export const markSource = (ledger: string): string => `//${ledger}/sensitive`
export const readSource = (ledger: string): string => `//${ledger}/sensitive/reads`

/** The ledger's name, and the present time in ms since 1970. */
interface Place {
  readonly ledger: string
  readonly nowMs: number
}

export const markedEvent = (entry: string, by: string, reason: string, place: Place): JsonObject =>
  eventOf('marked', entry, place, { by, reason })

export const unmarkedEvent = (entry: string, by: string, place: Place): JsonObject =>
  eventOf('unmarked', entry, place, { by })

/** @param by absent for a reader whom the node does not know */
export const readEvent = (
  entry: string,
  by: string | undefined,
  through: 'page' | 'api',
  place: Place,
): JsonObject => eventOf('read', entry, place, { ...(by !== undefined && { by }), through })

/** Its subject is the node. It does not say what was asked, because a search can name a person. */
export function readerEvent({ account, isPage }: Visitor, node: string, place: Place): JsonObject {
  const login = account?.isPerson ? 'person' : account?.isJob ? 'job' : 'token'
  const who = account && { by: account.name, role: account.role, login }
  return eventOf('queried', node, place, { ...who, through: isPage ? 'page' : 'api' })
}

/** The id is random: others could record an event under one that they can foresee, and the ledger takes each id once. */
function eventOf(
  step: keyof typeof SENSITIVE_TYPES,
  subject: string,
  { ledger, nowMs }: Place,
  data: JsonObject,
): JsonObject {
  return {
    specversion: '1.0',
    id: randomUUID(),
    source: step === 'read' || step === 'queried' ? readSource(ledger) : markSource(ledger),
    type: SENSITIVE_TYPES[step],
    subject,
    time: formatInstant(nowMs),
    datacontenttype: 'application/json',
    ledger,
    data,
  }
}
