/** The report as one page for paper and screens: a summary, each control, and what was verified. */

import { toBase64, utf8 } from '../../../../src/bytes.ts'
import { sha256 } from '../../../../src/crypto/hash.ts'
import { asOfText } from '../../../../src/light/view-age.ts'
import type { Period } from '../../../history/read-period.ts'
import type { ControlMap } from '../controls/control-map.ts'
import { type Answer, FOUND, type Table, tableOf } from '../questions/answer.ts'
import type { AnsweredControl, AnsweredQuestion } from '../questions/answer-all.ts'
import { resultOf, uncoveredPart, untilText, whyIncomplete } from '../questions/coverage.ts'
import { dayOf, minuteOf } from '../questions/times.ts'
import { HOW_TO_DECLARE, type Unclassified } from '../questions/unclassified.ts'
import { html, Markup } from './html.ts'
import { drawn } from './plot.ts'
import { populationNote, populationSection, type WithPopulations } from './population-notes.ts'

/** The state of the ledger that the report is about, as the light client has verified it. */
export interface VerifiedState {
  readonly ledger: string
  readonly size: number
  /** Hex. */
  readonly root: string
  readonly cosigners: readonly string[]
  /** When a quorum had signed, in ms since 1970. */
  readonly signedMs: number
  /** The SHA-256 of the policy that the caller trusts. */
  readonly policy: string
}

interface Proven {
  readonly file: string
  readonly sha256: string
  /** By the places of the entries. */
  readonly entries: ReadonlyMap<number, unknown>
  /** How many entries the answers cite. One page may not hold all. */
  readonly counted: number
}

export interface Report extends WithPopulations {
  readonly map: Omit<ControlMap, 'controls' | 'groups'>
  readonly controls: readonly AnsweredControl[]
  readonly period: Period
  /** The types of events in the period that no answer could count. */
  readonly unclassified: readonly Unclassified[]
  readonly state: VerifiedState
  /** By the clock of the machine that made the report, in ms since 1970. */
  readonly madeMs: number
  /** The page that proves the entries, beside this one. */
  readonly evidence?: Proven
}

const DAY = 86_400_000

const SIGNS = { evidence: '✓', exceptions: '!', gap: '○' } as const

const MARK = html`<svg viewBox="0 0 32 32" aria-hidden="true"><rect width="32" height="32" rx="8" fill="#4f4bdb"/><path d="m15.5 7 7.4 4.2v8.6L15.5 24l-7.4-4.2v-8.6zm.5 9 8.5 8.5" fill="none" stroke="#fff" stroke-width="2.6" stroke-linecap="round" stroke-linejoin="round"/></svg>`

export function reportPage(report: Report, styles: string): string {
  const { map, controls, period, state, madeMs } = report
  const title = `${map.framework}: evidence from the audit ledger`
  // The page runs no scripts and loads nothing.
  const rules = `default-src 'none'; style-src 'sha256-${toBase64(sha256(utf8(styles)))}'`
  const page = html`<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="${rules}">
<meta name="viewport" content="width=device-width">
<title>${title}, ${dayOf(period.fromMs)} to ${lastDay(period)}</title>
<style>${new Markup(styles)}</style>
</head>
<body>
<header>
<p class="brand">${MARK} Quantum Audit Trail</p>
<h1>${title}</h1>
<p class="lead">${map.title}, ${map.edition}</p>
<table class="facts">
<tr><th scope="row">Period</th><td>${spelled(period)}, by the time at which the ledger recorded the events</td></tr>
<tr><th scope="row">Ledger</th><td>${state.ledger}</td></tr>
<tr><th scope="row">As of</th><td>${asOfText(period.asOf).replace(' ago', ' before this report')}</td></tr>
${covered(period)}
<tr><th scope="row">Created</th><td>${minuteOf(madeMs)} UTC</td></tr>
</table>
</header>
<main>
${incomplete(period)}
${summary(report)}
${controls.map((control) => section(control, report))}
${unclassifiedSection(report)}
${populationSection(report)}
${integrity(report)}
${signatures(controls)}
</main>
</body>
</html>
`
  return page.text
}

function covered(period: Period): Markup | undefined {
  const note = uncoveredPart(period)
  return note === undefined ? undefined : html`<tr><th scope="row">Coverage</th><td>${note}</td></tr>`
}

function incomplete(period: Period): Markup | undefined {
  const why = whyIncomplete(period)
  return why === undefined ? undefined : html`<p class="notice"><b>This report is incomplete.</b> ${why}</p>`
}

function spelled({ fromMs, toMs }: Period): string {
  const isWhole = fromMs % DAY === 0 && toMs % DAY === 0
  return isWhole
    ? `${dayOf(fromMs)} to ${lastDay({ toMs })}, both included (UTC)`
    : `${minuteOf(fromMs)} to ${minuteOf(toMs)} UTC`
}

/** The last day that the period includes. */
function lastDay({ toMs }: Pick<Period, 'toMs'>): string {
  return dayOf(toMs - 1)
}

