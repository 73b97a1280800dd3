/**
 * Simulates whole clusters by seed: `npm run sim -- --help`. Prints progress on standard error and one line of JSON at
 * the end. For a violation it prints the end of its transcript as a sequence diagram, the commit, and the command that
 * replays it.
 */
import { execFileSync } from 'node:child_process'
import { defaultCosigners } from '../src/ledger/membership.ts'
import { orders, replayCommand, runFleet } from '../test/sim/fleet.ts'
import { missingKinds } from '../test/sim/kinds.ts'
import type { SimOptions } from '../test/sim/plan.ts'
import type { Outcome } from '../test/sim/simulation.ts'
import { FLAG, main, OptionsError, parseCommandLine, wholeNumber } from './support/command-line.ts'

const HELP = `Usage: npm run sim -- [options]

Simulates production code under seeded faults (test/README.md). Each seed runs a whole cluster. Every fourth also runs one
store with pruning, the scrubber and an archive, and every fifth a second cluster with signed groups.

  --seeds N            number of seeds (1000)
  --start S            the first seed (0)
  --threads N          seeds at a time (2)
  --until-violation    stop at the first broken promise
  --every-kind         fail if a kind of fault, lie or change never happens; needs 400 seeds or more
  --json               print only the JSON line at the end
  --only cluster|store run only that, in every seed
  --nodes N            4 to 7; this option and the next ones override the choice of the seed
  --liars N            0 to 3, and no more than the cluster tolerates: one of 4, two of 5 and 7, three of 6
  --admins N           admins who change the membership at the same time, 0 to 2
  --oldCopies 0|1      whether an old copy of one honest node's disk is restored
  --wrongClocks 0|1    whether monotonic clocks have fractions, and one wall clock jumps far ahead and back
  --lateBlocks 0|1     whether a liar freezes the time or lets it drift, or all machines are down for minutes
  --epochs 0|1         whether the ledger has protocol version 2 or later, and nodes close and prove epochs (0)
  --groups never|always|later   whether the ledger has protocol version 3; the seed then runs only one cluster
  --signatures real|stand-in
  --hybrid never|always|later   whether certificates need Ed25519 signatures, too

Exit code 1 if a promise was broken, or a kind is missing.
`

await main(HELP, readOptions, run)

function readOptions(args: readonly string[]) {
  const values = parseCommandLine(args, {
    seeds: { type: 'string', default: '1000' },
    start: { type: 'string', default: '0' },
    threads: { type: 'string', default: '2' },
    'until-violation': FLAG,
    'every-kind': FLAG,
    nodes: { type: 'string' },
    liars: { type: 'string' },
    admins: { type: 'string' },
    oldCopies: { type: 'string' },
    wrongClocks: { type: 'string' },
    lateBlocks: { type: 'string' },
    epochs: { type: 'string' },
    signatures: { type: 'string' },
    hybrid: { type: 'string' },
    groups: { type: 'string' },
    only: { type: 'string' },
  })
  const { signatures, hybrid, groups, only } = values
  if (only !== undefined && only !== 'cluster' && only !== 'store')
    throw new OptionsError('usage', `--only must be cluster or store, not "${only}".`)
  if (signatures !== undefined && signatures !== 'real' && signatures !== 'stand-in')
    throw new OptionsError('usage', `--signatures must be real or stand-in, not "${signatures}".`)
  if (hybrid !== undefined && hybrid !== 'never' && hybrid !== 'always' && hybrid !== 'later')
    throw new OptionsError('usage', `--hybrid must be never, always or later, not "${hybrid}".`)
  if (groups !== undefined && groups !== 'never' && groups !== 'always' && groups !== 'later')
    throw new OptionsError('usage', `--groups must be never, always or later, not "${groups}".`)
  const number = (
    name: 'nodes' | 'liars' | 'admins' | 'oldCopies' | 'wrongClocks' | 'lateBlocks' | 'epochs',
    min: number,
    max: number,
  ) => {
    const text = values[name]
    return text === undefined ? {} : { [name]: wholeNumber(`--${name}`, text, min, max) }
  }
  const fixed: SimOptions = {
    ...number('nodes', 4, 7),
    ...number('liars', 0, 3),
    ...number('admins', 0, 2),
    ...number('oldCopies', 0, 1),
    ...number('wrongClocks', 0, 1),
    ...number('lateBlocks', 0, 1),
    ...number('epochs', 0, 1),
    ...(signatures && { signatures }),
    ...(hybrid && { hybrid }),
    ...(groups && { groups }),
    ...(only && { only }),
  }
  const { nodes, liars = 0 } = fixed
  const most = nodes === undefined ? liars : 2 * defaultCosigners(nodes) - nodes - 1
  if (liars > most)
    throw new OptionsError(
      'usage',
      `A cluster of ${nodes} nodes tolerates ${most} liars at most, not ${liars}.`,
    )
  return {
    seeds: wholeNumber('--seeds', values.seeds, 1, 1e9),
    start: wholeNumber('--start', values.start, 0, 1e12),
    threads: wholeNumber('--threads', values.threads, 1, 256),
    untilViolation: values['until-violation'],
    everyKind: values['every-kind'],
    fixed,
    json: values.json,
    help: values.help,
  }
}

