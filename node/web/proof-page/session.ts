/** Reads a proof, verifies it, and lists its events. It runs in a worker, and answers the page between two entries. */

import { utf8 } from '../../../src/bytes.ts'
import type { SignatureSuite } from '../../../src/crypto/suite.ts'
import { errorCode, errorMessage } from '../../../src/errors.ts'
import { parseJson } from '../../../src/json.ts'
import { policyAt, type Trusted } from '../../../src/light/client.ts'
import { type ProvenComplete, verifyComplete } from '../../../src/light/complete.ts'
import type { Disclosures } from '../../../src/light/disclosures.ts'
import { HANDED_BYTES_MAX, type ProofFiles, unpackPageData } from '../../../src/light/handed-proof.ts'
import { describeRecorded } from '../../../src/light/recorded-text.ts'
import { type Proven, proofAsOf, verifyBundle } from '../../../src/light/verify.ts'
import { warningsOf } from '../../../src/light/warnings.ts'
import { fileHashOf } from '../../../src/notes/fingerprint.ts'
import { printPolicy } from '../../../src/notes/policy.ts'
import { cleanPolicyBytes } from '../../platform/policy-file.ts'
import { EventRows } from './event-rows.ts'
import { readDisclosureFile, readGiven } from './given-files.ts'
import {
  type Answer,
  type Check,
  isVerified,
  type Listing,
  PAGE_ROWS,
  type PolicySource,
  type Request,
  type Selection,
  type View,
} from './messages.ts'
import { type OpenProof, openProof } from './open-proof.ts'

export interface SessionPorts {
  readonly suite: () => SignatureSuite
  readonly now: () => number
  /** Resolves once waiting requests have had their turn. */
  readonly pause: () => Promise<void>
  readonly show: (view: View) => void
}

