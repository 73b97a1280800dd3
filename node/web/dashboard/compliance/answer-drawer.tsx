/** One question of a report, with its exceptions and its evidence. */
import { Fragment } from 'preact'
import { kindInWords } from '../../../capture/event-facts.ts'
import type { Exported } from '../../../features/reports/page/population-files.ts'
import type { RecordedEvent } from '../../../history/recorded-event.ts'
import { DataTable, Drawer, Icon, Time } from '../components/index.ts'
import { save } from '../ledger/save.ts'
import { brief, count, visible } from '../parts/format.ts'
import { linkTo } from '../parts/route.ts'
import { Result } from './controls.tsx'
import type { ShownAnswer, ShownControl, ShownReport } from './messages.ts'

interface Props {
  readonly report: ShownReport
  readonly control: ShownControl
  readonly answer: ShownAnswer
  readonly onClose: () => void
}

const PAGE_SIZE = 10

function SaveCsv({ name, files, items }: Exported & { readonly name: string }) {
  const saveAll = () => {
    for (const { path, bytes } of files)
      save(path.split('/').at(-1)!, 'text/csv;charset=utf-8', new Blob([bytes as Uint8Array<ArrayBuffer>]))
  }
  return (
    <button type="button" onClick={saveAll}>
      <Icon name="download" /> {name} as CSV ({count(items, 'item')})
    </button>
  )
}

export function AnswerDrawer({ report, control, answer, onClose }: Props) {
  const { question, found, text, tables, cited, citedCount, population, sample } = answer
  const entry = ({ index }: RecordedEvent) => {
    const id = report.proven.get(index)
    return id === undefined ? index : <a href={linkTo(['entry', id])}>{index}</a>
  }
  return (
    <Drawer title={question} onClose={onClose}>
      <p class="muted">
        {control.number}: {control.title}. To be signed by: {control.signOff}.
      </p>
      <p>
        <Result found={found} report={report} /> {visible(text)}
      </p>
      <p class="answer-files">
        <SaveCsv name="Population" {...population} />
        {sample && <SaveCsv name="Sample" {...sample} />}
      </p>
      {tables.map(({ title, head, rows, more }) => (
        <Fragment key={title}>
          <h3>
            {title || 'Totals'}{' '}
            {more > 0 && <span class="muted small">and {more.toLocaleString()} more</span>}
          </h3>
          <DataTable
            name={title || 'Totals'}
            class="answer-table"
            rows={rows}
            keyOf={(row) => rows.indexOf(row)}
            pageSize={PAGE_SIZE}
            columns={head.map((name, i) => ({
              title: name,
              cell: (row: (typeof rows)[number]) =>
                typeof row[i] === 'string' ? brief(row[i]) : entry(row[i]!),
            }))}
          />
        </Fragment>
      ))}
      {citedCount > 0 && (
        <>
          <h3>
            Cited events{' '}
            <span class="muted small">
              {cited.length < citedCount && `the first ${cited.length} of `}
              {citedCount.toLocaleString()}
            </span>
          </h3>
          <DataTable
            name="Cited events"
            class="answer-table"
            rows={cited}
            keyOf={(event) => cited.indexOf(event)}
            pageSize={PAGE_SIZE}
            columns={[
              { title: 'Recorded', cell: ({ recordedMs }) => <Time at={recordedMs} /> },
              { title: 'Event', cell: ({ type }) => visible(kindInWords(type)) },
              { title: 'Subject', cell: ({ subject }) => brief(subject) },
              { title: 'Reported by', cell: ({ reporter }) => visible(reporter) },
              { title: 'Entry', cell: entry },
            ]}
          />
        </>
      )}
    </Drawer>
  )
}
