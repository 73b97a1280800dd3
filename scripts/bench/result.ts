/** Writes results: JSON for programs, and one Markdown page for all results in a folder. */
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Machine } from './machine.ts'

/** Null if the value was not measured, because software is not installed or the part was not requested. */
export type Figure = number | string | null
export type Figures = Readonly<Record<string, Figure>>

export interface Table {
  readonly title: string
  /** A sentence below the table. */
  readonly note?: string
  readonly columns: readonly string[]
  readonly rows: readonly (readonly Figure[])[]
}

export interface Result {
  /** File name without extension, such as `bench`. */
  readonly name: string
  /** The command line. */
  readonly command: string
  /** RFC 3339. */
  readonly date: string
  readonly machine: Machine
  readonly versions: Readonly<Record<string, string>>
  readonly figures: Figures
  readonly tables: readonly Table[]
}

/** Writes `name`.json into the folder, and rewrites README.md for all results there. */
export async function writeResult(dir: string, result: Result): Promise<void> {
  await mkdir(dir, { recursive: true })
  await writeFile(join(dir, `${result.name}.json`), `${JSON.stringify(result, undefined, 2)}\n`)
  const names = (await readdir(dir)).filter((file) => file.endsWith('.json')).map((file) => file.slice(0, -5))
  const results = await Promise.all(
    names
      .toSorted()
      .map(async (name) => JSON.parse(await readFile(join(dir, `${name}.json`), 'utf8')) as Result),
  )
  await writeFile(join(dir, 'README.md'), page(results))
}

/** Makes the page. For each result it has first the figures, then the tables. */
export function page(results: readonly Result[]): string {
  const head = '# Benchmark results\n\nscripts/README.md explains each figure. `-` means not measured.\n'
  return [head, ...results.map(section)].join('\n')
}

function section({ command, date, machine, versions, figures, tables }: Result): string {
  const { cpu, cores, memoryGiB, system, fileSystem } = machine
  const used = Object.entries(versions).map(([name, version]) => `${name} ${version}`)
  const facts = [
    `${date}, ${cpu}, ${cores} cores, ${memoryGiB} GiB of memory, ${system}, ${fileSystem};`,
    `${used.join(', ')}.`,
  ]
  const all = { title: 'Figures', columns: ['figure', 'value'], rows: Object.entries(figures) }
  return [`## \`${command}\``, facts.join(' '), ...[all, ...tables].map(markdownTable)]
    .join('\n\n')
    .concat('\n')
}

/** Aligns the columns, so that the table is readable as plain text. */
export function markdownTable({ title, note, columns, rows }: Table): string {
  const lines = [columns, ...rows.map((row) => row.map(printed))]
  const widths = columns.map((_, i) => Math.max(3, ...lines.map((line) => line[i]?.length ?? 0)))
  const line = (cells: readonly string[]) =>
    `| ${cells.map((cell, i) => cell.padEnd(widths[i]!)).join(' | ')} |`
  const rule = line(widths.map((width) => '-'.repeat(width)))
  const [header, ...body] = lines.map(line)
  const table = [header, rule, ...body].join('\n')
  return [`### ${title}`, table, ...(note === undefined ? [] : [note])].join('\n\n')
}

/** Formats a figure, with separators for thousands. */
export function printed(value: Figure): string {
  if (value === null || Number.isNaN(value)) return '-'
  if (typeof value === 'string') return value
  return value.toLocaleString('en', { maximumFractionDigits: 3 })
}

/** The results of one part of a bench. */
export interface Findings {
  readonly figures: Figures
  readonly tables?: readonly Table[]
  readonly versions?: Readonly<Record<string, string>>
  /** The duration of each call, by the prefix of a p99 that is taken over all rounds. */
  readonly latenciesMs?: Readonly<Record<string, readonly number[]>>
}

export function merged(found: readonly Findings[]): Required<Findings> {
  return {
    figures: Object.assign({}, ...found.map(({ figures }) => figures)),
    tables: found.flatMap(({ tables = [] }) => tables),
    versions: Object.assign({}, ...found.map(({ versions }) => versions)),
    latenciesMs: Object.assign({}, ...found.map(({ latenciesMs }) => latenciesMs)),
  }
}
