/** The steps of a light client that follows several sources: where it begins, and the new entries of each round. */
import { fromUtf8, toHex } from '../../../src/bytes.ts'
import { errorMessage, isSendersFault } from '../../../src/errors.ts'
import { decodeChange } from '../../../src/ledger/change.ts'
import { decodeEnvelope, type Envelope, envelopeToJson } from '../../../src/ledger/dsse.ts'
import { breakInChain } from '../../../src/ledger/epoch-chain.ts'
import { decodeEpochPayload } from '../../../src/ledger/epoch-record.ts'
import { PAYLOAD_TYPES } from '../../../src/ledger/payload-types.ts'
import { type RecordedLeaf, readNewEntries } from '../../../src/light/new-entries.ts'
import { policySequence } from '../../../src/light/next-policy.ts'
import type { TileSource } from '../../../src/light/tile-source.ts'
import type { Alert, Checked, WatchState } from '../../../src/light/watch.ts'
import { POLICY_BYTES_MAX } from '../../../src/limits.ts'
import { leafHash } from '../../../src/merkle/hash.ts'
import { type Checkpoint, parseCheckpoint } from '../../../src/notes/checkpoint.ts'
import { parseNote } from '../../../src/notes/note.ts'
import { parsePolicy } from '../../../src/notes/policy.ts'
import { claimsOf, type EntryFilter, matchesFilter } from '../../api/entry-filter.ts'
import type { EntryView } from '../../api/results.ts'
import { newestOf } from '../../client/log-files.ts'
import { needPinnedPolicy, originsOf, readPolicy } from '../../client/pinned-policies.ts'
import { readInput } from '../../platform/files.ts'
import { OperationError } from '../../platform/operation-error.ts'
import { cleanPolicy } from '../../platform/policy-file.ts'
import { type LightState, loadWatchState } from './watch-state.ts'

type Source = { readonly name: string; readonly source: TileSource }

interface Read {
  readonly state: LightState
  /** About sources that could not send the entries or withhold a change, and about epoch leaves that break their chain. */
  readonly alerts: readonly Alert[]
}

/**
 * Passes on the new entries that match. The new certificate is kept also if no source sends its entries: otherwise a source
 * could make the client forget a history, and show another one later.
 */
export async function readNew(
  sources: readonly Source[],
  before: LightState,
  { state: checked, steps }: Checked,
  filter: EntryFilter,
  onEntry: (view: EntryView) => void,
): Promise<Read> {
  const { epoch, change } = before
  let state: LightState = { ...checked, ...(epoch && { epoch }), ...(change && { change }) }
  const [from, to] = [before.unread ?? treeOf(before)?.size, treeOf(state)]
  if (from === undefined || !to || to.size === from) return { state, alerts: [] }
  const alerts: Alert[] = []
  let next = from
  // A change is in force after its block. Unless a round was interrupted, `from` is the end of a block.
  let inForce = before.unread === undefined ? (change ?? 0) : 0
  for (const { name, source } of sources) {
    if ((steps.get(name)?.certificate.checkpoint.size ?? 0) < to.size) continue
    try {
      for await (const leaf of readNewEntries(source, next, to)) {
        const envelope = decodeEnvelope(leaf.bytes)
        if (envelope.payloadType === PAYLOAD_TYPES.epoch) {
          const { record } = decodeEpochPayload(envelope.payload)
          const problem = state.epoch && breakInChain(state.epoch, record)
          if (problem) {
            const message = `${problem} See entry ${leaf.index}. Trust no proof of completeness until "qat audit" has checked the ledger.`
            alerts.push({ kind: 'epoch-chain', source: name, message })
          }
          state = { ...state, epoch: record }
        }
        if (envelope.payloadType === PAYLOAD_TYPES.change)
          state = { ...state, change: decodeChange(envelope.payload).sequence }
        if (envelope.payloadType === PAYLOAD_TYPES.seal && leaf.index + 1 < to.size)
          inForce = state.change ?? 0
        const view = viewOf(leaf, envelope)
        const claims = claimsOf(view.entry)
        if (claims.length > 0 && matchesFilter(claims, filter)) onEntry(view)
        next = leaf.index + 1
      }
      if (inForce > (policySequence(parsePolicy(state.trusted.policy)) ?? inForce)) {
        const message = `It withholds membership change ${inForce}, which is among its entries. Use another source.`
        alerts.push({ kind: 'invalid', source: name, message })
      }
      return { state, alerts }
    } catch (error) {
      const kind = isSendersFault(error) ? 'invalid' : 'unreachable'
      alerts.push({ kind, source: name, message: errorMessage(error) })
    }
  }
  return { state: { ...state, unread: next }, alerts }
}

function viewOf({ index, bytes }: RecordedLeaf, envelope: Envelope): EntryView {
  const entry = envelopeToJson(envelope) as EntryView['entry']
  return { id: toHex(leafHash(bytes)), status: 'final', index, entry }
}

export function treeOf({ trusted }: WatchState): Checkpoint | undefined {
  return trusted.certificate === undefined ? undefined : parseCheckpoint(parseNote(trusted.certificate).text)
}

/** Continues from the stored state, or begins with the policy that the user gives or has pinned. */
export async function firstState(
  sources: readonly Source[],
  options: { readonly state?: string; readonly policy?: string },
): Promise<LightState> {
  const stored = options.state === undefined ? undefined : await loadWatchState(options.state)
  if (options.policy !== undefined) {
    const bytes = await readInput(options.policy, POLICY_BYTES_MAX)
    const given = originsOf(readPolicy(options.policy, bytes))
    if (!stored) return { trusted: { policy: cleanPolicy(bytes) }, sizes: {} }
    const known = ledgersOf(stored)
    if (given.some((ledger) => known.includes(ledger))) return stored
    const message = `${options.state} is about the ledger ${known}, and ${options.policy} about ${given}. Use one --state file for each ledger.`
    throw new OperationError('usage', message)
  }
  if (stored) return stored
  const { origin } = await firstCheckpoint(sources)
  return { trusted: { policy: fromUtf8((await needPinnedPolicy(origin)).bytes) }, sizes: {} }
}

/** The checkpoint of the first source that has one. It only says which ledger this is. */
async function firstCheckpoint(sources: readonly Source[]): Promise<Checkpoint> {
  const errors: unknown[] = []
  for (const { name, source } of sources) {
    try {
      return (await newestOf(name, source)).checkpoint
    } catch (error) {
      errors.push(error)
    }
  }
  throw errors[0]
}

export const ledgersOf = ({ trusted }: WatchState): string[] => originsOf(parsePolicy(trusted.policy))
