/** Runs suites: the checks first, then the others side by side, each as soon as its programs are installed. */
import { delimiter, join } from 'node:path'
import { failedWith, type Outcome, outcomeOf } from './outcome.ts'
import { type Ended, runCommand } from './processes.ts'
import { LANES, lanesOf, type Suite } from './suite.ts'
import { testFilesOf } from './test-files.ts'

const INSTALL_SECONDS = 30 * 60
/**
 * Compilers and package managers must not take the processor from running tests. Each command is a session of its own, and
 * Linux shares the processor between sessions by their autogroup, whatever `nice` says.
 */
const AT_LOW_PRIORITY = ['sh', '-c', 'echo 19 2>/dev/null >/proc/self/autogroup; exec nice -n 19 "$@"', 'sh']
const MOCHA = [process.execPath, 'node/bin/run.js', 'node_modules/mocha/bin/mocha.js', '--reporter', 'spec']
/** For long tests that set none. Two suites share the machine, so the 20 s of quick tests are too few. */
const TIMEOUT = ['--timeout', '60000']

export interface Run {
  /** The repository. */
  readonly root: string
  /** The directory for the output of each command. */
  readonly logs: string
  /** Ends the run. Its reason is the failure of every suite that has not finished. */
  readonly signal: AbortSignal
  onStart(suite: Suite): void
  onEnd(result: Result): void
  onInstalled(program: string, ended: Ended): void
}

export interface Result extends Outcome {
  readonly suite: Suite
  readonly seconds: number
}

export async function runSuites(suites: readonly Suite[], run: Run): Promise<Result[]> {
  const results: Result[] = []
  const installed = new Map<string, Ended>()
  const execute = async (suite: Suite): Promise<void> => {
    const began = performance.now()
    run.onStart(suite)
    const outcome = await runSuite(suite, installed, run)
    results.push({ ...outcome, suite, seconds: (performance.now() - began) / 1_000 })
    run.onEnd(results.at(-1)!)
  }

  await Promise.all(suites.filter(({ when }) => when === 'first').map(execute))
  if (results.some(({ failed }) => failed > 0)) return results

  const waiting = inOrder(suites.filter(({ when }) => when !== 'first'))
  const busy = new Set<Promise<void>>()
  const track = (work: Promise<unknown>): void => {
    const tracked: Promise<void> = work.then(() => void busy.delete(tracked))
    busy.add(tracked)
  }
  for (const program of new Set(waiting.flatMap(({ programs = [] }) => programs))) {
    track(install(program, run).then((ended) => installed.set(program, ended)))
  }

  let free = LANES
  while (waiting.length > 0 || busy.size > 0) {
    // While one of every run waits for its programs, a long suite must not take the lane that it will need.
    const due = waiting[0]?.when === 'always' ? waiting.filter(({ when }) => when === 'always') : waiting
    const next = due.find(({ programs = [] }) => programs.every((name) => installed.has(name)))
    if (next === undefined || lanesOf(next) > free) {
      await Promise.race(busy)
      continue
    }
    waiting.splice(waiting.indexOf(next), 1)
    free -= lanesOf(next)
    track(execute(next).then(() => (free += lanesOf(next))))
  }
  return results
}

/** Those of every run come first. Among the others the longest start first, so that both lanes end together. */
function inOrder(suites: readonly Suite[]): Suite[] {
  const rank = ({ when, alone }: Suite): number => (when === 'always' ? 0 : 2) + (alone ? 0 : 1)
  return suites.toSorted((a, b) => rank(a) - rank(b) || b.seconds - a.seconds)
}

async function install(program: string, run: Run): Promise<Ended> {
  const ended = await runCommand({
    argv: [...AT_LOW_PRIORITY, '.ci/install', program],
    cwd: run.root,
    env: process.env,
    log: join(run.logs, `install-${program}.log`),
    seconds: INSTALL_SECONDS,
    signal: run.signal,
  })
  run.onInstalled(program, ended)
  return ended
}

async function runSuite(suite: Suite, installed: ReadonlyMap<string, Ended>, run: Run): Promise<Outcome> {
  const path: string[] = []
  for (const program of suite.programs ?? []) {
    const { failure, output } = installed.get(program)!
    if (failure !== undefined) return failedWith(`${program} could not be installed: ${failure}`, output)
    path.push(output.trimEnd().split('\n').at(-1)!)
  }
  const ended = await runCommand({
    argv: suite.command ?? [...MOCHA, ...TIMEOUT, ...testFilesOf(suite, run.root)],
    cwd: run.root,
    env: { ...process.env, PATH: [...path, process.env.PATH].join(delimiter), NO_COLOR: '1', QAT_CI: '1' },
    log: join(run.logs, `${suite.name}.log`),
    // A busy machine takes several times the usual duration, and cold caches of compilers add minutes.
    seconds: 600 + 3 * suite.seconds,
    signal: run.signal,
  })
  return outcomeOf(suite, ended)
}
