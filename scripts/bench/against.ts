/** Compares this code with an earlier version: runs the same bench with both in turns, because a machine's speed changes. */
import { execFile, spawnSync } from 'node:child_process'
import { join, resolve } from 'node:path'
import { promisify } from 'node:util'
import { OptionsError } from '../support/command-line.ts'
import { type Line, statusLine } from '../support/terminal.ts'
import { conclude } from './conclude.ts'
import { percentile, significant } from './figures.ts'
import { inFolder } from './folder.ts'
import type { Figures } from './result.ts'

const HERE = resolve(import.meta.dirname, '../..')
/** Runs of each version. */
const TURNS = 3
const OUTPUT_BYTES_MAX = 2 ** 26

const run = promisify(execFile)

export interface AgainstTask {
  /** A commit, branch or tag. */
  readonly ref: string
  /** Options of the bench that both versions know. */
  readonly args: readonly string[]
  readonly json: boolean
  readonly out: string | undefined
}

/** Prints each figure of both versions, and how it changed. */
export async function compareWith({ ref, args, json, out }: AgainstTask): Promise<void> {
  await inFolder('against', async (dir) => {
    const line = statusLine()
    const before = join(dir, 'before')
    await checkOut(ref, before, line)
    const found: { readonly before: Figures; readonly now: Figures }[] = []
    for (let turn = 1; turn <= TURNS; turn++) {
      line.update(`turn ${turn} of ${TURNS}: ${ref} …`)
      const theirs = await figuresOf(before, args)
      line.update(`turn ${turn} of ${TURNS}: this version …`)
      found.push({ before: theirs, now: await figuresOf(HERE, args) })
      line.done(`turn ${turn} of ${TURNS}`)
    }
    const changes = changesOf(found)
    await conclude({
      name: 'bench',
      variant: 'against',
      figures: Object.fromEntries(changes.map(({ name, ratio }) => [`${name}Ratio`, ratio])),
      tables: [
        {
          title: `This version beside ${ref}`,
          note: `Medians of ${TURNS} runs each. A ratio is now ÷ ${ref} for two runs, one after the other. If the lowest is below 1 and the highest above, the change may be noise.`,
          columns: ['figure', ref, 'now', 'median ratio', 'lowest', 'highest'],
          rows: changes.map((each) => [each.name, each.before, each.now, each.ratio, each.from, each.to]),
        },
      ],
      out,
      json,
    })
  })
}

/** Throws OptionsError if this repository has no such commit. */
export function commitOf(ref: string): string {
  const args = ['rev-parse', '--verify', '--quiet', '--end-of-options', `${ref}^{commit}`]
  const { status, stdout } = spawnSync('git', args, { cwd: HERE, encoding: 'utf8' })
  if (status === 0) return stdout.trim()
  throw new OptionsError('usage', `--against takes a commit, branch or tag of this repository, not "${ref}".`)
}

/** Makes a checkout of its own, with the packages of that version. */
async function checkOut(ref: string, dir: string, line: Line): Promise<void> {
  line.update(`checking out ${ref} …`)
  await run('git', ['clone', '--quiet', '--shared', '--no-checkout', HERE, dir])
  await run('git', ['checkout', '--quiet', '--detach', commitOf(ref)], { cwd: dir })
  line.update(`installing the packages of ${ref} …`)
  await run('npm', ['ci', '--no-audit', '--no-fund'], { cwd: dir, maxBuffer: OUTPUT_BYTES_MAX })
  line.done(`${ref} is installed`)
}

async function figuresOf(cwd: string, args: readonly string[]): Promise<Figures> {
  const script = ['node/bin/run.js', 'scripts/bench.ts', ...args, '--json']
  const { stdout } = await run('node', script, { cwd, maxBuffer: OUTPUT_BYTES_MAX })
  return JSON.parse(stdout) as Figures
}

export interface Change {
  readonly name: string
  /** Medians. */
  readonly before: number
  readonly now: number
  /** Now ÷ before: the median of the pairs, the smallest and the largest. */
  readonly ratio: number
  readonly from: number
  readonly to: number
}

/** The figures that both versions have, without those that never differ, such as the number of nodes. */
export function changesOf(pairs: readonly { readonly before: Figures; readonly now: Figures }[]): Change[] {
  return Object.keys(pairs[0]?.now ?? {}).flatMap((name) => {
    const found = pairs.map(({ before, now }) => ({ before: before[name], now: now[name] }))
    const numbers = found.flatMap(({ before, now }) =>
      typeof before === 'number' && typeof now === 'number' && before > 0 ? [{ before, now }] : [],
    )
    if (numbers.every(({ before, now }) => before === now)) return []
    const sorted = (values: readonly number[]) => values.toSorted((a, b) => a - b)
    const ratios = sorted(numbers.map(({ before, now }) => now / before))
    const median = (values: readonly number[]) => significant(percentile(sorted(values), 0.5))
    return {
      name,
      before: median(numbers.map(({ before }) => before)),
      now: median(numbers.map(({ now }) => now)),
      ratio: median(ratios),
      from: significant(ratios[0]!),
      to: significant(ratios.at(-1)!),
    }
  })
}
