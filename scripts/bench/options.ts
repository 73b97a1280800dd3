/** The command line of `npm run bench`, and the plan with the duration of each part. */
import { VALIDATORS_MAX } from '../../src/limits.ts'
import { FLAG, OptionsError, parseCommandLine, wholeNumber } from '../support/command-line.ts'
import { P99_CALLS_MIN } from './figures.ts'
import type { LinksPlan } from './links.ts'
import { BATCH32, NODES, SINGLE, type Workload } from './workload.ts'

export const PARTS = {
  limits: 'raw verification by OpenSSL and by WebAssembly, fsync',
  links: 'a link between two nodes, compared with plain Noise',
  etcd: 'three nodes of etcd on the same disk, if it is installed',
  hypercore: 'a writer and a replica, if it is installed',
  cometbft: 'four validators of CometBFT, at its defaults and tuned, if Go is installed',
  tessera: 'a log of Tessera on the same disk, likewise',
  idle: 'the CPU and memory of nodes that nobody uses',
  one: 'one client: submit → ordered, submit → final',
  closed: 'the highest throughput, by workload',
  grouped: 'events that clients sign in groups: throughput, CPU time and disk space',
  varied: 'the same for single events of token holders, with many sources and types',
  gateway: 'the part varied, and token events of one source and type',
  steps: 'what qat log adds to a step of a pipeline',
  open: 'the latency that users see, at fixed lower rates',
  overload: 'three times the highest throughput',
  proofs: 'proofs made and verified, and made under load',
  verifiers: 'proofs verified in Chromium, and qat audit',
  pages: 'the dashboard in Chromium, and 500 open pages',
} as const

export type Part = keyof typeof PARTS

export const HELP = `npm run bench -- [--quick] [--only PART,…] [--json] [--out DIR] [--clients N] [--nodes N] [--qkd] [--port P]
                  [--rounds N] [--calls N] [--seconds S] [--against REF]

Measures four nodes on this machine and, in the same run, its physical limit and other software. The systems take
turns in several rounds, and a figure is the median of the rounds.

  --quick       short loads and fewer workloads
  --only a,b    some parts only
  --json        one line of JSON at the end, on standard output; other output goes to standard error
  --out DIR     keep the result in DIR: bench.json, and README.md over all results there
  --rounds N    number of rounds (3)
  --calls N     least calls of one client over all rounds, and least proofs; a p99 needs the default (${P99_CALLS_MIN})
  --seconds S   measured time of each load in the parts closed, grouped, varied and gateway
  --clients N   clients of a closed loop, for each node (256)
  --qkd         with a simulated KME in each node, and links that require its keys
  --nodes N     number of nodes (4)
  --port P      ports from P upwards, and from P + 1000 (18480)
  --against REF compare with an earlier version, such as a tag or a commit: installs it in ~/.cache/qat-bench, runs both
                in each round, and prints the ratio of each figure

Parts:
${Object.entries(PARTS)
  .map(([name, what]) => `  ${name.padEnd(12)}${what}`)
  .join('\n')}
`

/** Durations are in seconds, unless stated otherwise. */
export interface Plan {
  readonly verify: number
  readonly fsync: number
  readonly links: LinksPlan
  /** For each number of clients. */
  readonly etcd: number
  readonly hypercore: number
  /** For each setup and number of clients. CometBFT needs time for several blocks. */
  readonly cometbft: number
  readonly tessera: number
  readonly idle: number
  /** The least submissions of the single client in a round, for each stage. */
  readonly oneCalls: number
  readonly ramp: number
  /** Duration of the workloads SINGLE and GROUPED, and of each other one. */
  readonly single: number
  readonly others: number
  readonly workloads: readonly Workload[]
  /** For each load of token holders. */
  readonly gateway: number
  /** Calls of `qat log`. */
  readonly steps: number
  /** Rates of the open loops, as parts of the closed loop's throughput. */
  readonly openShares: readonly number[]
  readonly open: number
  readonly overload: number
  /** The least duration of each load during which proofs are made. */
  readonly proofs: number
  /** For each run, without and with open pages. */
  readonly pages: number
}

