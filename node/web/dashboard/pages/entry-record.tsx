/** The fields of an audit record, and which fields of an event are encrypted or erased. */
import type { Json, JsonObject } from '../../../../src/json.ts'
import { sealedFields } from '../../../../src/ledger/sealed.ts'
import type { EntryView } from '../../../api/results.ts'
import { erasuresIn, type FieldState } from '../../../client/erasures.ts'
import { ENCRYPTED, recordIn } from '../../../history/audit-record.ts'
import { Changes } from '../components/changes.tsx'
import { Time, useLoaded } from '../components/index.ts'
import type { ListedEvent } from '../ledger/events.ts'
import { call } from '../ledger/rpc.ts'
import { visible } from '../parts/format.ts'
import { linkTo } from '../parts/route.ts'
import { Fact } from './fact.tsx'

export function RecordFacts({ of: { event, key, isRecord } }: { readonly of: ListedEvent }) {
  const { value, problem } = useLoaded(
    (signal) => erasuresIn(event as Json, (query) => pagesOf(query, signal)),
    [key],
  )
  const fields: readonly Pick<FieldState, 'pointer' | 'erasure'>[] =
    value ?? sealedFields(event as JsonObject)
  const isErased = fields.every(({ erasure }) => erasure)
  const { object, purpose, recipient, changes } = recordIn(
    isRecord ? event : {},
    isErased ? 'erased' : ENCRYPTED,
  )
  return (
    <>
      {object && <Fact label="Object">{visible(object)}</Fact>}
      {purpose && <Fact label="Purpose">{visible(purpose)}</Fact>}
      {recipient && <Fact label="Recipient">{visible(recipient)}</Fact>}
      {changes.length > 0 && (
        <Fact label="Changes">
          <Changes of={changes} />
        </Fact>
      )}
      {[...Map.groupBy(fields, ({ erasure }) => erasure)].map(([erasure, own]) => (
        <Fact key={own[0]!.pointer} label={erasure ? 'Erased' : 'Encrypted'}>
          {visible(own.map(({ pointer }) => `data${pointer.replaceAll('/', '.')}`).join(', '))}
          <div class="muted">
            {erasure ? (
              <>
                The node reports <a href={linkTo(['entry', erasure.entry.id])}>an erasure</a> at{' '}
                <Time at={erasure.entry.recorded!} />: {visible(erasure.reason)}
              </>
            ) : (
              <>
                Their readers decrypt them with <code>qat privacy open</code>.
                {problem && ` Whether they are erased is unknown. ${visible(problem)}`}
              </>
            )}
          </div>
        </Fact>
      ))}
    </>
  )
}

async function* pagesOf(query: JsonObject, signal: AbortSignal): AsyncGenerator<readonly EntryView[]> {
  let cursor: string | undefined
  do {
    const page = await call('entry.query', { ...query, ...(cursor !== undefined && { cursor }) }, { signal })
    yield page.entries
    cursor = page.next
  } while (cursor !== undefined)
}
