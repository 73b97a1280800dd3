/** Opens the ledger for the commands of gates and permits, by their options. */

import { isStale } from '../../../../src/light/view-age.ts'
import { openSigner } from '../../../cli/open-signer.ts'
import { PATIENT_S } from '../../../cli/options.ts'
import { printWarning } from '../../../cli/output.ts'
import { createProgress } from '../../../cli/progress.ts'
import type { Target } from '../../../client/rpc.ts'
import type { RecentEvents } from '../../../history/recent-events.ts'
import { GateLog, type Reading, type Wanted } from '../gate-log.ts'
import { gateRecorder, type RecordEvents } from '../record.ts'
import { adviseGateRole, gateToken } from './credential.ts'
import type { LogOptions } from './options.ts'

export function readingOf({ rpc, token, ledgerPolicy, json }: LogOptions): Reading {
  return {
    rpc,
    ...(token !== undefined && { token }),
    ...(ledgerPolicy !== undefined && { policy: ledgerPolicy }),
    // Pipelines ask about small ledgers: two lines of progress would only disturb their logs.
    progress: () => createProgress(json === true || process.stderr.isTTY !== true),
    onSlow: printWarning,
  }
}

/** For lists, which decide nothing. Returns what to add to each line of JSON. */
export function warnIfIncomplete({ isWhole, days, asOf }: RecentEvents): { readonly incomplete?: string } {
  const incomplete = [
    ...(isWhole
      ? []
      : [`The node has pruned entries of the last ${days} days, which could change the result.`]),
    ...(isStale(asOf)
      ? ['The node shows no block of the last day, and a later entry could change the result.']
      : []),
  ].join(' ')
  if (incomplete === '') return {}
  printWarning(`This list is incomplete. ${incomplete}`)
  return { incomplete }
}

export async function openLog(
  options: LogOptions,
  wanted: Wanted,
  onSlow?: (notice: string) => void,
): Promise<GateLog> {
  const { record, target } = await openRecorder(options)
  const { token } = target
  const reading = { ...readingOf({ ...options, ...(token && { token }) }), ...(onSlow && { onSlow }) }
  const recordAsGate: RecordEvents = (events) => record(events).catch(adviseGateRole)
  return GateLog.open(reading, recordAsGate, wanted).catch(adviseGateRole)
}

export async function openRecorder(options: LogOptions): Promise<{ record: RecordEvents; target: Target }> {
  const { rpc, key, secretEnv, timeout = PATIENT_S } = options
  const token = await gateToken(options)
  const target = { rpc, ...(token !== undefined && { token }) }
  const signer = key === undefined ? undefined : await openSigner(key)
  return { record: gateRecorder({ target, signer, secretEnv, limitMs: 1_000 * timeout }), target }
}
