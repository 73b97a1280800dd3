/** Saves a whole result: as a table, as JSON lines, as a proof, or as a proof of completeness. */

import { useState } from 'preact/hooks'
import { QUERY_LIMIT_MAX } from '../../../api/limits.ts'
import type { EntryView } from '../../../api/results.ts'
import { Icon } from '../components/index.ts'
import { may } from '../ledger/access.ts'
import { type ListedEvent, listEvents } from '../ledger/events.ts'
import { evidenceOfMany } from '../ledger/evidence.ts'
import { save } from '../ledger/save.ts'
import { count } from '../parts/format.ts'
import { saveCompleteEvidence } from './complete-evidence.ts'
import { csvOf } from './csv.ts'
import { patiently } from './finding.ts'
import { IN_MIXED_BATCHES } from './mixed.tsx'
import { scan } from './scan.ts'
import type { EventSearch } from './search.ts'

/** A browser can hold and save so many. `qat query` has no such limit. */
const EVENTS_MAX = 100_000
const ENTRIES_MAX = 10_000
/** One page of evidence has room for so many, with their seals and submitters. */
const PROVED_MAX = 1_000

const WORDS = { csv: 'CSV', jsonl: 'JSON lines', html: 'proof', complete: 'evidence' } as const
type Form = keyof typeof WORDS
const FORMS = Object.keys(WORDS) as Form[]

interface Props {
  readonly search: EventSearch
  readonly forms?: readonly Form[]
  /** Of the file, without its ending. */
  readonly name?: string
}

export function Export({ search, forms = FORMS, name = 'events' }: Props) {
  const [progress, setProgress] = useState<string>()
  const run = async (form: Form) => {
    try {
      if (form === 'complete') return setProgress(await saveCompleteEvidence(name, search, setProgress))
      const { events, entries, isCut, hasMixed } = await collect(
        search,
        form === 'html' ? PROVED_MAX : ENTRIES_MAX,
        (found) => setProgress(`${count(found, 'event')} received …`),
      )
      if (form === 'csv') save(`${name}.csv`, 'text/csv;charset=utf-8', csvOf(events))
      else if (form === 'jsonl') save(`${name}.jsonl`, 'application/jsonl', jsonLines(entries))
      else {
        const onShare = (share: number) =>
          setProgress(`${Math.floor(100 * share)} % of the proofs received …`)
        save(`${name}.html`, 'text/html', await evidenceOfMany(entries, onShare))
      }
      const caveats = [
        ...(isCut ? [`Saved only the latest ${count(events.length, 'event')}.`] : []),
        ...(hasMixed ? [`The file leaves out events ${IN_MIXED_BATCHES}`] : []),
      ]
      setProgress(caveats.length > 0 ? caveats.join(' ') : undefined)
    } catch (error) {
      setProgress((error as Error).message)
    }
  }
  return (
    <>
      {progress !== undefined && <span role="status">{progress}</span>}
      {forms
        .filter((form) => form !== 'complete' || may('read-all'))
        .map((form) => (
          <button
            key={form}
            type="button"
            class={forms.length > 1 ? 'hint' : undefined}
            title={
              form === 'complete'
                ? 'All matching events by their recorded time, with the proof that there are no others'
                : undefined
            }
            onClick={() => run(form)}
          >
            <Icon name="download" />
            <span>
              <span class="verb">Save as </span>
              {WORDS[form]}
            </span>
          </button>
        ))}
    </>
  )
}

async function collect(search: EventSearch, entriesMax: number, onProgress: (events: number) => void) {
  const events: ListedEvent[] = []
  const entries = new Map<string, EntryView>()
  let hasMixed = false
  const result = (isCut: boolean) => ({ events, entries: [...entries.values()], isCut, hasMixed })
  for await (const page of allEvents(search)) {
    if (page.mixed) hasMixed = true
    for (const event of page.events) {
      const isFull = entries.size === entriesMax && !entries.has(event.view.id)
      if (isFull || events.length === EVENTS_MAX) return result(true)
      // Pages repeat a batch, and one copy is enough.
      const view = entries.get(event.view.id) ?? event.view
      entries.set(view.id, view)
      events.push({ ...event, view })
    }
    onProgress(events.length)
  }
  return result(false)
}

const INDEX_WAIT_SECONDS = 5

/** A file must not silently lack events. So where the index is incomplete, this reads the entries, or fails. */
async function* allEvents(
  search: EventSearch,
): AsyncGenerator<{ readonly events: readonly ListedEvent[]; readonly mixed?: number }> {
  if (search.text) return yield* scan(search)
  const list = (cursor?: string) => patiently(() => listEvents(search, { limit: QUERY_LIMIT_MAX, cursor }))
  let page = await list()
  // The file covers the ledger as it is now. The index of a busy node gets there a little later.
  const { size } = page
  for (let tries = 0; page.indexed < size && tries < INDEX_WAIT_SECONDS; tries++) {
    await new Promise((resolve) => setTimeout(resolve, 1_000))
    page = await list()
  }
  for (let isFirst = true; ; isFirst = false) {
    if (page.partial || page.indexed < size) {
      if (isFirst && !search.openCritical) return yield* scan(search)
      throw new Error("Nothing was saved, because the node's index is incomplete. Try a shorter time range.")
    }
    yield page
    if (page.next === undefined) return
    page = await list(page.next)
  }
}

const jsonLines = (entries: readonly EntryView[]) =>
  entries.map((view) => `${JSON.stringify(view)}\n`).join('')
