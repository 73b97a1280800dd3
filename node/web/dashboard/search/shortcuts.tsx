/** The usual searches, and those that this browser keeps. */
import { useEffect, useState } from 'preact/hooks'
import { visible } from '../parts/format.ts'
import { ledgerName } from '../verifier/trust.ts'
import { searchLink } from './addresses.ts'
import { RANGE_FILTERS, rangeIn, replaced } from './search.ts'

const USUAL = {
  Deployments: 'kind:deployment',
  Failures: 'outcome:failure',
  'Refused gates': 'type:gate.refused',
  'Gate exceptions': 'type:exception.*',
}
/** A finding stays open however old its scan is, so this search has no time range. */
export const FINDINGS = 'findings:critical'

export function Shortcuts({ text }: { readonly text: string }) {
  const key = `searches ${ledgerName.value}`
  const [saved, setSaved] = useState<readonly string[]>([])
  useEffect(() => setSaved(JSON.parse(localStorage.getItem(key) ?? '[]')), [key])
  const keep = (searches: readonly string[]) => {
    localStorage.setItem(key, JSON.stringify(searches))
    setSaved(searches)
  }
  const isSaved = saved.includes(text)
  const words = replaced(text, RANGE_FILTERS)
  const chip = (label: string, search: string, isCurrent: boolean) => (
    <a key={label} class="chip" href={searchLink(search)} aria-current={isCurrent ? 'true' : undefined}>
      {label}
    </a>
  )
  return (
    <nav class="actions shortcuts" aria-label="Searches">
      {chip('All events', rangeIn(text), words === '')}
      {Object.entries(USUAL).map(([label, each]) =>
        chip(label, `${each} ${rangeIn(text)}`.trim(), each === words),
      )}
      {chip('Open critical findings', FINDINGS, words === FINDINGS)}
      {saved.map((each) => chip(visible(each), each, each === text))}
      {(words !== '' || isSaved) && (
        <button
          type="button"
          class="hint"
          onClick={() => keep(isSaved ? saved.filter((each) => each !== text) : [...saved, text])}
        >
          {isSaved ? 'Forget this search' : 'Keep this search'}
        </button>
      )}
    </nav>
  )
}
