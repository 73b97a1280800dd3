/** Reads a proof, verifies it, and lists its events. It runs in a worker, and answers the page between two entries. */

import { fromBase64, utf8 } from '../../../src/bytes.ts'
import type { SignatureSuite } from '../../../src/crypto/suite.ts'
import { errorMessage } from '../../../src/errors.ts'
import { canonicalJson, type Json } from '../../../src/json.ts'
import { policyAt, type Trusted } from '../../../src/light/client.ts'
import { type ShownLeaf, verifyComplete } from '../../../src/light/complete.ts'
import { type CompleteFile, decodeCompleteFile } from '../../../src/light/complete-file.ts'
import { describeLateIndex } from '../../../src/light/complete-text.ts'
import type { ProofPageData } from '../../../src/light/proof-page.ts'
import { bundlesOf, decodeProofSet, type ProofSet } from '../../../src/light/proof-set.ts'
import { describeRecorded } from '../../../src/light/recorded-text.ts'
import { type Proven, verifyBundle } from '../../../src/light/verify.ts'
import { fingerprintOf } from '../../../src/notes/fingerprint.ts'
import { printPolicy } from '../../../src/notes/policy.ts'
import { cleanPolicyBytes } from '../../platform/policy-file.ts'
import { EventRows } from './event-rows.ts'
import { readGiven } from './given-files.ts'
import {
  type Answer,
  type Check,
  isVerified,
  type Listing,
  PAGE_ROWS,
  type PolicySource,
  type ProofSummary,
  type Request,
  type Selection,
  type View,
} from './messages.ts'

export interface SessionPorts {
  readonly suite: () => SignatureSuite
  readonly now: () => number
  /** Resolves once waiting requests have had their turn. */
  readonly pause: () => Promise<void>
  readonly show: (view: View) => void
}

interface OpenProof {
  readonly summary: ProofSummary
  readonly set: ProofSet
  readonly rows: EventRows
  readonly policy: Uint8Array | undefined
  readonly updates: Uint8Array | undefined
  readonly moreUpdates: readonly Uint8Array[] | undefined
  readonly complete: CompleteFile | undefined
}

/** One verification. It is abandoned when another one, or another proof, takes its place. */
interface Run {
  check: Check
  /** By the index of the entry. */
  readonly recorded: Map<number, string>
}

const FIRST_PAGE: Selection = { search: '', offset: 0, limit: PAGE_ROWS }
const PAUSE_EVERY_MS = 100

export class ProofSession {
  readonly #ports: SessionPorts
  #opened = 0
  #proof: OpenProof | undefined
  #run: Run | undefined
  #selection = FIRST_PAGE
  #problem: string | undefined
  /** Files are read asynchronously, and later requests must not overtake them. */
  #handled = Promise.resolve()

  constructor(ports: SessionPorts) {
    this.#ports = ports
  }

