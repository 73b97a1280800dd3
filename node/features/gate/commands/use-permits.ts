/** Issues, uses and lists permits. */

import { randomBytes } from 'node:crypto'
import { errorCode } from '../../../../src/errors.ts'
import { formatInstant, type JsonObject } from '../../../../src/json.ts'
import { type AsOf, asOfSentence, asOfText } from '../../../../src/light/view-age.ts'
import { EXCEPTION_TYPES } from '../../../capture/exception-facts.ts'
import { printJson, printText } from '../../../cli/output.ts'
import { passphraseFor } from '../../../cli/passphrase.ts'
import { printAge } from '../../../cli/print-age.ts'
import { whyLapsed } from '../../../history/model/exceptions.ts'
import type { RecordedEvent } from '../../../history/recorded-event.ts'
import { OperationError } from '../../../platform/operation-error.ts'
import { factSheet, table } from '../../../platform/text.ts'
import { readArtifact } from '../artifact.ts'
import { openRecent } from '../gate-log.ts'
import {
  checkUse,
  type IssuedPermit,
  PERMIT_TYPES,
  type Permit,
  readPermit,
  refusedAfter,
  stateOf,
} from '../permit.ts'
import { isAuthentic, type KeyPlace, macOf, newPermitKey, ownPermitKey } from '../permit-keys.ts'
import { eventOf } from '../record.ts'
import { DECISION_TYPES } from '../recorded-decision.ts'
import { openLog, readingOf, warnIfIncomplete } from './open-log.ts'
import type { LogOptions } from './options.ts'

interface IssueOptions extends LogOptions, KeyPlace {
  readonly decision: number
  readonly deployer: string
  readonly target: string
  readonly minutes: number
}

interface UseOptions extends LogOptions, KeyPlace {
  readonly subject: string
  readonly artifact?: string
  readonly target: string
  readonly issuer?: readonly string[]
}

/** How old a decision may be when a permit is issued. */
const DECISION_DAYS = 1
/** A permit is valid for up to a day, and the decision that it names has to be among what is read. */
const USE_DAYS = DECISION_DAYS + 1
const TYPES: readonly string[] = [...DECISION_TYPES, ...Object.values(PERMIT_TYPES)]
const WANTED = {
  withData: TYPES,
  selection: {
    wants: ({ type }: { readonly type: string }) => TYPES.includes(type) || EXCEPTION_TYPES.includes(type),
  },
}

export async function issue(options: IssueOptions): Promise<void> {
  const { decision: index, deployer, target, minutes, json } = options
  const log = await openLog(options, { ...WANTED, days: DECISION_DAYS })
  const { events, ledger } = log.recent
  const decision = events.find((event) => event.index === index && event.type === 'gate.passed')
  if (!decision) {
    const message = `Entry ${index} is not a passing gate decision from the last day. Run the gate again: qat gate`
    throw new OperationError('refused', message, { index })
  }
  checkStands(decision, events)
  const { issuer, key, bytes } = await newPermitKey(deployer, options)
  const artifact = decision.data?.artifact
  const permit: Permit = {
    permit: randomBytes(16).toString('hex'),
    decision: index,
    subject: decision.subject,
    ...(typeof artifact === 'string' && { artifact }),
    target,
    deployer,
    issuer,
    until: formatInstant(Date.now() + 60_000 * minutes),
    key,
  }
  const mac = macOf(ledger, permit, bytes)
  const { subject, ...rest } = permit
  await log.ask([await eventOf(PERMIT_TYPES.issued, subject, { ...rest, mac } as unknown as JsonObject)])
  // Only a view with the permit in it is sure to have every refusal before it. Such a permit cannot be used.
  checkStands(decision, log.recent.events)
  const { asOf } = log.recent
  if (json) printJson({ ...permit, asOf })
  else printText(sheetOf(permit, asOf))
}

function checkStands(decision: RecordedEvent, events: readonly RecordedEvent[]): void {
  const lapsed = whyLapsed(decision.facts?.reliance ?? {}, events, events.at(-1)!.recordedMs)
  if (lapsed !== undefined) {
    const message = `The gate passed in entry ${decision.index}, but ${lapsed}. Run the gate again: qat gate`
    throw new OperationError('refused', message, { index: decision.index })
  }
  const refused = refusedAfter(decision, events)
  if (!refused) return
  const message = `The gate has since refused ${decision.subject}, in entry ${refused.index}. Run the gate again: qat gate`
  throw new OperationError('refused', message, { index: refused.index })
}

