/**
 * Verifies signatures in parallel, but leaves room in the libuv thread pool for disk writes: a block with thousands of
 * signatures must not delay the write of a vote. Signatures that ordering waits for go first, those of catching up
 * last. Own code: with a priority queue from a package, catching up would never end under load.
 */
import { verifyEd25519With } from '../../src/crypto/ed25519.ts'
import type { SignatureSuite } from '../../src/crypto/suite.ts'

/** Twice the default of four threads: they never idle, and a disk write waits for two verifications at most. */
const IN_FLIGHT_MAX = 8

/**
 * Verifications that begin in one turn of the event loop. A suite that verifies in this thread needs 2 to 4 ms for them, and
 * then lets others work.
 */
const PER_TURN_MAX = 32

/** At least one verification in this many is for catching up, so that it ends under load, too. */
const PAST_SHARE = 4

interface Job {
  readonly verify: () => Promise<boolean>
  readonly resolve: (isValid: boolean) => void
  readonly reject: (error: unknown) => void
}

export interface VerifyLanes {
  /** For signatures that ordering waits for. */
  readonly urgent: SignatureSuite
  /** For signatures from clients and gossip. */
  readonly ordinary: SignatureSuite
  /** For blocks that this node missed: thousands of signatures at a time. */
  readonly past: SignatureSuite
}

/** Three suites that verify through one queue over `suite`. Signing is not queued. */
export function verifyQueue(suite: SignatureSuite): VerifyLanes {
  const urgent: Job[] = []
  const ordinary: Job[] = []
  const past: Job[] = []
  let inFlight = 0
  let turn = 0

  let thisTurn = 0

  const next = () => {
    while (inFlight < IN_FLIGHT_MAX && thisTurn < PER_TURN_MAX) {
      const due = turn++ % PAST_SHARE === 0 ? past.shift() : undefined
      const job = due ?? urgent.shift() ?? ordinary.shift() ?? past.shift()
      if (!job) return
      inFlight++
      if (thisTurn++ === 0) {
        setImmediate(() => {
          thisTurn = 0
          next()
        })
      }
      void run(job)
    }
  }
  const run = async ({ verify, resolve, reject }: Job) => {
    try {
      resolve(await verify())
    } catch (error) {
      reject(error)
    }
    inFlight--
    next()
  }
  const enqueue = (queue: Job[], verify: () => Promise<boolean>) =>
    new Promise<boolean>((resolve, reject) => {
      queue.push({ verify, resolve, reject })
      next()
    })
  const view = (queue: Job[]): SignatureSuite => ({
    signer: (alg, seed) => suite.signer(alg, seed),
    verify: (...given) => enqueue(queue, () => suite.verify(...given)),
    verifyEd25519: (...given) => enqueue(queue, () => verifyEd25519With(suite, ...given)),
  })
  return { urgent: view(urgent), ordinary: view(ordinary), past: view(past) }
}
