/** What the commands for changes and decisions print. */

import type { Change } from '../../../src/ledger/change.ts'
import { type AsOf, asOfSentence, asOfText } from '../../../src/light/view-age.ts'
import type { Submission } from '../../api/results.ts'
import { type MembersToSign, type Plan, warningsOf } from '../../client/membership/api.ts'
import { factSheet } from '../../platform/text.ts'
import { printJson, printText } from '../output.ts'
import { changeText, operationSummary } from '../text/change.ts'

/** Prints an explanation on standard error. Standard output is for results. */
export function printNote(text: string): void {
  process.stderr.write(`${text}\n`)
}

/** Says how old the verified members are, or that they are only the word of the node. */
export function printBasis({ warning, asOf }: MembersToSign): void {
  if (warning !== undefined) printNote(`\nWarning: ${warning}`)
  else if (asOf) printNote(`\nThe members were verified as of ${asOfText(asOf)}.`)
}

/** Explains every change in full, with its warnings. */
export function printPlans(plans: readonly Plan[]): void {
  for (const [i, plan] of plans.entries()) {
    printNote(`${i > 0 ? '\n' : ''}${changeText(plan.change, plan.present.membership)}`)
    for (const warning of warningsOf(plan)) printNote(`\nWarning: ${warning}`)
  }
  if (plans.length > 1) printNote(`\n${operationSummary(plans.map(({ change }) => change))}`)
  printBasis(plans[0]!.present)
}

/** An operation that waits in a file for the signatures of admins. */
export interface HandedOn {
  readonly file: string
  readonly signatures: number
  readonly needed: number
  /** Of the view on which it rests. */
  readonly asOf?: AsOf
  /** Why the node could have concealed a hold that this one replaces. */
  readonly incomplete?: string
  /** The next steps, for people. */
  readonly next: string
}

export function printHandedOn(
  { next, ...facts }: HandedOn,
  json: boolean,
  changes: readonly Change[] = [],
): void {
  if (json) printJson({ ...changesJson(changes), ...facts })
  else printText(`\nWritten to ${facts.file}. ${next}`)
}

export function printDryRun(changes: readonly Change[], json: boolean): void {
  printNote('\nThis was a dry run: nothing was signed or sent.')
  if (json) printJson({ ...changesJson(changes), dryRun: true })
}

export function printSubmitted(change: Change, submitted: Submission, json: boolean): void {
  const { id, status, index, height } = submitted
  const facts = [
    ['Change', `${change.sequence}, ${status}`],
    ['Entry', id],
    ['Index', index],
    ['Block', height],
  ] as const
  if (json) printJson({ ...changeJson(change), ...submitted })
  else printText(`\n${factSheet(facts)}`)
}

export function printUnchanged(change: Change, { asOf }: MembersToSign, json: boolean): void {
  const { what } = change
  const how =
    'put' in what ? `${what.put.name} already has this record` : `${what.remove} was already removed`
  if (json) printJson({ ...changeJson(change), unchanged: true, ...(asOf && { asOf }) })
  else printText(`${how}: there was nothing to change.${asOf ? ` ${asOfSentence(asOf)}` : ''}`)
}

/** For a change of a file that the ledger has had before. Later changes may have undone it. */
export function printMadeBefore(change: Change, json: boolean): void {
  if (json) printJson({ ...changeJson(change), unchanged: true })
  else printText(`Change ${change.sequence} was already applied.`)
}

/** The first change, and a list of all if there are several. */
function changesJson(changes: readonly Change[]) {
  const all = changes.map(changeJson)
  return { ...all[0], ...(all.length > 1 && { changes: all }) }
}

function changeJson({ sequence, what, cosigners, adminQuorum, rules }: Change) {
  const deed =
    rules !== undefined
      ? { rules }
      : 'put' in what
        ? { put: what.put.name, kind: what.put.kind }
        : { remove: what.remove }
  return { sequence, ...deed, cosigners, adminQuorum }
}
