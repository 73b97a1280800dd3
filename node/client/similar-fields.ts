/** Finds the fields of an event that a sealing rule means although it spells them differently. */

import { isObject, type Json } from '../../src/json.ts'
import { escaped, isSealed } from '../../src/ledger/sealed.ts'
import { BoundedMap } from '../platform/bounded-map.ts'

const CACHED_CHARS_MAX = 64

interface Field {
  /** JSON Pointer into the data. */
  readonly pointer: string
  readonly name: string
  /** The names that lead to it, without the indexes of lists. */
  readonly path: string
  readonly pathWithIndexes: string
}

/** The fields at the place of `pointer`, regardless of case, separators and plurals, and also within lists. */
export function sameFields(data: Json | undefined, pointer: string): string[] {
  const wanted = namesIn(pointer).map(plain).join('')
  if (wanted === '') return []
  return pointersOf(
    data,
    ({ path, pathWithIndexes }) => path === wanted || pathWithIndexes === wanted,
    ({ path, pathWithIndexes }) => wanted.startsWith(path) || wanted.startsWith(pathWithIndexes),
  )
}

/** The fields anywhere whose names contain the last name of `pointer`, as `contact.emailAddress` does `email`. */
export function resemblingFields(data: Json | undefined, pointer: string): string[] {
  const last = namesIn(pointer).at(-1) ?? ''
  if (!/\p{L}/u.test(last)) return []
  const wanted = spellingOf(last)
  return pointersOf(data, ({ name }) => {
    const { joined, spaced } = spellingOf(name)
    return joined === wanted.joined || spaced.includes(wanted.spaced)
  })
}

function namesIn(pointer: string): string[] {
  const steps = pointer.split('/').slice(1)
  return steps.map((step) => step.replaceAll('~1', '/').replaceAll('~0', '~'))
}

const singular = (word: string): string => word.replace(/(?<=ss)es$|(?<=..[^s])s$/, '')

function wordsOf(name: string): string[] {
  const spaced = name.normalize('NFKC').replace(/(?<=\p{Ll})(?=\p{Lu})/gu, ' ')
  return (spaced.toLowerCase().match(/[\p{L}\p{M}\p{N}]+/gu) ?? []).map(singular)
}

/** The words of a name. */
interface Spelling {
  readonly joined: string
  readonly spaced: string
}

/** The events of a source have the same few names. */
const spellings = new BoundedMap<string, Spelling>(1_024)

function spellingOf(name: string): Spelling {
  const known = spellings.get(name)
  if (known) return known
  const words = wordsOf(name)
  const spelling = { joined: words.join(''), spaced: ` ${words.join(' ')} ` }
  if (name.length <= CACHED_CHARS_MAX) spellings.set(name, spelling)
  return spelling
}

function plain(name: string): string {
  return spellingOf(name).joined
}

/** The outermost fields that fit. */
function pointersOf(
  data: Json | undefined,
  fits: (field: Field) => boolean,
  mayContain: (field: Field) => boolean = () => true,
): string[] {
  const pointers: string[] = []
  const visit = (value: Json | undefined, outer: Field): void => {
    const isList = Array.isArray(value)
    if ((!isList && !isObject(value)) || isSealed(value) || !mayContain(outer)) return
    for (const [name, child] of Object.entries(value)) {
      const step = plain(name)
      const field = {
        pointer: `${outer.pointer}/${escaped(name)}`,
        name,
        path: outer.path + (isList ? '' : step),
        pathWithIndexes: outer.pathWithIndexes + step,
      }
      if (fits(field)) pointers.push(field.pointer)
      else visit(child, field)
    }
  }
  visit(data, { pointer: '', name: '', path: '', pathWithIndexes: '' })
  return pointers
}
