/** A finished report: its totals, its download, its controls, and the drawer of one question. */
import { asOfSentence } from '../../../../src/light/view-age.ts'
import { FOUND } from '../../../features/reports/questions/answer.ts'
import { shellWord } from '../../../platform/text.ts'
import { Card, DataTable, Icon, Notice, Tile, Time } from '../components/index.ts'
import { save } from '../ledger/save.ts'
import { count, visible } from '../parts/format.ts'
import { linkTo, route } from '../parts/route.ts'
import { searchFor } from '../search/search.ts'
import { AnswerDrawer } from './answer-drawer.tsx'
import type { Choice } from './choice.ts'
import { Controls } from './controls.tsx'
import type { ShownReport } from './messages.ts'

const TOTALS = [
  ['exceptions', 'to explain'],
  ['gap', 'that no entry answers'],
  ['evidence', 'with no exception'],
] as const

export function Results({ report, choice }: { readonly report: ShownReport; readonly choice: Choice }) {
  const { query } = route.value
  const { controls, incomplete, until, uncovered, unclassified, proven, cited } = report
  const only = TOTALS.find(([found]) => found === query.get('only'))?.[0]
  const [i = 0, j = 0] = (query.get('question') ?? '').split('.').map(Number)
  const control = controls[i - 1]
  const answer = control?.answers[j - 1]
  const answers = controls.flatMap((each) => each.answers)
  const name = `${choice.framework}-${choice.from}-to-${choice.to}`
  const close = () => {
    location.hash = linkTo(['compliance'], { ...choice, ...(only && { only }) })
  }
  return (
    <>
      {incomplete && (
        <Notice tone="bad" role="alert">
          <strong>This report is incomplete.</strong> {incomplete}
        </Notice>
      )}
      <div class="report-summary">
        {TOTALS.map(([found, note]) => {
          const value = answers.filter((each) => each.found === found).length
          const isIncomplete = found === 'evidence' && incomplete !== undefined
          return (
            <Tile
              key={found}
              label={isIncomplete ? 'Incomplete' : FOUND[found]}
              value={value}
              note={`${value === 1 ? 'question' : 'questions'} ${isIncomplete ? 'that may have exceptions' : note + (found === 'evidence' ? until : '')}`}
              tone={found === 'exceptions' && value > 0 ? 'warn' : undefined}
              href={linkTo(['compliance'], { ...choice, only: found })}
            />
          )
        })}
        <Card
          title="For the auditor"
          actions={
            <button
              type="button"
              class="main"
              onClick={() => save(`${name}.zip`, 'application/zip', report.archive)}
            >
              <Icon name="download" /> Download report and evidence
            </button>
          }
        >
          <p class="muted small">
            The archive holds report.html, and the population{choice.seed && ' and the sample'} of each
            question as CSV.{' '}
            {cited === 0
              ? 'The report cites no entry.'
              : `Its evidence.html proves ${proven.size < cited ? `${proven.size.toLocaleString()} of ` : ''}the ${count(cited, 'cited entry', 'cited entries')} offline. Send the trust policy separately.`}
          </p>
        </Card>
      </div>
      <p class="muted small" role="status">
        Made in this browser at <Time at={report.madeMs} />, from the verified ledger of{' '}
        {count(report.size, 'record')}. {asOfSentence(report.asOf)} {uncovered}
      </p>
      <Controls choice={choice} report={report} only={only} />
      {unclassified.length > 0 && (
        <Card isFlush title="Events that were not classified" note="No answer counts them.">
          <DataTable
            name="Events that were not classified"
            rows={unclassified}
            keyOf={({ type }) => type}
            pageSize={5}
            columns={[
              {
                title: 'Type',
                class: 'clip',
                cell: ({ type }) => (
                  <a href={linkTo(['explorer'], { q: searchFor('type', type) })}>{visible(type)}</a>
                ),
              },
              { title: 'Events', class: 'number fit', cell: ({ events }) => events.toLocaleString() },
            ]}
          />
        </Card>
      )}
      <Card
        title="The same report in a terminal"
        note="It also writes a PDF, and takes controls of your own."
      >
        <pre>
          qat report --framework {choice.framework} --from {choice.from} --to {choice.to} --policy policy
          --out {name}
          {choice.seed && ` --seed ${shellWord(choice.seed)}`}
          {choice.sample && ` --sample ${choice.sample}`}
        </pre>
      </Card>
      {control && answer && <AnswerDrawer {...{ report, control, answer }} onClose={close} />}
    </>
  )
}