function summary({ controls, period, map }: Report): Markup {
  const answers = controls.flatMap((control) => control.answers)
  const sums = (['exceptions', 'gap', 'evidence'] as const).map((found) => {
    const count = answers.filter((answer) => answer.found === found).length
    const result = resultOf(found, period)
    return html`<div class="${result}"><b>${count}</b>${count === 1 ? 'question' : 'questions'} ${EXPLAINED[result]}${result === 'evidence' ? untilText(period) : ''}</div>`
  })
  const rows = controls.flatMap(({ number, answers }) =>
    answers.map(
      ({ question, found, short }, i) =>
        html`<tr><td class="tight">${i === 0 ? html`<a href="#${anchorOf(number)}">${shortened(number)}</a>` : ''}</td><td>${question}</td><td>${short}</td><td class="tight">${label(found, period)}</td></tr>`,
    ),
  )
  return html`<section id="summary">
<h2>Summary</h2>
<div class="sums">${sums}</div>
<table><thead><tr><th>Control</th><th>Question</th><th>Finding</th><th>Result</th></tr></thead><tbody>${rows}</tbody></table>
${limits(map)}
</section>`
}

const EXPLAINED = {
  evidence: 'with evidence and no exception',
  exceptions: 'with exceptions to explain',
  gap: 'that no entry answers',
  incomplete: 'whose exceptions may be missing',
} as const

/** @param isInline a sentence follows it */
function label(found: Answer['found'], period: Period, isInline = false): Markup {
  const result = resultOf(found, period)
  const text = result === 'incomplete' ? '? Incomplete' : `${SIGNS[result]} ${FOUND[result]}`
  const until = result === 'evidence' ? untilText(period) : ''
  const below = isInline ? html` <small>${until.trim()}.</small>` : html`<br><small>${until.trim()}</small>`
  return html`<span class="found ${result}">${text}</span>${until && below}`
}

/** The part before a colon. */
const shortened = (number: string) => number.split(':')[0]!
const anchorOf = (number: string) => `control-${number.toLowerCase().replaceAll(/[^a-z0-9]+/g, '-')}`

function limits(map: Report['map']): Markup {
  return html`<p class="small">This report shows what the ledger holds. It does not say whether the organisation complies: that is for people to judge.
${map.scope} The titles of the controls are paraphrased; the text of the standard is at ${map.reference}.</p>`
}

function unclassifiedSection(report: Report): Markup | undefined {
  if (report.unclassified.length === 0) return undefined
  const rows = report.unclassified.map(({ type, events }) => [type, events.toLocaleString('en')])
  return html`<section id="unclassified">
<h2>Events that were not classified</h2>
<p>Nothing declares what these events are evidence of, so no answer counts them. ${HOW_TO_DECLARE}</p>
${drawnTable(tableOf('', ['Type', 'Events'], rows), report)}
</section>`
}

function section({ number, title, signOff, answers }: AnsweredControl, report: Report): Markup {
  return html`<section id="${anchorOf(number)}">
<h2>${number}</h2>
<p class="lead">${title}. To be signed by: ${signOff}.</p>
${answers.map((answer) => drawnAnswer(answer, report))}
</section>`
}

function drawnAnswer(answer: AnsweredQuestion, report: Report): Markup {
  const { question, found, text, plots, tables, lacks } = answer
  return html`<div class="answer">
<h3>${question}</h3>
<p>${label(found, report.period, true)} ${text}</p>
${gapNote(lacks, report)}
${plots.map(drawn)}
${tables.map((table) => drawnTable(table, report))}
${populationNote(answer, report)}
</div>`
}

function gapNote(lacks: string | undefined, { gaps, evidence }: Report): Markup | undefined {
  if (lacks === undefined || gaps.why !== undefined) return undefined
  const questions = gaps.proved.get(lacks)
  if (!questions || !evidence)
    return html`<p class="small">This gap was verified, but the evidence does not prove it.</p>`
  const until = gaps.untilMs === undefined ? '' : ` until ${minuteOf(gaps.untilMs)} UTC`
  const types = questions.flatMap(({ type }) => type ?? [])
  const changes = types.length < questions.length ? 'no membership change, and ' : ''
  return html`<p class="small"><b>This gap is proved</b> in ${evidence.file}: the period has${until} ${changes}no entry of the types <code>${types.join(', ')}</code>.</p>`
}

function provedGaps({ controls, gaps, evidence }: Report): Markup | undefined {
  const all = controls.flatMap(({ answers }) => answers.filter(({ found }) => found === 'gap'))
  if (all.length === 0) return undefined
  if (gaps.why !== undefined)
    return html`<li>The gaps were verified, but no file proves them, because ${gaps.why}.</li>`
  const proved = all.filter(({ lacks }) => lacks !== undefined && gaps.proved.has(lacks))
  if (!evidence || proved.length === 0) return undefined
  return html`<li>${evidence.file} proves the gap for ${proved.length} of the ${all.length} questions that no entry answers. For that, it contains the names of the sources and types in the ledger at that time.</li>`
}

