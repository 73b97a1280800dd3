/**
 * Waits until a learner has caught up, in rounds (Raft thesis, section 4.2.1). A round ends when the learner reaches
 * the height that the leader had at its beginning. The learner has caught up after a short round.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { OperationError } from '../../platform/operation-error.ts'
import type { Target } from '../rpc.ts'
import { type ClusterView, presentCluster } from './present.ts'

/** Receives progress and warnings, as text for people. */
export type OnNote = (text: string) => void

const POLL_MS = 500
const NOTE_MS = 5_000
/** The learner then needs at most about this time for the blocks that it still lacks. */
const SHORT_ROUND_MS = 10_000

/** Throws OperationError `timed-out` after `endMs` (performance.now). `timeout` is the limit in seconds, for the message. */
export async function untilCaughtUp(
  target: Target,
  name: string,
  timeout: number,
  endMs: number,
  onNote: OnNote,
): Promise<void> {
  let round: { readonly target: number; readonly sinceMs: number } | undefined
  let notedMs = Number.NEGATIVE_INFINITY
  for (;;) {
    const cluster = await presentCluster(target, endMs - performance.now())
    const node = cluster.nodes.find((candidate) => candidate.name === name)
    const nowMs = performance.now()
    round ??= { target: heightOfLeader(cluster), sinceMs: nowMs }
    if (node?.online && node.height >= round.target) {
      if (nowMs - round.sinceMs <= SHORT_ROUND_MS) break
      round = undefined
      continue
    }
    if (nowMs - notedMs >= NOTE_MS) {
      onNote(progress(name, node, round.target))
      notedMs = nowMs
    }
    if (nowMs + POLL_MS >= endMs) throw tooLate(name, node, round.target, timeout)
    await sleep(POLL_MS)
  }
  onNote(`${name} has caught up.\n`)
}

type Learner = ClusterView['nodes'][number] | undefined

function progress(name: string, node: Learner, target: number): string {
  if (!node?.online) return `Waiting for ${name} to come online. Start it if it is not running.`
  return `${name} is at block ${node.height} of ${target}.`
}

function tooLate(name: string, node: Learner, target: number, timeout: number): OperationError {
  const where = node?.online ? `at block ${node.height} of ${target}` : 'not online'
  const message = `${name} is now a learner, but it is ${where} after ${timeout} s. When it runs, rerun this command.`
  return new OperationError('timed-out', message, { name })
}

/** The leader's height, or the largest height of all nodes if the leader is unknown. */
function heightOfLeader({ leader, nodes }: ClusterView): number {
  const found = nodes.find(({ name }) => name === leader)
  return found?.height ?? Math.max(...nodes.map(({ height }) => height))
}