  /** Resolves when the request is handled. A verification that it starts goes on. */
  handle(request: Request): Promise<void> {
    this.#handled = this.#handled.then(async () => {
      if (request.kind !== 'list' && request.kind !== 'stored') this.#problem = undefined
      try {
        await this.#handle(request)
      } catch (error) {
        this.#problem = `This file is not usable. ${errorMessage(error)}`
      }
      this.#show()
    })
    return this.#handled
  }

  async #handle(request: Request): Promise<void> {
    const proof = this.#proof
    switch (request.kind) {
      case 'embedded':
        return this.#open(() => JSON.parse(request.text) as ProofPageData)
      case 'files':
        return this.#take(request.files)
      case 'policy':
        // The last verdict is not about this policy, even if the policy cannot be read.
        this.#run = undefined
        return this.#verify(cleanPolicyBytes(request.policy), 'reader')
      case 'confirm':
        if (proof?.summary.number !== request.proof || !proof.policy) return
        // The same bytes give the same result, so a check with the enclosed policy need not start again.
        if (this.#run?.check.by !== 'enclosed') return this.#verify(proof.policy, 'confirmed')
        this.#run.check = { ...this.#run.check, by: 'confirmed' }
        return
      case 'stored': {
        if (proof?.summary.number !== request.proof || (this.#run?.check.by ?? 'enclosed') !== 'enclosed')
          return
        const policy = storedPolicy(request.trusted, proof.set.size)
        return policy && this.#verify(policy, 'browser')
      }
      case 'list':
        this.#selection = request
    }
  }

  async #take(files: readonly File[]): Promise<void> {
    this.#ports.show({ isReading: true })
    const { proof, policy } = await readGiven(files).catch((error: unknown) => {
      // An earlier verdict must not stand beside a file that it is not about.
      this.#proof = this.#run = undefined
      throw error
    })
    if (proof) this.#open(() => proof)
    if (policy && !proof && !this.#proof) this.#problem = 'This file is a trust policy. First choose a proof.'
    else if (policy) this.#verify(policy, 'reader')
  }

  #open(read: () => ProofPageData): void {
    this.#proof = this.#run = undefined
    this.#selection = FIRST_PAGE
    try {
      this.#proof = openProof(read(), ++this.#opened)
    } catch (error) {
      this.#run = { check: malformed(error, 'enclosed'), recorded: new Map() }
    }
    if (this.#proof?.policy) this.#verify(this.#proof.policy, 'enclosed')
  }

  #verify(policy: Uint8Array, by: PolicySource): void {
    const proof = this.#proof
    if (!proof) return
    const run: Run = { check: { by, state: 'running', done: 0 }, recorded: new Map() }
    this.#run = run
    void this.#verifyAll(proof, policy, run)
      .catch((error: unknown) => {
        run.check = malformed(error, run.check.by)
      })
      .then(() => this.#run === run && this.#show())
  }

  async #verifyAll(
    { set, updates, moreUpdates, complete }: OpenProof,
    policy: Uint8Array,
    run: Run,
  ): Promise<void> {
    const { now, pause } = this.#ports
    const suite = this.#ports.suite()
    // The events are shown before anything is verified.
    await pause()
    let pausedAt = now()
    let last: Proven | undefined
    const shown: ShownLeaf[] = []
    for (const bundle of bundlesOf(set, policy, updates, moreUpdates)) {
      if (this.#run !== run) return
      const verdict = await verifyBundle(suite, bundle, { now: now() })
      const { by } = run.check
      if (!verdict.ok) {
        const { failedAt, reason, unfit, part } = verdict
        run.check = { by, state: unfit || part === 'policy' ? 'unfit' : 'failed', failedAt, reason }
        return
      }
      last = verdict.proves
      if (complete) shown.push({ proven: last, payload: set.leaves.get(last.index)!.envelope.payload })
      run.recorded.set(last.index, describeRecorded(last))
      run.check = { by, state: 'running', done: run.recorded.size }
      if (this.#run === run && Math.abs(now() - pausedAt) > PAUSE_EVERY_MS) {
        this.#show()
        await pause()
        pausedAt = now()
      }
    }
    const { cosigners, size } = last!
    const found = { cosigners: cosigners.map(({ name }) => name), size, fingerprint: fingerprintOf(policy) }
    const { by } = run.check
    try {
      run.check = {
        by,
        state: 'passed',
        ...found,
        atMs: now(),
        ...(complete && { answer: answerOf(complete, shown) }),
      }
    } catch (error) {
      run.check = { by, state: 'failed', failedAt: 'list', reason: errorMessage(error) }
    }
  }

  #show(): void {
    const [proof, check, problem] = [this.#proof, this.#run?.check, this.#problem]
    this.#ports.show({
      ...(problem !== undefined && { problem }),
      ...(check && { check }),
      ...(proof && { proof: proof.summary, listing: this.#listing(proof.rows) }),
    })
  }

  #listing(all: EventRows): Listing {
    const { search, offset, limit } = this.#selection
    const found = all.search(search)
    const recorded = isVerified(this.#run?.check) ? this.#run.recorded : undefined
    const rows = found.slice(offset, offset + limit).map((row) => ({
      ...row,
      ...all.factsOf(row, limit <= PAGE_ROWS),
      ...(recorded && { recorded: recorded.get(row.index)! }),
    }))
    return { search, offset, limit, total: found.length, rows }
  }
}

/** Throws FormatError. */
function openProof(
  { proofs, policy: text, updates, moreUpdates, anchors, complete: claimed }: ProofPageData,
  number: number,
): OpenProof {
  const set = decodeProofSet(canonicalJson(proofs as Json))
  const complete = claimed === undefined ? undefined : decodeCompleteFile(canonicalJson(claimed))
  const rows = new EventRows(set, complete?.questions)
  const policy = text === undefined ? undefined : utf8(text)
  const { entries, certificate } = set
  const [first, last] = [entries[0]!, entries.at(-1)!]
  const summary: ProofSummary = {
    number,
    origin: certificate.split('\n', 1)[0]!,
    entries: entries.length,
    events: rows.search('').length,
    ...(last > first && last - first === entries.length - 1 && { range: [first, last] }),
    ...(policy && { fingerprint: fingerprintOf(policy) }),
    ...(anchors !== undefined && { hasAnchors: true }),
    ...(complete && { inquiry: { questions: complete.questions, from: complete.from, to: complete.to } }),
  }
  const more = moreUpdates?.map((each) => fromBase64(each))
  return {
    summary,
    set,
    rows,
    policy,
    complete,
    moreUpdates: more,
    updates: updates === undefined ? undefined : fromBase64(updates),
  }
}

/** Throws if the list is false. */
function answerOf(file: CompleteFile, shown: readonly ShownLeaf[]): Answer {
  const proven = verifyComplete(file, shown)
  const { questions, list, notShown, events, otherEvents } = proven
  const byQuestion = questions.map((_, i) => list.filter((listed) => listed.questions.includes(i)).length)
  return {
    listed: list.length,
    byQuestion,
    notShown: notShown.length,
    events,
    otherEvents,
    late: describeLateIndex(proven),
  }
}

function malformed(error: unknown, by: PolicySource): Check {
  return { by, state: 'failed', failedAt: 'files', reason: errorMessage(error) }
}

/** Undefined if what the browser has stored is corrupt, or has no policy for a tree of this size. */
function storedPolicy(trusted: string, size: number): Uint8Array | undefined {
  try {
    return utf8(printPolicy(policyAt(JSON.parse(trusted) as Trusted, size)))
  } catch {
    return undefined
  }
}
