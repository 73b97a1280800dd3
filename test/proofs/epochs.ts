/** A sample ledger with three epochs, and its proofs of completeness: sections 16 and 17 of src/FORMATS.md. */
import { mth } from '../support/naive-tree.ts'
import { type Proof, withFiles } from './case.ts'
import {
  COMPLETE,
  ci,
  entry,
  event,
  instant,
  Ledger,
  ORIGIN,
  type Place,
  SEALED,
  SIGNED,
  submitterRecord,
} from './ledger.ts'
import { base64, bytes, canonical, envelope, hex, keyOf, sha256, TYPES, uint } from './signing.ts'

export interface Row {
  key: Buffer
  postings: Buffer
}

export const pair = (kind: number, first: string, second = '') => bytes(uint(1, kind), first, '\0', second)
export const subjectKey = (subject: string) => bytes('\x03', sha256(subject))
export const nameKey = (name: string) => bytes('\x08', sha256(name))
export const HAS_NAMES = bytes('\x07')

const namesOf = (subject: string) =>
  [...subject.matchAll(/@/g)].slice(0, 4).flatMap(({ index }) => subject.slice(0, index) || [])

function keysOf(leaf: Buffer, hasNames: boolean): Buffer[] {
  const { payloadType, payload } = JSON.parse(`${leaf}`)
  if ([TYPES.own('member'), TYPES.own('change')].includes(payloadType)) return [pair(5, payloadType)]
  if (![TYPES.event, TYPES.batch].includes(payloadType)) return []
  const events = [JSON.parse(Buffer.from(payload, 'base64').toString())].flat()
  return events.flatMap(({ source, type, subject }) => [
    pair(1, source, type),
    pair(2, type, source),
    subjectKey(subject),
    pair(4, 'ci'),
    ...(hasNames ? namesOf(subject).map(nameKey) : []),
  ])
}

const rowLeaves = (rows: Row[]) => rows.map(({ key, postings }) => bytes(key, sha256(postings)))

/**
 * `falsify` changes the rows and `more` the event before the validators sign the epoch leaf, `leafAt` seconds after genesis.
 * `subjects` replace those of the six events, and `namesFrom` is the first epoch of protocol version 3.
 */
