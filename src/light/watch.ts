/**
 * Watches several sources of one ledger, and compares what they show. The caller calls `checkSources` now and then, and
 * stores the state that it returns.
 */
import type { SignatureSuite } from '../crypto/suite.ts'
import { errorMessage, isSendersFault } from '../errors.ts'
import type { TwoCosignatures } from '../ledger/evidence.ts'
import { parseCheckpoint } from '../notes/checkpoint.ts'
import { parseNote } from '../notes/note.ts'
import { type LedgerSource, policyAt, type Step, stepLightClient, type Trusted } from './client.ts'
import { validatorsOf } from './next-policy.ts'
import { findSplitView } from './split-view.ts'

export interface NamedSource {
  readonly name: string
  readonly source: LedgerSource
}

/** What a watcher remembers. Plain JSON. */
export interface WatchState {
  readonly trusted: Trusted
  /** The largest tree that each source has shown, by its name. */
  readonly sizes: Readonly<Record<string, number>>
}

/**
 * - `split-view`: the ledger has two histories. `evidence` convicts validators that signed both.
 * - `rollback`: a source shows a smaller tree than before.
 * - `not-compared`: a source is behind, and no other one proved that its tree is the beginning of the known one. A slow
 *   source is in this state for a moment; one that shows another history may stay in it.
 * - `invalid`: a source sent something false or malformed.
 * - `stale`: the newest certificate of a source is older than the limit.
 * - `unreachable`: a source did not answer.
 * - `epoch-chain`: an epoch leaf does not continue the chain of the earlier ones. Only a reader of the entries sees it.
 * - `members-changed`: the members of the ledger have changed, as its validators certified.
 */
export type AlertKind =
  | 'split-view'
  | 'rollback'
  | 'not-compared'
  | 'invalid'
  | 'stale'
  | 'unreachable'
  | 'epoch-chain'
  | 'members-changed'

export interface Alert {
  readonly kind: AlertKind
  /** The source's name. */
  readonly source: string
  readonly message: string
  readonly evidence?: readonly TwoCosignatures[]
}

export interface Checked {
  readonly state: WatchState
  readonly alerts: readonly Alert[]
  /** The steps of the sources that sent something valid, by name. */
  readonly steps: ReadonlyMap<string, Step>
}

/**
 * Takes a step with each source. `now` is in ms since 1970. `maxAgeMs` limits the age of certificates; an idle ledger
 * makes no new ones, so choose more than its longest pause. Other errors than those of the sources are passed on.
 */
export async function checkSources(
  suite: SignatureSuite,
  before: WatchState,
  sources: readonly NamedSource[],
  now: number,
  maxAgeMs = Number.POSITIVE_INFINITY,
): Promise<Checked> {
  let { trusted } = before
  const sizes: Record<string, number> = { ...before.sizes }
  const alerts: Alert[] = []
  const steps = new Map<string, Step>()
  for (const { name, source } of sources) {
    const alert = (kind: AlertKind, message: string, evidence?: readonly TwoCosignatures[]) =>
      alerts.push({ kind, source: name, message, ...(evidence && { evidence }) })
    let step: Step
    try {
      step = await stepLightClient(suite, trusted, source, now)
    } catch (error) {
      alert(isSendersFault(error) ? 'invalid' : 'unreachable', errorMessage(error))
      continue
    }
    const { outcome, certificate, ageMs, changes, evidence } = step
    const { size } = certificate.checkpoint
    trusted = step.trusted
    steps.set(name, step)
    if (outcome === 'split-view') alert('split-view', splitText(evidence), evidence)
    const known = sizes[name] ?? 0
    if (size < known) alert('rollback', `It shows ${size} leaves, and has shown ${known} before.`)
    sizes[name] = Math.max(size, known)
    if (ageMs > maxAgeMs) alert('stale', `Its newest certificate is ${Math.round(ageMs / 1_000)} s old.`)
    for (const { change, policy } of changes) {
      const { what, sequence, rules } = change
      const { threshold, members } = validatorsOf(policy)
      const member = 'put' in what ? `sets the record of ${what.put.name}` : `removes ${what.remove}`
      const deed = rules === undefined ? member : `activates protocol version ${rules}`
      const quorum = `After it, ${threshold} of ${members.length} validators make a certificate.`
      alert('members-changed', `Change ${sequence} ${deed}. ${quorum}`)
    }
  }
  alerts.push(...(await compareSmaller(suite, trusted, sources, steps)))
  return { state: { trusted, sizes }, alerts, steps }
}

/**
 * Compares the smaller trees with the trusted one. The consistency proof comes from a source that shows the larger
 * tree, because the others do not have it.
 */
async function compareSmaller(
  suite: SignatureSuite,
  trusted: Trusted,
  sources: readonly NamedSource[],
  steps: ReadonlyMap<string, Step>,
): Promise<Alert[]> {
  const alerts: Alert[] = []
  if (trusted.certificate === undefined) return alerts
  const { size } = parseCheckpoint(parseNote(trusted.certificate).text)
  const newest = { note: trusted.certificate, policy: policyAt(trusted, size) }
  const complete = sources.filter(({ name }) => (steps.get(name)?.certificate.checkpoint.size ?? 0) >= size)
  for (const [name, { outcome, certificate, note }] of steps) {
    if (outcome !== 'behind') continue
    const smaller = certificate.checkpoint.size
    const older = { note, policy: policyAt(trusted, smaller) }
    const compare = async ({ source }: NamedSource) =>
      (await findSplitView(suite, older, newest, await source.growth(smaller, size))) ?? 'same'
    const found = await firstAnswer(complete, compare)
    if (found === undefined) {
      const message = `It is behind: it shows ${smaller} of ${size} leaves. No source proved that the known history begins with them.`
      alerts.push({ kind: 'not-compared', source: name, message })
    } else if (found !== 'same') {
      const { evidence } = found
      alerts.push({ kind: 'split-view', source: name, message: splitText(evidence), evidence })
    }
  }
  return alerts
}

/** Returns undefined if every source fails or sends something false. */
async function firstAnswer<T>(
  sources: readonly NamedSource[],
  ask: (source: NamedSource) => Promise<T>,
): Promise<T | undefined> {
  for (const source of sources) {
    try {
      return await ask(source)
    } catch {
      // Another source may have a valid proof.
    }
  }
  return undefined
}

function splitText(evidence: readonly TwoCosignatures[]): string {
  const who =
    evidence.length === 0
      ? 'No validator signed both.'
      : `${evidence.length} ${evidence.length === 1 ? 'validator' : 'validators'} signed both.`
  return `It shows another history of the ledger than the one known. ${who}`
}
