/** Does the simulator bite? Makes mistakes on purpose in a copy of the sources: `npm run sim:mutants -- --help`. */
import { type ExecFileOptionsWithStringEncoding, execFile } from 'node:child_process'
import { cp, mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { MUTANTS, type Mutant } from '../test/sim/mutants.ts'
import { main, parseCommandLine, wholeNumber } from './support/command-line.ts'

const ROOT = fileURLToPath(new URL('..', import.meta.url))
const COPIED = [
  'src',
  'consensus',
  'node',
  'test',
  'scripts',
  'package.json',
  'tsconfig.json',
  '.mocharc.json',
]
const LINKED = ['node_modules', 'dist']
/** Only for a mutant that hangs: the number of seeds bounds the others, so a slow machine gives the same result. */
const TIMEOUT_MS = 600_000
/** The result of each suite on unchanged sources. */
const controls = new Map<string, Promise<Verdict>>()

const HELP = `Usage: npm run sim:mutants -- [options]

Makes each mistake of test/sim/mutants.ts in a copy of the sources, and simulates until a seed notices it; or runs the
suite of tests that is to notice it, where seeds seldom can.

  --seeds N      how many seeds each mistake gets at most (200)
  --start S      the first seed (0)
  --only TEXT    only mistakes whose description, file or flags have this text
  --jobs N       how many mistakes at a time (2)
  --json         on standard error only what survives

One JSON line at the end. Exit code 1 if a mistake goes unnoticed, cannot be made or does not load, or if its suite
fails without it.
`

await main(HELP, readOptions, makeAll)

type Options = ReturnType<typeof readOptions>

function readOptions(args: readonly string[]) {
  const values = parseCommandLine(args, {
    seeds: { type: 'string', default: '200' },
    start: { type: 'string', default: '0' },
    only: { type: 'string', default: '' },
    jobs: { type: 'string', default: '2' },
  })
  return {
    ...values,
    seeds: wholeNumber('--seeds', values.seeds, 1, 1e9),
    start: wholeNumber('--start', values.start, 0, 1e12),
    jobs: wholeNumber('--jobs', values.jobs, 1, 64),
  }
}

async function makeAll(options: Options): Promise<void> {
  const chosen = MUTANTS.filter(({ why, file, flags = [] }) =>
    `${why} ${file} ${flags.join(' ')}`.includes(options.only),
  )
  const waiting = [...chosen]
  let caught = 0
  const work = async () => {
    for (let mutant = waiting.shift(); mutant !== undefined; mutant = waiting.shift()) {
      const { caught: found, text } = await make(mutant, options)
      if (found) caught++
      if (options.json && found) continue
      const verdict = found ? 'caught  ' : 'SURVIVED'
      process.stderr.write(`${verdict} ${mutant.why} (${mutant.file})\n         ${text}\n`)
    }
  }
  await Promise.all(Array.from({ length: options.jobs }, work))
  process.stdout.write(
    `${JSON.stringify({ mutants: chosen.length, caught, survived: chosen.length - caught })}\n`,
  )
  process.exitCode = caught === chosen.length ? 0 : 1
}

async function make({ also = [], flags = [], suite, ...first }: Mutant, options: Options): Promise<Verdict> {
  const broken = suite === undefined ? undefined : await failureWithoutMistake(suite)
  if (broken !== undefined) return { caught: false, text: `${suite} fails without the mistake: ${broken}` }
  return withCopy(async (copy) => {
    const edits = [first, ...also]
    for (const { file, find, replace } of edits) {
      const path = join(copy, file)
      const before = await readFile(path, 'utf8')
      const parts = before.split(find)
      if (parts.length !== 2)
        return { caught: false, text: `its place in ${file} was found ${parts.length - 1} times` }
      await writeFile(path, parts.join(replace))
    }
    const files = edits.map(({ file }) => join(copy, file))
    const problem = await loadProblem(copy, files)
    if (problem !== undefined) return { caught: false, text: `it does not load: ${problem}` }
    return suite === undefined ? simulated(copy, flags, options) : tested(copy, suite)
  })
}

/** A suite that fails in any case would seem to catch every mistake. Each is tried once. */
async function failureWithoutMistake(suite: string): Promise<string | undefined> {
  const control = controls.get(suite) ?? withCopy((copy) => tested(copy, suite))
  controls.set(suite, control)
  const { caught, text } = await control
  return caught ? text : undefined
}

async function withCopy(use: (copy: string) => Promise<Verdict>): Promise<Verdict> {
  const copy = await mkdtemp(join(tmpdir(), 'qat-mutant-'))
  try {
    for (const name of COPIED) await cp(join(ROOT, name), join(copy, name), { recursive: true })
    for (const name of LINKED) await symlink(join(ROOT, name), join(copy, name))
    return await use(copy)
  } finally {
    await rm(copy, { recursive: true, force: true })
  }
}

interface Verdict {
  readonly caught: boolean
  readonly text: string
}

/** Why the changed files cannot be imported. A test that fails for that reason has not noticed the mistake. */
function loadProblem(copy: string, files: readonly string[]): Promise<string | undefined> {
  const imports = files.map((file) => `import ${JSON.stringify(pathToFileURL(file).href)}`).join('\n')
  return new Promise((resolve) => {
    execFile(process.execPath, ['--input-type=module', '--eval', imports], inCopy(copy), (error, _, err) =>
      resolve(error === null ? undefined : (/^\w*Error\b.*$/m.exec(err)?.[0] ?? error.message)),
    )
  })
}

function inCopy(copy: string): ExecFileOptionsWithStringEncoding {
  // What is compiled of a copy goes with it.
  const env = { ...process.env, NODE_COMPILE_CACHE: join(copy, '.cache') }
  return { cwd: copy, env, encoding: 'utf8', timeout: TIMEOUT_MS, maxBuffer: 1 << 26 }
}

/** What one command in the copy came to: `judge` is given its output if it failed by itself. */
function ran(
  copy: string,
  args: readonly string[],
  judge: (out: string, err: string) => string | undefined,
): Promise<Verdict> {
  return new Promise((resolve) => {
    execFile(process.execPath, args, inCopy(copy), (error, out, err) => {
      const found = error === null ? undefined : judge(out, err)
      const undeclared = /ReferenceError: .*/.exec(out + err)?.[0]
      if (undeclared !== undefined) resolve({ caught: false, text: `it is out of date: ${undeclared}` })
      else if (found !== undefined) resolve({ caught: true, text: found })
      else if (error?.killed === true)
        resolve({ caught: false, text: `not caught in ${TIMEOUT_MS / 1000} s` })
      else if (error !== null) resolve({ caught: false, text: `it could not be tried: ${err.slice(-500)}` })
      else resolve({ caught: false, text: `not caught: ${out.trim().slice(-500)}` })
    })
  })
}

function tested(copy: string, suite: string): Promise<Verdict> {
  const mocha = join(copy, 'node_modules', 'mocha', 'bin', 'mocha.js')
  return ran(copy, [mocha, '--bail', '--reporter', 'dot', suite], (out) =>
    /^ {2}1\) [^\n]+\n +[^\n]+/m.exec(out)?.[0].replace(/\s+/g, ' '),
  )
}

function simulated(copy: string, flags: readonly string[], { seeds, start }: Options): Promise<Verdict> {
  const script = join(copy, 'scripts', 'sim.ts')
  const args = [
    script,
    '--seeds',
    `${seeds}`,
    '--start',
    `${start}`,
    '--until-violation',
    '--json',
    '--threads',
    '1',
    // Unless a mutant's flags ask for them: they would only change which seed notices it.
    ...['--wrongClocks', '0', '--lateBlocks', '0', '--only', 'cluster'],
  ]
  return ran(copy, [...args, ...flags], (_, err) => /^seed \d+: .*$/m.exec(err)?.[0])
}
