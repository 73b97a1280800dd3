/** When a certificate was made, by the word of its cosigners and not of the leader. */
import { claimedTime } from './cosignature.ts'
import { parseNote } from './note.ts'
import { type Policy, quorumWitnesses } from './policy.ts'
import { COSIGNATURE_TYPE } from './vkey.ts'

/**
 * The median of the times of those cosigners that count for the quorum, and the later one of two. While fewer than half of them
 * lie, it is between the times of two honest ones, so every certified block existed by then. Undefined if none counts.
 */
export function quorumTime(
  policy: Policy,
  cosigners: readonly { readonly name: string; readonly timestamp: number }[],
): number | undefined {
  const counting = quorumWitnesses(policy)
  const times = cosigners.filter(({ name }) => counting.has(name)).map(({ timestamp }) => timestamp)
  return times.sort((a, b) => a - b)[Math.floor(times.length / 2)]
}

/**
 * The `quorumTime` in ms since 1970. Under the quorum `none`, it is the time of the log's own signature.
 * @param note a certificate that was verified under `policy`
 */
export function certifiedTime(policy: Policy, note: string): number {
  const { signatures } = parseNote(note)
  const timesOf = (key: Policy['logs'][number]['key']) => {
    const line = signatures.find(({ name, keyId }) => name === key.name && keyId === key.id)
    return line && key.type === COSIGNATURE_TYPE ? [claimedTime(line)] : []
  }
  const cosigners = policy.witnesses.flatMap(({ name, key }) =>
    timesOf(key).map((timestamp) => ({ name, timestamp })),
  )
  const seconds = quorumTime(policy, cosigners) ?? policy.logs.flatMap(({ key }) => timesOf(key))[0]
  return 1_000 * (seconds ?? Number.POSITIVE_INFINITY)
}
