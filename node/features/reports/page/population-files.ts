/** Writes each population and its sample as CSV, and says of each item what the evidence proves. */
import { toHex, utf8 } from '../../../../src/bytes.ts'
import { sha256 } from '../../../../src/crypto/hash.ts'
import { visible } from '../../../../src/visible.ts'
import { actorText } from '../../../history/actors.ts'
import type { RecordedEvent } from '../../../history/recorded-event.ts'
import { type CsvCell, csvText } from '../../../platform/csv-writer.ts'
import {
  eventOf,
  eventsOf,
  type Item,
  isCounted,
  type NamedItem,
  namedItems,
  numbering,
  timeCell,
} from '../populations/population.ts'
import type { AnsweredControl, AnsweredQuestion } from '../questions/answer-all.ts'

export interface CsvFile {
  /** Relative to the report. */
  readonly path: string
  readonly bytes: Uint8Array
  readonly sha256: string
}

/** A population or a sample. */
export interface Exported {
  /** Several only if one sheet cannot hold the rows. */
  readonly files: readonly CsvFile[]
  /** How many items the answer counts, and for how many of these the evidence shows all entries. */
  readonly items: number
  readonly shown: number
}

export interface PopulationFiles extends Exported {
  readonly sample?: Exported
}

/** The entries that the evidence shows and lists, by their indexes. */
interface Proved {
  readonly entries: ReadonlyMap<number, unknown>
  readonly listed: ReadonlySet<number>
}

export const POPULATIONS = 'populations'
/** Excel drops what follows row 1,048,576. */
const ROWS_MAX = 1_000_000
const NAME_LENGTH_MAX = 60

const OF_EVENTS: Readonly<Record<string, (event: RecordedEvent) => CsvCell>> = {
  recorded: ({ recordedMs }) => timeCell(recordedMs),
  subject: ({ subject }) => subject,
  actor: actorText,
  reporter: ({ reporter }) => reporter,
  type: ({ type }) => type,
  source: ({ source }) => source,
  event_id: ({ id }) => id,
  entry: ({ index }) => index,
}

/** By the answer. */
export function populationFiles(
  controls: readonly AnsweredControl[],
  proved: Proved | undefined,
  rowsMax = ROWS_MAX,
): Map<AnsweredQuestion, PopulationFiles> {
  const unique = numbering()
  const filesOf = ({ population, sample }: AnsweredQuestion, name: string): PopulationFiles => {
    const { columns } = population
    const all = exported(name, columns, namedItems(population), proved, rowsMax)
    if (!sample?.length) return all
    const drawn = sample.map((item) => ({ ...item, cells: { ...item.cells, sample_hash: item.hash } }))
    return { ...all, sample: exported(`${name}.sample`, [...columns, 'sample_hash'], drawn, proved, rowsMax) }
  }
  return new Map(
    controls.flatMap(({ number, answers }) =>
      answers.map(
        (answer, i) => [answer, filesOf(answer, unique(`${fileNameOf(number)}-q${i + 1}`))] as const,
      ),
    ),
  )
}

export function allFiles(populations: ReadonlyMap<unknown, PopulationFiles>): CsvFile[] {
  return [...populations.values()].flatMap(({ files, sample }) => [...files, ...(sample?.files ?? [])])
}

function fileNameOf(number: string): string {
  const words = number
    .split(':')[0]!
    .toLowerCase()
    .slice(0, NAME_LENGTH_MAX)
    .match(/[a-z0-9]+/g)
  return words?.join('-') ?? 'control'
}

function exported(
  name: string,
  columns: readonly string[],
  items: readonly NamedItem[],
  proved: Proved | undefined,
  rowsMax: number,
): Exported {
  const head = ['item', 'result', 'reason', ...Object.keys(OF_EVENTS), ...columns, 'proof']
  const rowOf = (item: NamedItem): CsvCell[] => {
    const event = eventOf(item)
    const cells = [
      ...[item.name, item.result, item.reason],
      ...Object.entries(OF_EVENTS).map(([column, read]) => item.cells?.[column] ?? (event && read(event))),
      ...columns.map((column) => item.cells?.[column]),
      proofOf(item, proved),
    ]
    // Each item stays on one line, so an event cannot add a row for the tools that repeat the sample.
    return cells.map((cell) => (typeof cell === 'string' ? visible(cell) : cell))
  }
  const parts = Math.max(1, Math.ceil(items.length / rowsMax))
  const files = Array.from({ length: parts }, (_, i): CsvFile => {
    const rows = items.slice(i * rowsMax, (i + 1) * rowsMax).map(rowOf)
    const bytes = utf8(csvText([head, ...rows], 'the entry has the whole text'))
    const path = `${POPULATIONS}/${name}${parts > 1 ? `.part${i + 1}` : ''}.csv`
    return { path, bytes, sha256: toHex(sha256(bytes)) }
  })
  const counted = items.filter(isCounted)
  return {
    files,
    items: counted.length,
    shown: counted.filter((item) => proofOf(item, proved) === 'shown').length,
  }
}

function proofOf(item: Item, proved: Proved | undefined): 'shown' | 'listed' | 'none' {
  const event = eventOf(item)
  if (!event || !proved) return 'none'
  if (eventsOf(item).every(({ index }) => proved.entries.has(index))) return 'shown'
  return proved.listed.has(event.index) ? 'listed' : 'none'
}
