/** The most frequent values of some attributes, with their counts. Each leads to the events that it counts. */
import { useState } from 'preact/hooks'
import type { FacetView } from '../../../features/counts/facet.ts'
import type { Counts } from '../../../features/counts/tally.ts'
import { Icon } from '../components/index.ts'
import { brief, visible, withoutHost } from '../parts/format.ts'
import { narrowedLink, searchLink } from './addresses.ts'
import { FACETS } from './results.ts'
import { ATTRIBUTES, partsOf, replaced } from './search.ts'

const FEW = 5
/** About as many characters fit the column. */
const FITTING_LENGTH = 24

export function Facets({ text, counts }: { readonly text: string; readonly counts: Counts }) {
  // Beside the table they are always shown. On a narrow screen they would push it out of sight.
  const [isOpen, setOpen] = useState(false)
  return (
    <div class="facets" data-open={isOpen}>
      <button type="button" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
        Filter by outcome, actor, source or type <Icon name="down" />
      </button>
      {FACETS.map((name) => (
        <Facet
          key={name}
          name={name}
          text={text}
          facet={counts.facets[ATTRIBUTES.get(name)!]!}
          total={counts.total}
        />
      ))}
    </div>
  )
}

interface FacetProps {
  readonly name: string
  readonly text: string
  readonly facet: FacetView
  readonly total: number
}

function Facet({ name, text, facet, total }: FacetProps) {
  const [isLong, setLong] = useState(false)
  const values = facet.values.filter(({ value }) => value !== '')
  if (values.length === 0) return null
  const chosen = partsOf(text).filter(({ filter }) => filter === name)
  const isShowingAll = isLong || values.length <= FEW
  const unlisted = facet.distinct - facet.values.length
  return (
    <section class="facet" data-facet={name}>
      <h2>
        {name}
        {chosen.length > 0 && (
          <a href={searchLink(replaced(text, [name]))} aria-label={`Clear the filter for ${name}`}>
            Clear
          </a>
        )}
      </h2>
      <ul>
        {values.slice(0, isLong ? undefined : FEW).map(({ value, count }) => (
          <li key={value}>
            <a
              href={narrowedLink(text, name, value)}
              title={visible(value)}
              aria-current={chosen.some((part) => part.value === value) ? 'true' : undefined}
              style={{ '--share': `${(100 * count) / total}%` }}
            >
              <span>
                <bdi>{labelOf(name, value)}</bdi>
              </span>{' '}
              <b>{count.toLocaleString()}</b>
            </a>
          </li>
        ))}
      </ul>
      {isShowingAll && (unlisted > 0 || facet.partial) && (
        <p class="muted small">
          {facet.partial
            ? 'Only the values of the newest events are ranked.'
            : `${unlisted.toLocaleString()} more.`}{' '}
          Type <code>{name}:</code> to find others.
        </p>
      )}
      {values.length > FEW && (
        <button type="button" class="hint" aria-expanded={isLong} onClick={() => setLong(!isLong)}>
          {isLong ? 'Show fewer' : 'Show more'}
        </button>
      )}
    </section>
  )
}

function labelOf(name: string, value: string): string {
  const label = brief(name === 'type' ? shortType(value) : value)
  return name === 'source' && label.length > FITTING_LENGTH ? withoutHost(label) : label
}

/** Without the top-level domain and the version, which would fill the column. */
const shortType = (type: string) => type.replace(/^(?:com|dev|io|net|org)\.(?=.)|(?:\.v?\d+)+$/g, '')