const QUICK: Plan = {
  verify: 3,
  fsync: 1,
  links: { mib: 128, rounds: 3, dials: 10 },
  etcd: 1.5,
  hypercore: 3,
  cometbft: 8,
  tessera: 1.5,
  idle: 5,
  oneCalls: 80,
  ramp: 2,
  single: 8,
  others: 5,
  workloads: [SINGLE, BATCH32],
  gateway: 5,
  steps: 20,
  openShares: [0.5],
  open: 4,
  overload: 3,
  proofs: 3,
  pages: 6,
}

const FULL: Plan = {
  verify: 10,
  fsync: 5,
  links: { mib: 512, rounds: 5, dials: 40 },
  etcd: 15,
  hypercore: 20,
  cometbft: 30,
  tessera: 10,
  idle: 30,
  oneCalls: 500,
  ramp: 5,
  single: 60,
  others: 20,
  workloads: [1, 8, 32, 64].flatMap((events) =>
    [256, 1_024, 4_096].map((dataBytes) => ({ events, dataBytes })),
  ),
  gateway: 20,
  steps: 100,
  openShares: [0.25, 0.5, 0.75],
  open: 20,
  overload: 15,
  proofs: 10,
  pages: 20,
}

export interface Options {
  readonly plan: Plan
  readonly parts: ReadonlySet<Part>
  readonly rounds: number
  /** The least number of calls behind a latency, over all rounds. */
  readonly calls: number
  readonly json: boolean
  readonly out: string | undefined
  readonly clients: number
  readonly nodes: number
  readonly port: number
  readonly qkd: boolean
  /** The version to compare with, and the other options. */
  readonly against: { readonly ref: string; readonly args: readonly string[] } | undefined
  readonly help: boolean
}

/** Reads the command line. Throws OptionsError, which says what is wrong. */
export function readOptions(args: readonly string[]): Options {
  const values = parseCommandLine(args, {
    quick: FLAG,
    qkd: FLAG,
    only: { type: 'string' },
    out: { type: 'string' },
    clients: { type: 'string', default: '256' },
    nodes: { type: 'string', default: `${NODES}` },
    port: { type: 'string', default: '18480' },
    against: { type: 'string' },
    rounds: { type: 'string', default: '3' },
    calls: { type: 'string', default: `${P99_CALLS_MIN}` },
    seconds: { type: 'string' },
  })
  const plan = values.quick ? QUICK : FULL
  const seconds = values.seconds === undefined ? undefined : wholeNumber('--seconds', values.seconds, 1, 120)
  return {
    plan: seconds ? { ...plan, single: seconds, others: seconds, gateway: seconds } : plan,
    rounds: wholeNumber('--rounds', values.rounds, 1, 100),
    calls: wholeNumber('--calls', values.calls, 0, 10_000),
    parts: new Set(values.only === undefined ? partNames() : values.only.split(',').map(partOf)),
    json: values.json,
    out: values.out,
    clients: wholeNumber('--clients', values.clients, 1, 1_000),
    nodes: wholeNumber('--nodes', values.nodes, 1, VALIDATORS_MAX),
    port: wholeNumber('--port', values.port, 1_024, 64_000),
    qkd: values.qkd,
    against: values.against === undefined ? undefined : { ref: values.against, args: sharedArgs(values) },
    help: values.help,
  }
}

/** The options that decide what is measured. */
function sharedArgs(values: Readonly<Record<string, unknown>>): string[] {
  return ['quick', 'qkd', 'only', 'seconds', 'clients', 'nodes', 'port'].flatMap((name) => {
    const value = values[name]
    if (value === undefined || value === false) return []
    return value === true ? `--${name}` : `--${name}=${value}`
  })
}

function partNames(): Part[] {
  return Object.keys(PARTS) as Part[]
}

function partOf(name: string): Part {
  const found = partNames().find((part) => part === name)
  if (found !== undefined) return found
  throw new OptionsError('usage', `--only knows ${partNames().join(', ')}, not "${name}".`)
}
