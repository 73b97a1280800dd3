/** Asks a gate, and prints its decision. */

import { asOfSentence } from '../../../../src/light/view-age.ts'
import { printJson, printText } from '../../../cli/output.ts'
import { relianceOf } from '../../../history/declarations/exceptions.ts'
import { relianceClauses, timeText } from '../../../history/model/exceptions.ts'
import type { Reason } from '../../../history/model/explain.ts'
import { OperationError } from '../../../platform/operation-error.ts'
import { printable, table } from '../../../platform/text.ts'
import { readArtifact } from '../artifact.ts'
import { approvalCommand, askAbout, type Decision, Gate } from '../gate.ts'
import { daysOf, type GateRules, type Workload, workloadOf } from '../gate-rules.ts'
import { selectionFor } from '../gate-selection.ts'
import type { Judged } from '../judge.ts'
import { signatureNote } from '../provenance/signer.ts'
import { dataFor, loadRules } from '../rules-file.ts'
import { vouchersOf, warningsOf } from '../vouching.ts'
import { openLog } from './open-log.ts'
import type { AskOptions } from './options.ts'

/** Returns whether the release may go on. */
export async function ask(options: AskOptions): Promise<boolean> {
  const rules = await loadRules(options.policy, options.trustedRoot)
  const { subject: given, commit } = options
  const [first, ...manifests] = options.artifact ?? []
  const artifact = first === undefined ? undefined : await readArtifact(first, manifests)
  const event = await askAbout({ subject: given, commit, ...artifact }, rules)
  const subject = String(event.subject)
  const workload = neededWorkload(subject, rules.rules, options.policy)
  const selection = selectionFor(event, workload, rules.rules, options.explain)
  const log = await openLog(options, {
    days: daysOf(workload, rules.rules),
    selection,
    earlier: selection,
    withData: dataFor(rules),
  })
  const gate = new Gate(log, rules)
  const [decision] = await gate.decide([{ event, workload, emergency: options.emergency }])
  const { isPassed, outcome, entry, index, facts, judged, asOf } = decision!
  const warnings = warningsOf(judged, artifact !== undefined, log.recent.prunedToMs)
  if (judged.some(({ despite }) => despite !== undefined) && decision!.authors().length === 0)
    warnings.push(
      'No author of this release is recorded, so the gate cannot exclude authors from granting or approving.',
    )
  if (options.emergency !== undefined && isPassed && !relianceOf(judged).emergencies)
    warnings.push('The release passes without --emergency, so no emergency release was recorded.')
  const explanation = options.explain ? decision!.explain() : undefined
  if (options.json)
    printJson({ passed: isPassed, outcome, subject, entry, index, ...facts, warnings, explanation, asOf })
  else printText(textOf(subject, workload, decision!, warnings, explanation))
  return outcome !== 'refused'
}

function neededWorkload(subject: string, rules: GateRules, path: string): Workload {
  const workload = workloadOf(subject, rules)
  if (workload) return workload
  const message = `${path} has no workload for "${subject}". Add it to the subjects of one, or name another with --subject.`
  throw new OperationError('not-judged', message, { subject })
}

function textOf(
  subject: string,
  { name }: Workload,
  decision: Decision,
  warnings: readonly string[],
  explanation: Reason | undefined,
): string {
  const { judged, index, asOf } = decision
  return [
    `${subject} (${name})`,
    asOfSentence(asOf),
    '',
    table(['PHASE', 'MET', 'NEEDS', 'WHY'], judged.map(rowOf)),
    '',
    ...notesOf(decision),
    ...(explanation?.reasons ?? []).flatMap((part) => [...linesOf(part, ''), '']),
    ...warnings.flatMap((warning) => [`Warning: ${warning}`, '']),
    `${endOf(decision)} The decision is entry ${index}.`,
  ].join('\n')
}

function rowOf(judged: Judged): string[] {
  const { need, against, despite, events, exceptions, emergencies } = judged
  if (against !== undefined) return [need.phase, need.mode === 'warn' ? 'WARN' : 'NO', need.evidence, against]
  const vouched = `${placesOf(events.map(({ index }) => index))}, vouched for by ${vouchersOf(judged).join(', ')}${signatureNote(need, events)}`
  return [
    need.phase,
    emergencies ? 'EMERGENCY' : exceptions ? 'EXCEPTION' : 'yes',
    need.evidence,
    despite ?? vouched,
  ]
}

/** What stands in for evidence, and what must still be done about it. */
function notesOf({ judged, facts }: Decision): string[] {
  const reliance = relianceOf(judged)
  const notes = [
    ...relianceClauses(reliance).map((clause) => `It relies on ${clause}`),
    ...(reliance.emergencies ?? []).flatMap(({ subject, approvedBy, approval, dueMs, endMs }) =>
      approval === undefined
        ? [
            `It needs the approval of ${approvedBy.join(' or ')} by ${timeText(dueMs)}, from somebody who has neither released nor written it:`,
            `  ${approvalCommand(subject)}`,
          ]
        : `It was approved in entry ${approval}, and passes until ${timeText(endMs)}.`,
    ),
    ...(facts.emergencyRefused === undefined ? [] : [String(facts.emergencyRefused)]),
  ]
  return notes.length === 0 ? [] : [...notes.map((note) => printable(note)), '']
}

function endOf({ outcome, isPassed, judged }: Decision): string {
  if (outcome === 'refused') return 'It may not be released.'
  if (!isPassed) return 'The gate would refuse it, but is in warning mode.'
  const { exceptions, emergencies } = relianceOf(judged)
  const warned = outcome === 'warned' ? ', but fails a requirement in warning mode' : ''
  return `It may be released${emergencies ? ' as an emergency' : exceptions ? ' by exception' : ''}${warned}.`
}

const SHOWN = 4

function linesOf({ text, isBroken, entries, reasons }: Reason, indent: string): string[] {
  const line = `${indent}${isBroken ? '! ' : ''}${text}${entries.length > 0 ? ` (${placesOf(entries)})` : ''}`
  return [printable(line), ...reasons.flatMap((each) => linesOf(each, `${indent}  `))]
}

function placesOf(indexes: readonly number[]): string {
  const places = [...new Set(indexes)]
  const more = places.length - SHOWN
  const shown = places.slice(0, SHOWN).join(', ')
  return `${places.length === 1 ? 'entry' : 'entries'} ${shown}${more > 0 ? ` and ${more} more` : ''}`
}
