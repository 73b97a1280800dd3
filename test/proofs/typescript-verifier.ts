/**
 * Usage: node node/bin/run.js test/proofs/typescript-verifier.ts DIRECTORY. Answers each case by the code of
 * "qat verify".
 */
import { join } from 'node:path'
import { EXIT } from '../../node/cli/exit.ts'
import { failureOf } from '../../node/cli/failure.ts'
import { readKnowledge } from '../../node/cli/long-term-options.ts'
import { readKeys } from '../../node/cli/member/submitter-keys.ts'
import { readProof } from '../../node/client/proof-input.ts'
import { verifyHanded } from '../../node/client/verify-file.ts'
import type { ListedCase } from './case.ts'
import { casesIn } from './judge.ts'

const VERDICTS = { [EXIT.refused]: 'invalid', [EXIT.file]: 'malformed', [EXIT.untrusted]: 'undecided' }
const directory = process.argv[2]!

async function answer(listed: ListedCase) {
  const paths = [listed.proof, listed.policy, listed.checkpoint, listed.keys]
  const [proof, policy, checkpoint, keysPath] = paths.map((path) => path && join(directory, path))
  Date.now = () => listed.now
  try {
    const keys = keysPath === undefined ? undefined : await readKeys(keysPath)
    const trusting = { policy, checkpoint, keys, keysPath, knowledge: await readKnowledge({ checkpoint }) }
    const { leaves, complete } = await verifyHanded(proof!, await readProof(proof!), trusting)
    const entries = leaves.map(({ proven }) => ({
      index: proven.index,
      id: proven.leafHash,
      recordedBy: checkpoint ? undefined : proven.recordedBy,
      recordedAt: proven.recorded?.time,
      submitter: proven.submitter?.name,
    }))
    return { verdict: 'valid', entries, listed: complete?.list.map(({ index }) => index) }
  } catch (error) {
    const { exit, message, facts } = failureOf(error)
    return { verdict: VERDICTS[exit] ?? 'crashed', code: facts?.step, message }
  }
}

for (const listed of casesIn(directory))
  console.log(JSON.stringify({ name: listed.name, ...(await answer(listed)) }))
