/** Compares this code with an earlier version: runs the same bench with both in turns, because a machine's speed changes. */
import { execFile, spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { rm, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { promisify } from 'node:util'
import { OptionsError } from '../support/command-line.ts'
import { type Line, statusLine } from '../support/terminal.ts'
import { TARGETS } from './aims.ts'
import { conclude } from './conclude.ts'
import { median, significant } from './figures.ts'
import { cacheFolder } from './folder.ts'
import type { Figures } from './result.ts'

const HERE = resolve(import.meta.dirname, '../..')
/** One round of the length that versions without rounds have. More calls would give the compilers more time to warm up. */
const ONE_ROUND = ['--rounds=1', '--calls=0']
const OUTPUT_BYTES_MAX = 2 ** 26

const run = promisify(execFile)

export interface AgainstTask {
  /** A commit, branch or tag. */
  readonly ref: string
  /** Options of the bench that both versions know. */
  readonly args: readonly string[]
  /** Runs of each version. */
  readonly rounds: number
  readonly json: boolean
  readonly out: string | undefined
}

/** Prints each figure of both versions, and how it changed. */
export async function compareWith({ ref, args, rounds, json, out }: AgainstTask): Promise<void> {
  const line = statusLine()
  const before = await checkOut(ref, line)
  const hasRounds = (await runBench(before, ['--help'])).includes('--rounds')
  const found: { readonly before: Figures; readonly now: Figures }[] = []
  for (let number = 1; number <= rounds; number++) {
    line.update(`round ${number} of ${rounds}: ${ref} …`)
    const theirs = await figuresOf(before, hasRounds ? [...args, ...ONE_ROUND] : args)
    line.update(`round ${number} of ${rounds}: this version …`)
    found.push({ before: theirs, now: await figuresOf(HERE, [...args, ...ONE_ROUND]) })
    line.done(`round ${number} of ${rounds}`)
  }
  const changes = changesOf(found)
  await conclude({
    name: 'bench',
    variant: 'against',
    figures: Object.fromEntries(changes.map(({ name, ratio }) => [`${name}Ratio`, ratio])),
    tables: [
      {
        title: `This version beside ${ref}`,
        note: `Medians of ${rounds} runs each. A ratio is now ÷ ${ref} for two runs, one after the other. If the lowest is below 1 and the highest above, the change may be noise.`,
        columns: ['figure', ref, 'now', 'median ratio', 'lowest', 'highest', 'target'],
        rows: changes.map((each) => [
          each.name,
          each.before,
          each.now,
          each.ratio,
          each.from,
          each.to,
          TARGETS[`${each.name}Ratio`] ?? null,
        ]),
      },
    ],
    out,
    json,
  })
}

/** Throws OptionsError if this repository has no such commit. */
export function commitOf(ref: string): string {
  const args = ['rev-parse', '--verify', '--quiet', '--end-of-options', `${ref}^{commit}`]
  const { status, stdout } = spawnSync('git', args, { cwd: HERE, encoding: 'utf8' })
  if (status === 0) return stdout.trim()
  throw new OptionsError('usage', `--against takes a commit, branch or tag of this repository, not "${ref}".`)
}

/** Returns a cached checkout with the packages of that version. */
async function checkOut(ref: string, line: Line): Promise<string> {
  const commit = commitOf(ref)
  const dir = cacheFolder(commit)
  const installed = join(dir, '.installed')
  if (existsSync(installed)) return dir
  await rm(dir, { recursive: true, force: true })
  line.update(`checking out ${ref} …`)
  await run('git', ['clone', '--quiet', '--shared', '--no-checkout', HERE, dir])
  await run('git', ['checkout', '--quiet', '--detach', commit], { cwd: dir })
  line.update(`installing the packages of ${ref} …`)
  await run('npm', ['ci', '--no-audit', '--no-fund'], { cwd: dir, maxBuffer: OUTPUT_BYTES_MAX })
  await writeFile(installed, '')
  line.done(`${ref} is installed in ${dir}`)
  return dir
}

async function figuresOf(cwd: string, args: readonly string[]): Promise<Figures> {
  return JSON.parse(await runBench(cwd, [...args, '--json'])) as Figures
}

async function runBench(cwd: string, args: readonly string[]): Promise<string> {
  const script = ['node/bin/run.js', 'scripts/bench.ts', ...args]
  return (await run('node', script, { cwd, maxBuffer: OUTPUT_BYTES_MAX })).stdout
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
    const ratios = numbers.map(({ before, now }) => now / before)
    return {
      name,
      before: significant(median(numbers.map(({ before }) => before))),
      now: significant(median(numbers.map(({ now }) => now))),
      ratio: significant(median(ratios)),
      from: significant(Math.min(...ratios)),
      to: significant(Math.max(...ratios)),
    }
  })
}
