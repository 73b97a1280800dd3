/**
 * Usage: node node/bin/run.js test/proofs/typescript-verifier.ts DIRECTORY. Answers each case by the code of
 * "qat verify".
 */
import { join } from 'node:path'
import { EXIT } from '../../node/cli/exit.ts'
import { failureOf } from '../../node/cli/failure.ts'
import { readKnowledge } from '../../node/cli/long-term-options.ts'
import { readKeys } from '../../node/cli/member/submitter-keys.ts'
import { verifyHanded } from '../../node/cli/verify-file.ts'
import { askedOf, checkAnswerable, checkAnswered } from '../../node/client/complete-asked.ts'
import { readProof } from '../../node/client/proof-input.ts'
import { warningsIn } from '../../node/client/verify-proof.ts'
import { proofAsOf } from '../../src/light/verify.ts'
import type { Asked, ListedCase } from './case.ts'
import { casesIn } from './judge.ts'

const VERDICTS = { [EXIT.refused]: 'invalid', [EXIT.file]: 'malformed', [EXIT.untrusted]: 'undecided' }
const directory = process.argv[2]!

const questionOf = ({ question, from, to }: Asked) =>
  askedOf({ ...question, from: new Date(from), to: to === undefined ? undefined : new Date(to - 1) })

async function answer(listed: ListedCase) {
  const paths = [listed.proof, listed.policy, listed.checkpoint, listed.keys]
  const [proof, policy, checkpoint, keysPath] = paths.map((path) => path && join(directory, path))
  Date.now = () => listed.now
  try {
    const keys = keysPath === undefined ? undefined : await readKeys(keysPath)
    const trusting = { policy, checkpoint, keys, keysPath, knowledge: await readKnowledge({ checkpoint }) }
    const asked = listed.asked && questionOf(listed.asked)
    const handed = await readProof(proof!)
    const { leaves, complete } = await verifyHanded(proof!, handed, trusting)
    if (asked) checkAnswered(asked, complete)
    const warnings = warningsIn(handed.files, { leaves, complete }, asked)
    if (asked) checkAnswerable(warnings)
    const asOf = proofAsOf(leaves.at(-1)!.proven, listed.now)
    const entries = leaves.map(({ proven }) => ({
      index: proven.index,
      id: proven.leafHash,
      recordedBy: checkpoint ? undefined : proven.recordedBy,
      recordedAt: proven.recorded?.time,
      submitter: proven.submitter?.name,
    }))
    return {
      verdict: 'valid',
      entries,
      listed: complete?.list.map(({ index }) => index),
      asOf: asOf ? Date.parse(asOf.time) / 1_000 : undefined,
      warnings: warnings.map(({ code }) => code),
    }
  } catch (error) {
    const { exit, message, facts } = failureOf(error)
    // Some questions are refused before the proof is read.
    if (listed.asked && exit === EXIT.usage) return { verdict: 'undecided', message }
    return { verdict: VERDICTS[exit] ?? 'crashed', code: facts?.step, message }
  }
}

for (const listed of casesIn(directory))
  console.log(JSON.stringify({ name: listed.name, ...(await answer(listed)) }))
