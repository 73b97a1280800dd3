/** Completes a search while it is typed: names of filters, and the values that the ledger has. */
import { matches } from '../../../../src/ledger/pattern.ts'
import { EVENT_TIMES, FACET_LIMIT_MAX } from '../../../api/event-filter.ts'
import type { Result } from '../../../api/results.ts'
import type { ValuePage } from '../../../rpc/schemas.ts'
import { call } from '../ledger/rpc.ts'
import { ATTRIBUTES, FILTERS, searchFor, unescaped } from './search.ts'

type Values = Result<typeof ValuePage>

/** The part of a search in which the caret stands. */
export interface Word {
  /** Its place in the search. */
  readonly from: number
  readonly to: number
  /** The name before the colon. */
  readonly filter: string | undefined
  /** What is typed of the value up to the caret, or of a name. */
  readonly typed: string
}

const OPTIONS_MAX = 10
const FIXED: Readonly<Record<string, readonly string[]>> = {
  since: ['1h', 'today', '7d', '30d'],
  time: EVENT_TIMES,
  findings: ['critical'],
}
/** As the parts of a search, but the last one may lack its closing quote. */
const WORD = /(?:([a-z]+):)?"((?:[^"\\]|\\.)*)("|\\?$)|\S+/g

/** Undefined if the caret follows a space or a closing quote. */
export function wordAt(text: string, caret: number): Word | undefined {
  const found = [...text.slice(0, caret).matchAll(WORD)].at(-1)
  if (!found || found.index + found[0].length < caret || found[3] === '"') return undefined
  const [bare, quotedFilter, quoted] = found
  const [, bareFilter, bareValue] = /^([a-z]+):(.*)$/.exec(bare) ?? []
  const [rest] = (quoted === undefined ? /^\S*/ : /^(?:[^"\\]|\\.)*"?/).exec(text.slice(caret))!
  return {
    from: found.index,
    to: caret + rest.length,
    filter: quoted === undefined ? bareFilter : quotedFilter,
    typed: quoted === undefined ? (bareValue ?? bare) : unescaped(quoted),
  }
}

/** Remembers what the node has answered, but no failures. */
export class Completion {
  readonly #known = new Map<string, Promise<Values>>()

  /** The texts that may take the place of `word`: those that begin like it first. */
  async optionsFor({ filter, typed }: Word): Promise<readonly string[]> {
    if (filter === undefined) {
      return FILTERS.filter((name) => typed !== '' && name.startsWith(typed)).map((name) => `${name}:`)
    }
    const values = await this.#valuesOf(filter, typed)
    const like = [`${typed}*`, `*${typed}*`].flatMap((pattern) =>
      values.filter((value) => matches(pattern, value)),
    )
    return [...new Set(like)]
      .filter((value) => value !== typed)
      .slice(0, OPTIONS_MAX)
      .map((value) => searchFor(filter, value))
  }

  async #valuesOf(filter: string, typed: string): Promise<readonly string[]> {
    const attribute = ATTRIBUTES.get(filter)
    if (attribute === undefined) return Object.hasOwn(FIXED, filter) ? FIXED[filter]! : []
    const ask = async (pattern: string): Promise<Values> => {
      const params = { [attribute]: pattern, facets: [attribute], facetLimit: FACET_LIMIT_MAX }
      const { facets } = await call('event.count', { ...params, facetOrder: 'recent' })
      const { values, distinct } = facets[attribute]!
      return { values: values.map(({ value }) => value).filter(Boolean), more: distinct > values.length }
    }
    const { values, more } = await this.#load(filter, () => ask('*'))
    if (!more || typed === '') return values
    const narrower = await this.#load(`${filter}:${typed}`, () => ask(`${typed}*`))
    return [...narrower.values, ...values]
  }

  #load(name: string, load: () => Promise<Values>): Promise<Values> {
    const known = this.#known.get(name)
    if (known) return known
    const loaded = load()
    this.#known.set(name, loaded)
    loaded.catch(() => this.#known.delete(name))
    return loaded
  }
}