function drawnTable({ title, head, rows, more }: Table, { evidence, isOnPaper }: Report): Markup {
  const cells = (row: Table['rows'][number]) =>
    row.map((cell) => {
      if (typeof cell === 'string') {
        return isShort(cell) ? html`<td class="tight">${cell}</td>` : html`<td>${brief(cell)}</td>`
      }
      const name = `Entry ${cell.index}`
      const link = evidence?.entries.has(cell.index) && !isOnPaper ? evidence.file : undefined
      return html`<td class="tight">${link === undefined ? name : html`<a href="${link}#entry-${cell.index}">${name}</a>`}</td>`
    })
  return html`${title === '' ? '' : html`<h4>${title}</h4>`}
<table><thead><tr>${head.map((name) => html`<th>${name}</th>`)}</tr></thead>
<tbody>${rows.map((row) => html`<tr>${cells(row)}</tr>`)}</tbody></table>
${more > 0 ? html`<p class="small">and ${more.toLocaleString('en')} more</p>` : ''}`
}

/** Without the middle of long hashes. The entry has all of it. */
const brief = (text: string) => text.replaceAll(/([0-9a-f]{8})[0-9a-f]{24,}([0-9a-f]{8})/g, '$1…$2')

/** Times, numbers and names stay on one line. */
const isShort = ({ length }: string) => length <= 18

function integrity(report: Report): Markup {
  const { state, period, evidence } = report
  const { size, root, cosigners, signedMs, policy } = state
  const proven = evidence?.entries.size
    ? html`<li>${share(evidence)} ${evidence.entries.size === 1 ? 'is' : 'are'} proven in ${evidence.file}. The position, the time and the submitter's signature of each were verified. <b>That file shows these entries in full, with any personal data that is not encrypted.</b></li>`
    : ''
  return html`<section id="integrity">
<h2>What was verified</h2>
<p>The following was verified with the ledger's trust policy when the report was created, without trusting the server that sent the data:</p>
<ul>
<li>A quorum of the validators has signed the ledger's checkpoint of ${size.toLocaleString('en')} records, by ${minuteOf(signedMs)} UTC: ${cosigners.join(', ')}. The signatures use ML-DSA (FIPS 204), which is designed to resist attacks by quantum computers.</li>
<li>Every entry that was counted is included in this checkpoint. ${period.prunedToMs === undefined ? complete(period) : 'None was changed, but pruned entries were not read.'}</li>
${proven}
${provedGaps(report)}
</ul>
<p>It does not show that an event is true, or that every event was reported. Each answer therefore names who reported the events.</p>
<h3>Verify it yourself</h3>
${evidence ? checks(evidence, report) : html`<p>No entry was cited, so there is nothing to prove.</p>`}
<table class="facts">
<tr><th scope="row">Merkle root</th><td><code>${root}</code></td></tr>
<tr><th scope="row">Trust policy, SHA-256</th><td><code>${policy}</code></td></tr>
${evidence ? html`<tr><th scope="row">${evidence.file}, SHA-256</th><td><code>${evidence.sha256}</code></td></tr>` : ''}
</table>
</section>`
}

function complete(period: Period): string {
  const none = `No record of the period${untilText(period)} is missing, and none was changed.`
  return period.unread
    ? `${none} Entries that no question concerns were counted from the index that the validators have signed.`
    : none
}

function share({ entries: { size }, counted }: Proven): string {
  const proven = size.toLocaleString('en')
  if (size === counted)
    return size === 1 ? 'The one entry that the answers cite' : `All ${proven} entries that the answers cite`
  return `${proven} of the ${counted.toLocaleString('en')} entries that the answers cite, exceptions first,`
}

function checks({ file }: Proven, { isOnPaper }: Report): Markup {
  return html`<p>Open ${isOnPaper ? file : html`<a href="${file}">${file}</a>`} in a browser, which needs no network. It asks for the ledger's trust policy or its fingerprint: get that from somebody you trust, and not with this report. Or run <code>qat verify ${file} --policy FILE</code>. To verify the whole ledger, run <code>qat audit</code>.</p>`
}

function signatures(controls: readonly AnsweredControl[]): Markup {
  const people = new Map<string, string[]>()
  for (const { signOff, number } of controls)
    people.set(signOff, [...(people.get(signOff) ?? []), shortened(number)])
  const rows = [...people].map(
    ([who, numbers]) => html`<tr><td>${who}</td><td>${numbers.join(', ')}</td><td></td><td></td></tr>`,
  )
  return html`<section id="signatures">
<h2>Signatures</h2>
<p>The people in these roles review the answers, explain the exceptions and gaps, and sign.</p>
<table class="sign"><thead><tr><th>Role</th><th>Controls</th><th>Name and signature</th><th>Date</th></tr></thead><tbody>${rows}</tbody></table>
</section>`
}
