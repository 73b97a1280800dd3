/** The values of an audit record before and after, one line for each field that differs. */
import type { Change } from '../../../history/audit-record.ts'
import { visible } from '../parts/format.ts'

export function Changes({ of: changes }: { readonly of: readonly Change[] }) {
  return (
    <ul class="changed-fields">
      {changes.map(({ field, before, after }) => (
        <li key={field}>
          {field && <b>{visible(field)}: </b>}
          <Value text={before} /> → <Value text={after} />
        </li>
      ))}
    </ul>
  )
}

function Value({ text = 'none' }: { readonly text: string | undefined }) {
  const isJson = /^(?:[^a-z]|true|false|null)/.test(text)
  return <bdi class={isJson ? undefined : 'muted'}>{visible(text)}</bdi>
}
