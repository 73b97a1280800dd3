/** The events of a proof: who did what, and when. One page at a time, with a search. */
import type { JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { Card } from '../dashboard/components/card.tsx'
import { Changes } from '../dashboard/components/changes.tsx'
import { PhaseIcon } from '../dashboard/components/icon.tsx'
import { Pill } from '../dashboard/components/status.tsx'
import { Pager } from '../dashboard/components/table.tsx'
import { brief, utcTime, visible } from '../dashboard/parts/format.ts'
import { type ListedEvent, type Listing, PAGE_ROWS, type Request } from './messages.ts'

interface Props {
  readonly listing: Listing
  readonly isVerified: boolean
  readonly send: (request: Request) => void
}

export function Events({ listing: { rows, offset, total, search }, isVerified, send }: Props) {
  const [typed, setTyped] = useState(search)
  const list = (text: string, from: number) =>
    send({ kind: 'list', search: text, offset: from, limit: PAGE_ROWS })
  // Reports link to the entries of their evidence.
  useEffect(() => {
    const follow = () => {
      const index = /^#entry-(\d+)$/.exec(location.hash)?.[1]
      if (index === undefined) return
      setTyped(`index:${index}`)
      list(`index:${index}`, 0)
      document.getElementById('entries')!.scrollIntoView({ block: 'center' })
    }
    follow()
    addEventListener('hashchange', follow)
    return () => removeEventListener('hashchange', follow)
  }, [])
  const end = offset + rows.length
  const field = (total > 1 || search !== '') && (
    <input
      id="search"
      type="search"
      aria-label="Search the events"
      placeholder="Search the events"
      value={typed}
      onInput={({ currentTarget: { value } }) => {
        setTyped(value)
        list(value, 0)
      }}
    />
  )
  const note = isVerified ? 'by recorded time' : 'as the file claims; not verified'
  return (
    <Card
      title="Events"
      note={search === '' ? note : `that match “${visible(search)}”, ${note}`}
      actions={field}
      isFlush
    >
      <div id="entries">
        {rows.map((row) => (
          <Event key={`${row.index} ${row.position}`} row={row} isOpen={total === 1} />
        ))}
      </div>
      {total === 0 && <p class="muted">No event in this proof matches the search.</p>}
      {total > rows.length && (
        <Pager
          name="events"
          text={`${(offset + 1).toLocaleString()}–${end.toLocaleString()} of ${total.toLocaleString()}`}
          onPrevious={offset > 0 ? () => list(search, Math.max(0, offset - PAGE_ROWS)) : undefined}
          onNext={end < total ? () => list(search, end) : undefined}
        />
      )}
    </Card>
  )
}

function Event({ row, isOpen }: { readonly row: ListedEvent; readonly isOpen: boolean }) {
  const { recordedMs, sentence, outcome, phase, recorded, signed, record } = row
  const facts: [string, string | JSX.Element | undefined][] = [
    ['Actor', row.actor],
    ['Subject', row.subject],
    ['Object', record?.object],
    ['Purpose', record?.purpose],
    ['Recipient', record?.recipient],
    ['Stated outcome', record?.outcome === outcome ? undefined : record?.outcome],
    ['Changes', record?.changes.length ? <Changes key="changes" of={record.changes} /> : undefined],
    ['Decrypted', row.disclosed.map((each) => each.join(': ')).join(', ')],
    ['Type', row.type],
    ['Source', row.source],
    [
      'Happened',
      row.time &&
        `${Number.isNaN(Date.parse(row.time)) ? row.time : utcTime(row.time)}, according to the reporter`,
    ],
    ['Recorded', recorded],
    ['Reported by', row.reporter],
    ['Signed by', row.submitter],
    ['Entry', `${row.id}, at index ${row.index}`],
  ]
  return (
    <details id={row.position === 0 ? `entry-${row.index}` : undefined} open={isOpen}>
      <summary>
        <time>{recordedMs !== undefined && utcTime(recordedMs)}</time>
        <span class="sentence">
          <PhaseIcon phase={phase} /> {brief(sentence)}
        </span>
        {outcome && (
          <Pill tone={outcome === 'failure' ? 'bad' : outcome === 'success' ? 'ok' : 'neutral'}>
            {outcome}
          </Pill>
        )}
      </summary>
      <dl>
        {facts.map(
          ([name, value]) =>
            value && (
              <>
                <dt>{name}</dt>
                <dd>{typeof value === 'string' ? visible(value) : value}</dd>
              </>
            ),
        )}
      </dl>
      {signed !== undefined && (
        <details class="signed">
          <summary>What was signed</summary>
          <pre>{signed.split('\n').map(visible).join('\n')}</pre>
        </details>
      )}
    </details>
  )
}
