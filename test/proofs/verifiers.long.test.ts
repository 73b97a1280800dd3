/** The TypeScript, Go and Python verifiers on the shared set of proofs. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { findProgram } from '../support/find-program.ts'
import type { ListedCase } from './case.ts'
import { type Answer, described, mistakes, parseAnswers, shown } from './judge.ts'
import { PYTHON_PACKAGE, python, runPython } from './python.ts'
import { writeSet } from './write.ts'

const ROOT = fileURLToPath(new URL('../../', import.meta.url))
const go = await findProgram('go')

async function run(program: string, args: string[], cwd = ROOT): Promise<string> {
  const env = {
    ...process.env,
    GOTOOLCHAIN: 'local',
    GOFLAGS: '-mod=readonly -buildvcs=false',
    GOWORK: 'off',
  }
  return (await promisify(execFile)(program, args, { cwd, env, maxBuffer: 2 ** 28 })).stdout
}

describe('the shared set of proofs', function () {
  this.timeout(300_000)
  let directory: string
  let cases: ListedCase[]
  let typescript: Answer[]

  before(async () => {
    directory = mkdtempSync(join(tmpdir(), 'qat-proofs-'))
    cases = writeSet(directory)
    typescript = parseAnswers(
      await run(process.execPath, ['node/bin/run.js', 'test/proofs/typescript-verifier.ts', directory]),
    )
  })
  after(() => rmSync(directory, { recursive: true, force: true }))

  function check(answers: Answer[]): void {
    assert.deepEqual(mistakes(cases, answers), [])
    const differences = answers.flatMap((answer, i) =>
      shown(answer) === shown(typescript[i]!)
        ? []
        : [`${answer.name}: ${described(answer)}, but TypeScript: ${described(typescript[i])}`],
    )
    assert.deepEqual(differences, [])
  }

  it('gets the expected verdicts from TypeScript', () => {
    check(typescript)
    const mutated = typescript.filter(({ name }) => name.startsWith('mutations/'))
    assert.deepEqual(
      new Set(mutated.map(({ verdict }) => verdict)),
      new Set(['valid', 'invalid', 'malformed', 'undecided']),
    )
  })

  it('gets the same from Go', async function () {
    if (!go) this.skip()
    check(
      parseAnswers(
        await run(go.path, ['run', './internal/conformance', directory], `${ROOT}integrations/go`),
      ),
    )
  })

  it('gets the same from Python', async function () {
    if (!python) this.skip()
    check(
      parseAnswers(await runPython([`${PYTHON_PACKAGE}tests/proofs/answer_cases.py`, directory], directory)),
    )
  })

  it("passes the Python package's fuzzer and its other tests of proofs", async function () {
    if (!python) this.skip()
    await runPython(['-m', 'unittest', 'discover', `${PYTHON_PACKAGE}tests/proofs`], directory, {
      QAT_PROOF_SET: directory,
    })
  })
})
