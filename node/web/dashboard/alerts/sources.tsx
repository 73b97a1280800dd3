/** The sources that must report, which administrators can declare. */
import type { SourceView } from '../../../features/alerts/methods.ts'
import { type RequiredSource, sourceName } from '../../../history/model/silences.ts'
import { Card, Empty, Pill, Time, useLoaded } from '../components/index.ts'
import { may } from '../ledger/access.ts'
import { call } from '../ledger/rpc.ts'
import { visible } from '../parts/format.ts'
import { searchLink } from '../search/addresses.ts'
import { searchFor } from '../search/search.ts'
import { useChange } from './use-change.tsx'

const SUGGESTIONS_MAX = 100

/** The call replaces all rules and sources, so it starts from the newest ones. */
async function replaceSource(name: string, ...added: RequiredSource[]): Promise<void> {
  const { rules, sources = [] } = await call('alerts.list')
  const settings = rules.map(({ name, threshold, severity, on }) => [name, { threshold, severity, on }])
  const kept = sources
    .filter((each) => sourceName(each) !== name)
    .map(({ source, type, maxSilence }) => ({ source, ...(type && { type }), maxSilence }))
  await call('alerts.setRules', { rules: { ...Object.fromEntries(settings), sources: [...kept, ...added] } })
}

export function RequiredSources({ sources }: { readonly sources: readonly SourceView[] }) {
  // Shared by all buttons, because two changes at once would overwrite each other.
  const { run, isBusy, problem } = useChange()
  const isAdmin = may('manage')
  const note = isAdmin ? 'The ledger records who changed them.' : 'Only administrators can change them.'
  return (
    <>
      <Card title="Required sources" note={note} isFlush>
        {sources.length === 0 && (
          <Empty icon="bell" title="No source is required to report">
            If a required source is silent for too long, an alert opens, and reports show the gap.
          </Empty>
        )}
        <ul class="states">
          {sources.map((source) => {
            const name = sourceName(source)
            return (
              <li key={name}>
                <Source of={source} />
                {isAdmin && (
                  <button
                    type="button"
                    aria-label={`Remove ${name}`}
                    disabled={isBusy}
                    onClick={() => run(() => replaceSource(name))}
                  >
                    Remove
                  </button>
                )}
              </li>
            )
          })}
        </ul>
      </Card>
      {problem}
      {isAdmin && <SourceForm run={run} isBusy={isBusy} />}
    </>
  )
}

function Source({ of }: { readonly of: SourceView }) {
  const { source, type, maxSilence, since, lastEvent, silent } = of
  // They are patterns, so their wildcards must stay.
  const search = [searchFor('source', source), ...(type ? [searchFor('type', type)] : [])]
    .join(' ')
    .replaceAll('\\*', '*')
  return (
    <>
      {silent ? (
        <Pill tone="bad">Overdue</Pill>
      ) : silent === false && lastEvent ? (
        <Pill tone="ok">Reporting</Pill>
      ) : (
        <Pill tone="pending">Waiting</Pill>
      )}
      <div>
        <a href={searchLink(search)}>{visible(sourceName(of))}</a>
        <p class="muted small">
          Longest silence: {visible(maxSilence)}. Required since <Time at={since} />.{' '}
          {lastEvent ? (
            <>
              Last event at <Time at={lastEvent} />.
            </>
          ) : (
            silent !== undefined && 'It has not reported since.'
          )}
        </p>
      </div>
    </>
  )
}

function SourceForm({ run, isBusy }: Omit<ReturnType<typeof useChange>, 'problem'>) {
  const { value: known } = useLoaded(
    (signal) => call('event.count', { facets: ['source'], facetLimit: SUGGESTIONS_MAX }, { signal }),
    [],
  )
  const submit = (event: Event) => {
    event.preventDefault()
    const form = event.target as HTMLFormElement
    const read = (name: string) => String(new FormData(form).get(name)).trim()
    const type = read('type')
    const added = { source: read('source'), ...(type && { type }), maxSilence: read('maxSilence') }
    void run(() => replaceSource(sourceName(added), added).then(() => form.reset()))
  }
  return (
    <Card
      title="Require a source"
      note="* matches any text. To change a limit, enter the same source and type again."
    >
      <form class="require-source" onSubmit={submit}>
        <label>
          Source
          <input name="source" list="known-sources" required placeholder="https://github.com/acme/*" />
        </label>
        <label>
          Type (optional)
          <input name="type" placeholder="All types" />
        </label>
        <label>
          Longest silence
          <input name="maxSilence" required placeholder="30m, 12h or 3d" />
        </label>
        <button type="submit" class="main" disabled={isBusy}>
          Require this source
        </button>
        <datalist id="known-sources">
          {known?.facets.source?.values.map(({ value }) => (
            <option key={value} value={value} />
          ))}
        </datalist>
      </form>
    </Card>
  )
}