/** One verification. It is abandoned when another one, or another proof, takes its place. */
interface Run {
  check: Check
  /** By the index of the entry. */
  readonly proven: Map<number, Proven>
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
        return this.#open(() => unpackPageData(request.text))
      case 'files':
        return this.#take(request.files)
      case 'policy':
        // The last verdict is not about this policy, even if the policy cannot be read.
        this.#run = undefined
        return this.#verify(cleanPolicyBytes(request.policy), 'reader')
      case 'disclosure':
        return this.#disclose(await readDisclosureFile(request.file))
      case 'confirm':
        if (proof?.summary.number !== request.proof || !proof.handed.policy) return
        // The same bytes give the same result, so a check with the enclosed policy need not start again.
        if (this.#run?.check.by !== 'enclosed') return this.#verify(proof.handed.policy, 'confirmed')
        this.#run.check = { ...this.#run.check, by: 'confirmed' }
        return
      case 'stored': {
        if (proof?.summary.number !== request.proof || (this.#run?.check.by ?? 'enclosed') !== 'enclosed')
          return
        const policy = storedPolicy(request.trusted, proof.size)
        return policy && this.#verify(policy, 'browser')
      }
      case 'list':
        this.#selection = request
    }
  }

  async #take(files: readonly File[]): Promise<void> {
    this.#ports.show({ isReading: true })
    const { proof, policy, disclosure } = await readGiven(files).catch((error: unknown) => {
      // An earlier verdict must not stand beside a file that it is not about.
      this.#proof = this.#run = undefined
      throw error
    })
    if (proof) await this.#open(() => proof)
    if (policy && !proof && !this.#proof) this.#problem = 'This file is a trust policy. First choose a proof.'
    else if (policy) this.#verify(policy, 'reader')
    if (disclosure) this.#disclose(disclosure)
  }

  #disclose(disclosure: Disclosures): void {
    const proof = this.#proof
    if (proof)
      this.#proof = {
        ...proof,
        rows: new EventRows(proof.entries, proof.summary.inquiry?.questions, disclosure),
      }
    else this.#problem = 'This file is a disclosure. First choose its proof.'
  }

  async #open(read: () => ProofFiles): Promise<void> {
    this.#proof = this.#run = undefined
    this.#selection = FIRST_PAGE
    try {
      this.#proof = await openProof(read(), ++this.#opened, this.#ports.suite())
    } catch (error) {
      this.#run = { check: malformed(error, 'enclosed'), proven: new Map() }
    }
    const policy = this.#proof?.handed.policy
    if (policy) this.#verify(policy, 'enclosed')
  }

  #verify(policy: Uint8Array, by: PolicySource): void {
    const proof = this.#proof
    if (!proof) return
    const run: Run = { check: { by, state: 'running', done: 0 }, proven: new Map() }
    this.#run = run
    void this.#verifyAll(proof, policy, run)
      .catch((error: unknown) => {
        run.check = malformed(error, run.check.by)
      })
      .then(() => this.#run === run && this.#show())
  }

  async #verifyAll({ handed, entries, unreadable }: OpenProof, policy: Uint8Array, run: Run): Promise<void> {
    const { now, pause } = this.#ports
    const suite = this.#ports.suite()
    // The events are shown before anything is verified.
    await pause()
    let pausedAt = now()
    for (const bundle of handed.bundles(policy)) {
      if (this.#run !== run) return
      const verdict = await verifyBundle(suite, bundle, { now: now() })
      const { by } = run.check
      if (!verdict.ok) {
        const { failedAt, code, reason, unfit, part } = verdict
        const state = unfit || part === 'policy' ? 'unfit' : 'failed'
        run.check = { by, state, failedAt: part ? 'files' : failedAt, code, reason }
        return
      }
      run.proven.set(verdict.proves.index, verdict.proves)
      run.check = { by, state: 'running', done: run.proven.size }
      if (this.#run === run && Math.abs(now() - pausedAt) > PAUSE_EVERY_MS) {
        this.#show()
        await pause()
        pausedAt = now()
      }
    }
    if (unreadable !== undefined) throw unreadable
    const { by } = run.check
    const proven = [...run.proven.values()]
    let complete: ProvenComplete | undefined
    try {
      const shown = entries.map(({ index, envelope }) => ({
        proven: run.proven.get(index)!,
        payload: envelope.payload,
      }))
      complete = handed.complete && verifyComplete(handed.complete, shown)
    } catch (error) {
      run.check = {
        by,
        state: 'failed',
        failedAt: 'list',
        code: errorCode(error),
        reason: errorMessage(error),
      }
      return
    }
    const [last, atMs] = [proven.at(-1)!, now()]
    run.check = {
      by,
      state: 'passed',
      cosigners: last.cosigners.map(({ name }) => name),
      asOf: proofAsOf(last, atMs)!,
      policyHash: fileHashOf(policy),
      atMs,
      warnings: warningsOf({ files: handed.files, proven, complete }),
      ...(complete && { answer: answerOf(complete) }),
    }
  }

  #show(): void {
    const [proof, check, problem] = [this.#proof, this.#run?.check, this.#problem]
    this.#ports.show({
      ...(problem !== undefined && { problem }),
      ...(check && { check }),
      ...(proof && { proof: proof.summary, listing: this.#listing(proof.rows) }),
      ...(proof?.rows.encrypted && { encrypted: proof.rows.encrypted }),
    })
  }

  #listing(all: EventRows): Listing {
    const { search, offset, limit } = this.#selection
    const found = all.search(search)
    const proven = isVerified(this.#run?.check) ? this.#run.proven : undefined
    const rows = found.slice(offset, offset + limit).map((row) => ({
      ...row,
      ...all.factsOf(row, limit <= PAGE_ROWS),
      ...(proven && { recorded: describeRecorded(proven.get(row.index)!) }),
    }))
    return { search, offset, limit, total: found.length, rows }
  }
}

function answerOf({ questions, list, notShown, events, otherEvents }: ProvenComplete): Answer {
  const byQuestion = questions.map((_, i) => list.filter((listed) => listed.questions.includes(i)).length)
  return {
    listed: list.map(({ index }) => index),
    byQuestion,
    notShown: notShown.length,
    events,
    otherEvents,
  }
}

function malformed(error: unknown, by: PolicySource): Check {
  return { by, state: 'failed', failedAt: 'files', code: errorCode(error), reason: errorMessage(error) }
}

/** Undefined if what the browser has stored is corrupt, or has no policy for a tree of this size. */
function storedPolicy(trusted: string, size: number): Uint8Array | undefined {
  try {
    return utf8(printPolicy(policyAt(parseJson(trusted, HANDED_BYTES_MAX) as unknown as Trusted, size)))
  } catch {
    return undefined
  }
}
