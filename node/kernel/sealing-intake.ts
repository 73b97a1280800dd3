/** Applies the node's rules for encryption to what its clients submit. */
import { FormatError } from '../../src/errors.ts'
import type { JsonObject } from '../../src/json.ts'
import type { Entry } from '../../src/ledger/entry.ts'
import { decodeExactEvents } from '../../src/ledger/entry-events.ts'
import { unfill } from '../../src/ledger/filled-in.ts'
import { eventLeavesOf } from '../../src/ledger/group.ts'
import { maySpeak } from '../../src/ledger/pattern.ts'
import { PAYLOAD_TYPES } from '../../src/ledger/payload-types.ts'
import type { SealedEvent } from '../client/seal-events.ts'
import { hasClearFields, ruleFor, type SealRule, sealsSource } from '../client/seal-rules.ts'
import type { Kernel } from './kernel.ts'
import type { Intake } from './service.ts'

export type ClientIntake = Pick<Intake, 'submit' | 'submitEvents'>

export function sealingIntake(kernel: Pick<Kernel, 'intake' | 'sealEvents' | 'sealRules'>): ClientIntake {
  return {
    async submit(entry, ...how) {
      refuseClearText(entry, kernel.sealRules())
      return kernel.intake.submit(entry, ...how)
    },
    async submitEvents(given, principal, ...how) {
      const rules = kernel.sealRules()
      if (!principal.sources.some((pattern) => sealsSource(rules, pattern)))
        return kernel.intake.submitEvents(given, principal, ...how)
      // It is a digest of the spool's previous event, which a node may have encrypted since.
      const events = given.map((event) => unfill(event, 'spoolprevious'))
      // The intake refuses the others, which must get no keys.
      const permitted = events.filter(({ source, type }) =>
        maySpeak(principal, { source: String(source), type: String(type) }),
      )
      const sealed = await kernel.sealEvents(permitted, principal.sources)
      const results = new Map<JsonObject, SealedEvent>(permitted.map((event, i) => [event, sealed[i]!]))
      const all = events.map((event): SealedEvent => results.get(event) ?? { event, isSealed: false })
      const fitting = all.filter(({ fault }) => !fault).map(({ event }) => event)
      const answers = await kernel.intake.submitEvents(fitting, principal, ...how)
      let next = 0
      return all.map(({ fault }) => (fault ? { error: fault } : answers[next++]!))
    },
  }
}

/** The node cannot change what a submitter has signed. */
function refuseClearText(entry: Entry, rules: readonly SealRule[]): void {
  if (rules.length === 0 || !entry.claims.some(({ source, type }) => ruleFor({ source, type }, rules))) return
  for (const { envelope } of entry.leaves ? eventLeavesOf(entry) : [entry]) {
    if (envelope.payloadType !== PAYLOAD_TYPES.event && envelope.payloadType !== PAYLOAD_TYPES.batch) continue
    if (!decodeExactEvents(envelope.payload).some((event) => hasClearFields(event, rules))) continue
    const message =
      'The rules in "vault.rules" of this node encrypt fields that a signed event has in clear text. ' +
      'Give the sender the same rules, with --seal-rules or "sealRules".'
    throw new FormatError('bad-event', message)
  }
}
