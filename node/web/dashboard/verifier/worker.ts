/**
 * Verifies what the pages show, in a thread of its own. It is a light client: it trusts the policy that the reader has
 * confirmed, and nothing that the node says.
 */
import { fromHex, fromUtf8, toHex, utf8 } from '../../../../src/bytes.ts'
import { errorMessage, isSendersFault } from '../../../../src/errors.ts'
import type { JsonObject } from '../../../../src/json.ts'
import { encodeEnvelope, envelopeFromJson } from '../../../../src/ledger/dsse.ts'
import { encodeEvidence } from '../../../../src/ledger/evidence.ts'
import { bundleFromTexts } from '../../../../src/light/bundle.ts'
import { stepLightClient, type Trusted, trustedAge } from '../../../../src/light/client.ts'
import { policySequence } from '../../../../src/light/next-policy.ts'
import {
  fetchPolicyHistory,
  fingerprintToConfirm,
  type NodeCall,
} from '../../../../src/light/policy-history.ts'
import { TileSource } from '../../../../src/light/tile-source.ts'
import { VerifiedLog } from '../../../../src/light/verified-log.ts'
import { type Proven, verifyBundle } from '../../../../src/light/verify.ts'
import { HASH_BYTES } from '../../../../src/limits.ts'
import { leafHash } from '../../../../src/merkle/hash.ts'
import { rootFromInclusion } from '../../../../src/merkle/verify.ts'
import { parseCheckpoint } from '../../../../src/notes/checkpoint.ts'
import { parseNote } from '../../../../src/notes/note.ts'
import { parsePolicy } from '../../../../src/notes/policy.ts'
import { parseTlogProof } from '../../../../src/notes/tlog-proof.ts'
import { checkProven, WrongAnswer } from '../../../api/answers.ts'
import type { EntryView } from '../../../api/results.ts'
import { pageSuite } from '../../page-suite.ts'
import { call } from '../ledger/rpc.ts'
import type { Answered, Asked, Followed, PathStep, Placed, Proved, Question } from './messages.ts'

const suite = pageSuite()
const source = new TileSource(async (path) => {
  const response = await fetch(`/${path}`)
  if (response.status === 404) return undefined
  if (!response.ok) throw new Error(`The node answered ${response.status}.`)
  return new Uint8Array(await response.arrayBuffer())
})

/** The tree that was verified last. */
let log: { readonly size: number; readonly tree: VerifiedLog } | undefined

async function follow(trusted: Trusted): Promise<Followed> {
  const step = await stepLightClient(suite, trusted, source, Date.now())
  const note = step.trusted.certificate
  // A node that is behind does not have the tiles of the trusted tree yet.
  if (note !== undefined && step.outcome !== 'behind') {
    const checkpoint = parseCheckpoint(parseNote(note).text)
    if (checkpoint.size !== log?.size) {
      log = { size: checkpoint.size, tree: await VerifiedLog.open(source, checkpoint) }
    }
  }
  return {
    outcome: step.outcome,
    trusted: step.trusted,
    size: log?.size ?? 0,
    asOf: trustedAge(step.trusted, Date.now()),
    evidence: step.evidence.map((piece) => fromUtf8(encodeEvidence(piece))),
  }
}

/** The bytes of the entry as it is shown. */
const leafOf = ({ entry }: EntryView) => encodeEnvelope(envelopeFromJson(entry as unknown as JsonObject))

async function place(view: EntryView): Promise<Placed> {
  const { id, index } = view
  const leaf = leafOf(view)
  if (toHex(leafHash(leaf)) !== id) return 'false'
  if (!log || index === undefined || index >= log.size) return 'later'
  return (await log.tree.hasLeaf(leaf, index)) ? 'verified' : 'false'
}

/** The proof must be about what is shown: the node may prove one entry, and show another. */
async function prove(view: EntryView, { policy }: Trusted): Promise<Proved> {
  const since = policySequence(parsePolicy(policy))
  try {
    const texts = await call('entry.prove', {
      id: view.id,
      ...(since !== undefined && { since }),
    })
    const bundle = { ...bundleFromTexts(texts), policy: utf8(policy) }
    const verdict = await verifyBundle(suite, bundle, { now: Date.now() })
    if (!verdict.ok) return { verdict, path: [] }
    checkProven(view, verdict.proves)
    return { verdict, path: pathOf(texts.proof, verdict.proves) }
  } catch (error) {
    if (!(error instanceof WrongAnswer)) throw error
    return { verdict: { ok: false, code: error.code, reason: error.message, failedAt: 'place' }, path: [] }
  }
}

/** The way from a proven entry to the root. */
function pathOf(proof: string, { index, size, leafHash: id }: Proven): PathStep[] {
  const { path } = parseTlogProof(proof)
  const steps: PathStep[] = []
  rootFromInclusion(
    { index, size, leafHash: fromHex(id, HASH_BYTES), path },
    ({ sibling, isSiblingLeft, parent }) =>
      steps.push({ sibling: toHex(sibling), isSiblingLeft, parent: toHex(parent) }),
  )
  return steps
}

async function fingerprint(policy: string): Promise<string> {
  return fingerprintToConfirm(suite, policy, await fetchPolicyHistory(call as NodeCall, policy))
}

function answer(question: Question) {
  switch (question.kind) {
    case 'fingerprint':
      return fingerprint(question.policy)
    case 'follow':
      return follow(question.trusted)
    case 'place':
      return Promise.all(question.entries.map(place))
    case 'prove':
      return prove(question.entry, question.trusted)
  }
}

self.onmessage = async ({ data: { number, question } }: MessageEvent<Asked>) => {
  let reply: Answered
  try {
    reply = { number, answer: await answer(question) }
  } catch (error) {
    reply = { number, problem: errorMessage(error), isFalse: isSendersFault(error) }
  }
  self.postMessage(reply)
}
