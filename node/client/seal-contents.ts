/**
 * Seals fields of events on the submitter's machine, before anything is written, signed or sent. The key of a pseudonymous event
 * goes to the holders at once, so that no spool has the person's id. Other keys travel with their events, and need no node.
 */

import { join } from 'node:path'
import { errorCode, errorMessage, QatError } from '../../src/errors.ts'
import type { JsonObject } from '../../src/json.ts'
import { FILLED_IN_BYTES, inRuns } from '../../src/ledger/batches.ts'
import type { SealPlan } from '../../src/ledger/clear-copies.ts'
import { keyRecordJson, newFieldKey } from '../../src/ledger/key-record.ts'
import { classify } from '../api/write-loop.ts'
import { sealing } from '../crypto/sealing.ts'
import { makeFolder, readOrMakeSecret } from '../platform/durable-file.ts'
import { OperationError } from '../platform/operation-error.ts'
import { SUBJECT_BY_RULE } from './complete-event.ts'
import type { Content, EventContent } from './content.ts'
import { vaultCalls } from './seal-calls.ts'
import { type KeyOwner, keyTime, PersonKeys, SENDER_SECRET_BYTES, saltsFor, sealEvent } from './seal-keys.ts'
import { holdersAt, type LedgerHolders, type Place, type ReadersCache } from './seal-readers.ts'
import { planFor, planOfFields, pointerOf, readSealRulesFile } from './seal-rules.ts'

/** How long events wait for a salt that they can do without. */
const OPTIONAL_SALT_MS = 2_000
/** For senders without a spool. */
const PROCESS_SECRET = sealing.random(SENDER_SECRET_BYTES)

export interface SealOptions {
  /** Places of the values, such as `data.email` or `/email`. */
  readonly seal?: readonly string[]
  /** Whose data it is. */
  readonly dataSubject?: string
  /** A file that says what is sealed in which events: see seal-rules.ts. */
  readonly sealRules?: string
  /** The ledger's policy. By default the pinned one. */
  readonly policy?: string
}

/** What a recorder keeps between its calls. */
export interface SealCache extends ReadersCache {
  keys?: Promise<PersonKeys>
}

interface Sealing extends Place {
  readonly cache: SealCache
  readonly hasGroups: boolean | undefined
}

/** An event that has fields to seal. */
interface Planned extends KeyOwner {
  readonly event: JsonObject
  readonly pointers: readonly string[]
}

/**
 * Returns the contents with sealed fields, and the name of the ledger if something was sealed. A content may be split, but the
 * events keep their order.
 */
export async function withSealedFields<T extends Content>(
  contents: readonly T[],
  options: SealOptions,
  place: Sealing,
): Promise<{ readonly contents: readonly T[]; readonly ledger?: string }> {
  if (options.seal && contents.some((content) => 'statement' in content))
    throw new OperationError(
      'usage',
      'The fields of a statement cannot be encrypted: its author has signed it.',
    )
  const plans = plansOf(contents, await planner(options))
  if (plans.size === 0) return { contents }
  const holders = await holdersAt(options.policy, place)
  place.cache.keys ??= secretOf(place.spool).then((secret) => new PersonKeys(secret))
  const keys = await place.cache.keys
  const all = [...plans.values()]
  const sealed = await sealPseudonymous(
    all.filter(({ pseudonym }) => pseudonym),
    keys,
    holders,
  )
  const salts = await optionalSalts(
    all.filter(({ pseudonym }) => !pseudonym),
    holders,
    place,
  )

  const sealPart = (events: readonly JsonObject[]): EventContent[] => {
    const first = plans.get(events[0]!)
    if (!first || first.pseudonym) {
      // Encryption makes the events longer.
      const longer = events.map((event) => sealed.get(event) ?? event)
      return inRuns(longer, place.hasGroups === true, FILLED_IN_BYTES).map((run) => ({ events: run }))
    }
    const { key, record } = newFieldKey(sealing, first.subject, keyTime(holders), holders.readers)
    const seal = (plan: Planned) => {
      const salt = salts.get(plan)
      return sealEvent(plan.event, plan.pointers, { key, macKey: salt ? keys.macKey(salt) : undefined })
    }
    try {
      return [{ events: events.map((event) => seal(plans.get(event)!)), keys: [keyRecordJson(record)] }]
    } finally {
      key.bytes.fill(0)
    }
  }
  const parts = contents.flatMap((content) =>
    'events' in content
      ? partsOf(content.events, plans, place)
          .flatMap(sealPart)
          .map((part) => ({ ...content, ...part }))
      : [content],
  )
  return { contents: parts, ledger: holders.ledger }
}