/** Returns whether the deployment may go on. */
export async function use(name: string, options: UseOptions): Promise<boolean> {
  const { subject, target, issuer: issuers = ['*'], json } = options
  // Everybody can encrypt a key for the deployer.
  if (options.kemKey !== undefined && options.issuer === undefined)
    throw new OperationError(
      'usage',
      'Without QKD, only the signature identifies the issuer of a permit. Name the allowed issuers with --issuer.',
    )
  const artifact =
    options.artifact === undefined ? undefined : (await readArtifact(options.artifact)).artifact
  const wanted = { permit: name, subject, target, issuers, ...(artifact !== undefined && { artifact }) }
  const about = { permit: name, target, ...(artifact !== undefined && { artifact }) }
  // Recorded first, so that the ledger decides who is the first if two want to use it.
  const presented = await eventOf(PERMIT_TYPES.presented, subject, about)
  const log = await openLog(options, { ...WANTED, days: USE_DAYS })
  const [asked] = await log.ask([presented])
  const { events, ledger, asOf } = log.recent
  const found = checkUse(wanted, asked!.own, events)
  const against = 'against' in found ? found.against : await whyNotAuthentic(ledger, found.issued, options)
  const type = against === undefined ? PERMIT_TYPES.used : PERMIT_TYPES.refused
  const [answer] = await log.record([
    await eventOf(type, subject, { ...about, ...(against !== undefined && { against }) }),
  ])
  const { index } = answer!
  if (json)
    printJson({ used: against === undefined, ...about, subject, index, ...(against && { against }), asOf })
  else if (against === undefined)
    printText(`${subject} may be deployed to ${target}, now and once. Entry ${index} says so.`)
  else
    printText(
      `Do not deploy ${subject} to ${target}. The permit is refused, as entry ${index} says: ${against}`,
    )
  if (!json) printText(asOfSentence(asOf))
  return against === undefined
}

async function whyNotAuthentic(
  ledger: string,
  issued: IssuedPermit,
  place: KeyPlace,
): Promise<string | undefined> {
  const { deployer } = issued.permit
  // KMEs give each copy of a key once, and to its owner alone.
  const key = await ownPermitKey(issued.permit, place, passphraseFor).catch((error: unknown) => {
    if (['key-not-found', 'kme-refused'].includes(errorCode(error))) return undefined
    throw error
  })
  if (!key) return `Its key is for ${deployer} alone, and only once.`
  return isAuthentic(ledger, issued, key) ? undefined : 'The key of issuer and deployer does not confirm it.'
}

export async function list(options: LogOptions & { readonly days: number }): Promise<void> {
  const recent = await openRecent(readingOf(options), { ...WANTED, days: options.days })
  const { events, asOf } = recent
  const incomplete = warnIfIncomplete(recent)
  const now = Date.now()
  const permits = events.flatMap((event) => {
    const issued = event.type === PERMIT_TYPES.issued ? readPermit(event) : undefined
    return issued ? [{ ...issued.permit, state: stateOf(issued, events, now) }] : []
  })
  if (options.json) for (const permit of permits) printJson({ ...permit, asOf, ...incomplete })
  else if (permits.length === 0) printText(`No permit was issued in the last ${options.days} days.`)
  else {
    const rows = permits.map(({ permit, subject, target, deployer, until, state }) => {
      return [permit, state, subject, target, deployer, until]
    })
    printText(table(['PERMIT', 'STATE', 'SUBJECT', 'TARGET', 'DEPLOYER', 'UNTIL'], rows))
  }
  printAge(asOf, permits.length, options.json)
}

function sheetOf({ permit, subject, target, deployer, until, key }: Permit, asOf: AsOf): string {
  const how = 'qkd' in key ? `QKD key ${key.qkd}` : 'no QKD: an ML-KEM-768 key of the deployer'
  return factSheet([
    ['Permit', permit],
    ['For', `${deployer}, to deploy ${subject} to ${target}`],
    ['Until', until],
    ['Key', how],
    ['As of', asOfText(asOf)],
  ])
}
