/** What the page says about the files of populations and samples, and about how far the evidence proves them. */
import type { Question } from '../../../../src/light/complete-question.ts'
import { counted } from '../../../platform/text.ts'
import { eventOf } from '../populations/population.ts'
import { sampleCommand } from '../populations/sample.ts'
import type { Sampling } from '../populations/sampling.ts'
import type { AnsweredQuestion } from '../questions/answer-all.ts'
import type { Gaps } from '../questions/coverage.ts'
import { minuteOf } from '../questions/times.ts'
import { html, Markup } from './html.ts'
import { allFiles, type Exported, type PopulationFiles } from './population-files.ts'

export interface WithPopulations {
  readonly populations: ReadonlyMap<AnsweredQuestion, PopulationFiles>
  readonly sampling?: Sampling | undefined
  readonly gaps: Gaps
  /** Links to other files lead nowhere in a PDF. */
  readonly isOnPaper?: true
}

export function populationNote(answer: AnsweredQuestion, report: WithPopulations): Markup | undefined {
  const all = report.populations.get(answer)
  if (!all) return undefined
  const { population, found } = answer
  const named = ({ files, items }: Exported) => {
    const links = files.map(({ path }, i) => [
      i > 0 ? ', ' : '',
      report.isOnPaper ? path : html`<a href="${path}">${path}</a>`,
    ])
    return html`${counted(items, 'item')} in ${links}`
  }
  const others = population.items.length - all.items
  const rest = others > 0 ? `, beside ${others.toLocaleString('en')} not counted` : ''
  const sample = all.sample && html` <b>Sample:</b> ${named(all.sample)}.`
  const files = html`<b>Population:</b> ${named(all)}${rest}.${sample}`
  if (found === 'gap' && population.items.length === 0) return html`<p class="small">${files}</p>`
  const hasEntries = population.items.some(eventOf) || population.types !== undefined
  const proof = hasEntries
    ? [listed(report.gaps.listed?.get(population), report.gaps), shown(all)]
    : 'It was computed from the verified ledger, and the evidence does not prove it.'
  return html`<p class="small">${files} ${proof}</p>`
}

function listed(questions: readonly Question[] | undefined, { untilMs }: Gaps): Markup {
  if (!questions) return html`The evidence does not prove that the population is complete.`
  const until = untilMs === undefined ? '' : ` until ${minuteOf(untilMs)} UTC`
  const types = questions.flatMap(({ type }) => type ?? [])
  const changes =
    types.length < questions.length ? `all membership changes${types.length > 0 ? ' and ' : ''}` : ''
  const entries =
    types.length > 0
      ? html`all entries of the ${types.length > 1 ? 'types' : 'type'} <code>${types.join(', ')}</code>`
      : ''
  return html`The evidence proves the list of ${changes}${entries} in the period${until}.`
}

function shown(all: PopulationFiles): string {
  if (all.items === 0) return ''
  if (all.shown === all.items) return ' It shows the entries of every item.'
  const sample = all.sample ? `, including ${all.sample.shown.toLocaleString('en')} of the sample` : ''
  return ` It shows the entries of ${counted(all.shown, 'item')}${sample}.`
}

export function populationSection({ populations, sampling, gaps }: WithPopulations): Markup {
  const rows = allFiles(populations).map(
    ({ path, sha256 }) => html`<tr><td>${path}</td><td><code>${sha256}</code></td></tr>`,
  )
  const largest = [...populations.values()].reduce((one, other) => (other.items > one.items ? other : one))
  return html`<section id="populations">
<h2>Populations and samples</h2>
<p>Each question has a CSV file with every item that it has examined. <b>The files name subjects and actors.</b> Their column <code>proof</code> says whether the evidence has an item's entries in full (<code>shown</code>), only the index, time and type of its entry (<code>listed</code>), or neither (<code>none</code>).${gaps.why === undefined ? '' : ` This evidence proves no list, because ${gaps.why}.`}</p>
<p>The evidence does not prove which types belong in a population, or the result of an item. This report has computed both: to check them, run <code>qat report</code> yourself.</p>
${sampling ? method(largest, sampling) : html`<p>No sample was drawn, because no seed was given.</p>`}
<table><thead><tr><th>File</th><th>SHA-256</th></tr></thead><tbody>${rows}</tbody></table>
</section>`
}

function method({ files }: Exported, sampling: Sampling): Markup {
  const lines = sampleCommand(
    files.map(({ path }) => path),
    sampling,
  )
  return html`<p>The seed is <code>${sampling.seed}</code>. Each sample has up to ${counted(sampling.size, 'item')}: those with the lowest SHA-256 of the seed, a colon and the item's name. This command draws one of them again:</p>
<pre>${lines.map((line) => [line, new Markup('\n')])}</pre>`
}