type Planner = (event: JsonObject) => SealPlan | undefined

async function planner({ seal = [], dataSubject, sealRules }: SealOptions): Promise<Planner> {
  const rules = sealRules ? await readSealRulesFile(sealRules) : []
  if (seal.length > 0 && dataSubject !== undefined) {
    const pointers = seal.map(pointerOf)
    return (event) => planOfFields(event, pointers, dataSubject, rules)
  }
  if (seal.length > 0 || dataSubject !== undefined || !sealRules) {
    const message = 'Give --seal and --data-subject together: what to encrypt, and whose data it is.'
    throw new OperationError('usage', message)
  }
  return (event) => planFor(event, rules)
}

function plansOf(contents: readonly Content[], planOf: Planner): Map<JsonObject, Planned> {
  const plans = new Map<JsonObject, Planned>()
  const events = contents.flatMap((content) => ('events' in content ? content.events : []))
  for (const event of events) {
    try {
      const plan = planOf(event)
      if (event.subject === SUBJECT_BY_RULE && !plan?.pseudonym)
        throw new OperationError(
          'usage',
          'The event needs a subject, because no rule with "pseudonym" applies to it.',
        )
      if (plan) plans.set(event, { ...plan, event, subject: plan.dataSubject, source: String(event.source) })
    } catch (error) {
      const which = events.length > 1 ? `, because of event ${JSON.stringify(event.id)}` : ''
      if (error instanceof QatError) error.message = `Nothing was recorded${which}. ${error.message}`
      throw error
    }
  }
  return plans
}

/** Splits where the person changes: a content carries one key, and the proof of a batch shows all of its events. */
function partsOf(
  events: readonly JsonObject[],
  plans: ReadonlyMap<JsonObject, Planned>,
  { hasGroups }: Sealing,
): JsonObject[][] {
  const personOf = (event: JsonObject) => {
    const plan = plans.get(event)
    return !plan || (plan.pseudonym && hasGroups) ? undefined : `${plan.pseudonym} ${plan.subject}`
  }
  const parts: JsonObject[][] = []
  for (const event of events) {
    const last = parts.at(-1)
    if (last && personOf(last[0]!) === personOf(event)) last.push(event)
    else parts.push([event])
  }
  return parts
}

/** The sealed events, by the given ones. */
async function sealPseudonymous(
  plans: readonly Planned[],
  keys: PersonKeys,
  holders: LedgerHolders,
): Promise<ReadonlyMap<JsonObject, JsonObject>> {
  try {
    return await keys.with(
      plans,
      holders,
      (found) =>
        new Map(plans.map(({ event, pointers }, i) => [event, sealEvent(event, pointers, found[i]!)])),
    )
  } catch (cause) {
    if (errorCode(cause) === 'method-not-found') {
      const message = 'Nothing was recorded: the node is too old for pseudonyms. Upgrade it and all holders.'
      throw new OperationError('refused', message, {}, { cause })
    }
    if (classify(cause) !== 'unavailable') throw cause
    const message =
      'Nothing was recorded or spooled: a pseudonym needs a node and a majority of the holders. Send the events again ' +
      `later. ${errorMessage(cause)}`
    throw new OperationError('timed-out', message, {}, { cause })
  }
}

function optionalSalts(
  plans: readonly Planned[],
  { ledger, isSilent }: LedgerHolders,
  { target, signer, timeoutMs }: Place,
): Promise<ReadonlyMap<KeyOwner, string>> {
  const once = {
    target: { ...target, isOneTry: true },
    timeoutMs: Math.min(timeoutMs / 2, OPTIONAL_SALT_MS),
  } as const
  return saltsFor(isSilent ? [] : plans, vaultCalls({ ...once, ledger, signer }))
}

/** With a spool, later processes have the same secret. */
async function secretOf(spool: string | undefined): Promise<Uint8Array> {
  if (spool === undefined) return PROCESS_SECRET
  const folder = join(spool, 'readers')
  const secret = await makeFolder(folder, 0o700)
    .then(() => readOrMakeSecret(join(folder, 'secret'), SENDER_SECRET_BYTES))
    .catch(() => undefined)
  return secret?.length === SENDER_SECRET_BYTES ? secret : PROCESS_SECRET
}
