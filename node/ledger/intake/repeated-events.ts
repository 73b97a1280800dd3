/** The verdict on an entry or a group that shares events with earlier leaves. With groups, these may be many. */
import { utf8 } from '../../../src/bytes.ts'
import { RefusedError } from '../../../src/errors.ts'
import { groupPlaceOf } from '../../../src/ledger/dsse.ts'
import type { Entry } from '../../../src/ledger/entry.ts'
import { decodeExactEvents } from '../../../src/ledger/entry-events.ts'
import { eventLeavesOf } from '../../../src/ledger/group.ts'
import { compareEvents, type Duplicate, type Rejection } from './verdict.ts'

/** A leaf of the pool or, with its index, of the chain. */
export interface EarlierLeaf {
  readonly leaf: Entry
  readonly index?: number
}

/** Whether the verdict on `entry` needs the earlier leaf of each of its events. Otherwise `first`, any of them, decides. */
export function isJudgedByEvent(entry: Entry, first: Entry): boolean {
  // A tombstone does not show whether it was an event leaf.
  const mayBeEventLeaf = groupPlaceOf(first.envelope) !== undefined || first.hole?.names.length === 1
  return entry.leaves !== undefined || (entry.names.length > 1 && mayBeEventLeaf)
}

/**
 * A duplicate if each event repeats an earlier one, and otherwise a conflict. If the events are judged one by one, `earlier` in
 * its facts lists the positions of those that the ledger has, so that the sender can sign the others again. `differing` lists
 * those among them with other content.
 * @param earlier for each of `entry.names`, the leaf that has it. There is at least one.
 */
export function judgeRepeated(entry: Entry, earlier: readonly (EarlierLeaf | undefined)[]): Rejection {
  const first = earlier.find((each) => each !== undefined)!
  if (!isJudgedByEvent(entry, first.leaf)) return compareEvents(entry, first.leaf, first.index)
  const verdicts = eachEventOf(entry).map((event, i) => {
    const found = earlier[i]
    return found && compareEvents(event, found.leaf, found.index)
  })
  if (verdicts.every((verdict): verdict is Duplicate => verdict?.outcome === 'duplicate'))
    return { outcome: 'duplicate', id: verdicts.at(-1)!.id, events: verdicts }
  const positions = verdicts.flatMap((verdict, position) => (verdict ? [position] : []))
  const differing = positions.filter((position) => verdicts[position]!.outcome === 'conflict')
  const conflict = verdicts.find((verdict) => verdict?.outcome === 'conflict')
  const { id } = conflict ?? first.leaf
  const { message, facts } = conflict?.error ?? {
    message: `The ledger has ${positions.length} of these ${verdicts.length} events, one of them in entry ${id}. Send only the others.`,
    facts: { id, ...(first.index !== undefined && { index: first.index }) },
  }
  const error = new RefusedError('event-conflict', message, { ...facts, earlier: positions, differing })
  return { outcome: 'conflict', id, error }
}

/** Each event as an entry by itself, as far as a comparison needs it. */
function eachEventOf(entry: Entry): readonly Entry[] {
  if (entry.leaves) return eventLeavesOf(entry)
  return decodeExactEvents(entry.envelope.payload).map((event, i) => ({
    ...entry,
    envelope: { ...entry.envelope, payload: utf8(JSON.stringify(event)) },
    names: [entry.names[i]!],
  }))
}

/** For each event of `entry`, the leaf of the chain that has it. */
export async function recordedLeaves(
  entry: Entry,
  leaves: { withEvents(names: readonly string[]): Promise<readonly (number | undefined)[]> },
  read: (index: number) => Promise<Entry>,
): Promise<(EarlierLeaf | undefined)[]> {
  const found: (EarlierLeaf | undefined)[] = []
  // One at a time, since each may be in another block.
  for (const index of await leaves.withEvents(entry.names))
    found.push(index === undefined ? undefined : { leaf: await read(index), index })
  return found
}