export function epochLedger({
  falsify = (_rows: Row[]): unknown => undefined,
  more = {},
  leafAt = 12,
  subjects = [] as string[],
  firstType = 'build',
  namesFrom = Number.POSITIVE_INFINITY,
} = {}) {
  const ledger = new Ledger()
  const seconds: number[] = ledger.leaves.map(() => 0)
  const at = (second: number, leaf: Buffer): Place => {
    seconds.push(second, second)
    return ledger.add(leaf, { time: instant(SEALED + second) })
  }
  const about = (id: string, subject: string, type: string, source = '/ci/payments') => ({
    id,
    subject: subjects[Number(id) - 1] ?? subject,
    type,
    source,
  })
  const change = {
    adminQuorum: 1,
    cosigners: 2,
    ledger: ORIGIN,
    sequence: 1,
    put: submitterRecord('new', keyOf('new')),
  }
  const events = [
    about('3', 'web', 'deploy.done'),
    about('4', 'web', 'deploy.failed'),
    about('5', 'db', 'test'),
  ]
  const places = {
    build: at(2, entry(about('1', 'web', firstType))),
    other: at(4, entry(about('2', 'db', 'build', '/ci/shop'))),
    batch: at(6, envelope(TYPES.batch, events.map(event), ci)),
    change: at(8, envelope(TYPES.own('change'), change, keyOf('admin'))),
    deploy: at(10, entry(about('6', 'web', 'deploy.done'))),
  }
  seconds.push(12)

  const bounds = [0, places.other.index, places.change.index, ledger.leaves.length]
  const epochs: { record: Record<string, unknown>; rows: Row[] }[] = []
  for (const [number, first] of bounds.slice(0, -1).entries()) {
    const end = bounds[number + 1]!
    const postings = new Map<string, Buffer>()
    if (number >= namesFrom) postings.set(hex(HAS_NAMES), Buffer.alloc(10))
    for (let index = first; index < end; index++) {
      const keys = keysOf(ledger.leaves[index]!, number >= namesFrom).map(hex)
      const place = bytes(uint(4, index - first), uint(4, 1_000 * (seconds[index]! - seconds[first]!)))
      for (const key of new Set(keys))
        postings.set(
          key,
          bytes(postings.get(key) ?? '', place, uint(2, keys.filter((each) => each === key).length)),
        )
    }
    const rows = [...postings.keys()]
      .sort()
      .map((key) => ({ key: Buffer.from(key, 'hex'), postings: postings.get(key)! }))
    falsify(rows)
    const timeOf = (index: number) => instant(SEALED + seconds[index]!)
    const previous = number === 0 ? '0'.repeat(64) : hex(sha256(canonical(epochs.at(-1)!.record)))
    const times = {
      before: number === 0 ? null : timeOf(first - 1),
      opened: timeOf(first),
      after: timeOf(end),
    }
    const record = {
      ...times,
      earlierToday: number,
      end,
      first,
      number,
      previous,
      root: hex(mth(rowLeaves(rows))),
      rows: rows.length,
    }
    epochs.push({ record, rows })
  }
  const [, earlierLeaf, epochLeaf] = epochs.map(({ record }) => {
    const { number, after } = record
    const named = {
      type: 'dev.quantum-audit-trail.epoch.v1',
      source: '/epochs',
      id: `${number}`,
      subject: `epoch ${number}`,
    }
    const payload = event({ ...named, time: after, ledger: ORIGIN, data: record, ...more })
    return at(leafAt, envelope(TYPES.own('epoch'), payload, keyOf('node ada', 65), keyOf('node bob', 65)))
  })
  const tree = ledger.tree()

  /** The proof says which rows it opens; it gives those and their neighbours, unless `omit` takes some out. */
  function prove({
    questions,
    opens,
    prefix,
    also = [],
    shown = [],
    listed,
    period = [0, 12],
    first = 0,
    leaves = [epochLeaf!],
    omit,
    record,
  }: Proving): Proof {
    const given = epochs.slice(first).map(({ record, rows }) => {
      const prefixes = prefix ? [prefix] : opens
      const near = prefixes.flatMap((each) => {
        const start = rows.filter(({ key }) => key.compare(each) < 0).length
        const length = rows.filter(({ key }) => key.subarray(0, each.length).equals(each)).length
        return Array.from({ length: length + 2 }, (_, i) => start - 1 + i)
      })
      near.push(...also.map((each) => rows.findIndex(({ key }) => key.equals(each))))
      const positions = rows.map((_, i) => i).filter((i) => near.includes(i) && !omit?.(rows[i]!))
      const hashes = (start: number, end: number): Uint8Array[] => {
        if (!positions.some((i) => start <= i && i < end)) return [mth(rowLeaves(rows.slice(start, end)))]
        const middle = start + 2 ** Math.ceil(Math.log2(end - start) - 1)
        return end - start === 1 ? [] : [...hashes(start, middle), ...hashes(middle, end)]
      }
      const row = (i: number) => {
        const { key, postings } = rows[i]!
        const content = opens.some((each) => each.equals(key))
          ? { postings: base64(postings) }
          : { digest: base64(sha256(postings)) }
        return { at: i, key: base64(key), ...content }
      }
      return {
        record,
        rows: positions.map(row),
        hashes: rows.length > 0 ? base64(...hashes(0, rows.length)) : '',
      }
    })
    const [from, to] = period.map((second) => instant(SEALED + second))
    const files = { [COMPLETE]: canonical({ questions, from, to, epochs: given }) }
    const places = [...shown, ...leaves].map((place) => ({ ...place, record }))
    const signed = Math.max(SIGNED, SEALED + leafAt - 11)
    return {
      ...withFiles(tree.set(places, tree.lines(undefined, signed), signed), files),
      listed: (listed ?? shown).map(({ index }) => index),
    }
  }
  return { ...places, earlierLeaf: earlierLeaf!, epochLeaf: epochLeaf!, tree, prove }
}

export interface Proving {
  questions: object[]
  /** The keys of the rows whose postings the proof has. */
  opens: Buffer[]
  /** The prefix of the only lookup, if it is not those keys. */
  prefix?: Buffer
  /** The keys of further rows, which it gives without neighbours. */
  also?: Buffer[]
  shown?: Place[]
  /** The expected list, if it is not `shown`. */
  listed?: { index: number }[]
  /** In seconds after genesis. */
  period?: [number, number]
  /** The number of the first epoch. */
  first?: number
  leaves?: Place[]
  omit?: (row: Row) => boolean
  /** The index of a further leaf of the set. */
  record?: number
}