async function run(options: ReturnType<typeof readOptions>): Promise<void> {
  const { seeds, start, threads, untilViolation, everyKind, fixed, json } = options
  const began = performance.now()
  const faults: Record<string, number> = {}
  let done = 0
  let withLiars = 0
  let steps = 0
  let violations = 0
  let stoodStill = 0
  /** Maximum simulated time from the last fault to agreement, without and with liars. */
  const recoveryMsMax = { honest: 0, liars: 0 }
  const rate = () => Math.round((done * 10_000) / (performance.now() - began)) / 10

  const count = (outcome: Outcome) => {
    done++
    steps += outcome.steps
    if (outcome.liars > 0) withLiars++
    if (outcome.stoodStill) stoodStill++
    else {
      const kind = outcome.liars > 0 ? 'liars' : 'honest'
      recoveryMsMax[kind] = Math.max(recoveryMsMax[kind], outcome.recoveryMs)
    }
    for (const [name, times] of Object.entries(outcome.faults)) faults[name] = (faults[name] ?? 0) + times
  }
  await runFleet(orders(seeds, start, fixed), threads, (outcome, order) => {
    count(outcome)
    if (outcome.violation !== undefined) {
      violations++
      const { message, diagram } = outcome.violation
      process.stderr.write(`${diagram}\nseed ${outcome.seed}: ${message}\n`)
      process.stderr.write(`commit ${commit()}\nreplay: ${replayCommand(order)}\n`)
    }
    if (!json && done % 100 === 0) process.stderr.write(`${done} seeds, ${rate()} a second\n`)
    return outcome.violation === undefined || !untilViolation
  })
  if (!json) {
    const kinds = Object.entries(faults).map(([name, times]) => `  ${String(times).padStart(9)} ${name}\n`)
    process.stderr.write(`faults and their outcomes, by kind:\n${kinds.join('')}`)
  }
  const missing = everyKind ? missingKinds(faults) : []
  if (missing.length > 0) process.stderr.write(`these never happened: ${missing.join(', ')}\n`)
  const result = { seeds: done, withLiars, violations, stoodStill, recoveryMsMax, steps, faults }
  process.stdout.write(`${JSON.stringify({ ...result, seedsPerSecond: rate() })}\n`)
  process.exitCode = violations === 0 && missing.length === 0 ? 0 : 1
}

function commit(): string {
  try {
    return execFileSync('git', ['rev-parse', '--short', 'HEAD'], { encoding: 'utf8' }).trim()
  } catch {
    return 'unknown'
  }
}
