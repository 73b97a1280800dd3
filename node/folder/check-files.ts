/** The part of fsck for the files of a data directory outside the ledger's store. It changes none of them. */
import { existsSync } from 'node:fs'
import { readdir, readFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { keyId } from '../../src/crypto/keys.ts'
import type { PublicKey } from '../../src/crypto/suite.ts'
import { errorCode, errorMessage } from '../../src/errors.ts'
import type { Membership } from '../../src/ledger/membership.ts'
import { gatewayName } from '../api/own-event.ts'
import { givenPassphrase } from '../crypto/given-passphrase.ts'
import { keyPlace } from '../crypto/keyfile.ts'
import { openSigner } from '../crypto/open-key.ts'
import { recordState, slotState } from '../platform/checked-slots.ts'
import { openKeyFile } from '../platform/key-file.ts'
import { verifyState } from '../platform/state-json.ts'
import type { Findings } from '../store/check/api.ts'
import type { MemberHistory } from '../store/ledger-store.ts'
import { inspectLevel } from '../store/records/api.ts'
import { corruptEvidence } from './evidence-folder.ts'
import { CHANGED_UNNOTICED, compareFingerprints } from './fingerprints.ts'
import { FILES, readTokens } from './layout.ts'

export interface FilesTask {
  readonly dir: string
  /** Name of the node. */
  readonly name: string
  /** Undefined if the chain could not be verified to its end. */
  readonly members: Pick<MemberHistory, 'some'> | undefined
  readonly findings: Findings
}

/** Features keep their stores at most this many directories below the data directory. */
const DEPTH_MAX = 3
/** The ledger's store, and the copies that a repair or a restore leaves beside it. */
const LEDGER_STORE = new RegExp(`^${FILES.store}(?:$|\\.)`)
const STATE_FILE = /^(?:retention|(?:alerts|mirrors|webhooks)[/\\].+)\.json$/
const ERASURE_KEYS = join('vault', 'keys')
const QKD_KEYS = /^qkd[/\\]store[/\\]keys-(?!.*\.damaged$)/

export async function checkOtherFiles(task: FilesTask): Promise<void> {
  await checkDirectory(task, '', 0)
  await checkFingerprints(task)
  await checkKeys(task)
  const tokens = join(task.dir, FILES.tokens)
  await readTokens(tokens).catch((error: unknown) => {
    if (errorCode(error) !== 'folder-damaged') return
    task.findings.add('setup', FILES.tokens, `is not usable: ${errorMessage((error as Error).cause)}`)
  })
}

async function checkFingerprints({ dir, findings }: FilesTask): Promise<void> {
  const { isLost, corrupt } = await compareFingerprints(dir)
  if (isLost) findings.add('feature', FILES.fingerprints, 'is corrupt')
  const evidence = (await corruptEvidence(join(dir, FILES.evidence))).map((name) =>
    join(FILES.evidence, name),
  )
  for (const file of evidence) findings.add('feature', file, 'is corrupt')
  for (const file of corrupt.filter((each) => !evidence.includes(each)))
    findings.add(dirname(file) === FILES.evidence ? 'feature' : 'setup', file, CHANGED_UNNOTICED)
}

async function checkDirectory(task: FilesTask, path: string, depth: number): Promise<void> {
  const { dir, findings } = task
  // Such a directory as lost+found may belong to another user.
  const entries = await readdir(join(dir, path), { withFileTypes: true }).catch(() => [])
  if (entries.some(({ name }) => /^(?:CURRENT|MANIFEST-\d+)$/.test(name))) return checkStore(task, path)
  for (const entry of entries) {
    const file = join(path, entry.name)
    if (file === ERASURE_KEYS) await checkSlots(task, file, slotState)
    else if (QKD_KEYS.test(file)) await checkSlots(task, file, recordState)
    else if (STATE_FILE.test(file)) {
      if (!isIntactState(await readFile(join(dir, file)))) findings.add('feature', file, 'is corrupt')
    } else if (!entry.isFile() && depth < DEPTH_MAX && !LEDGER_STORE.test(file)) {
      await checkDirectory(task, file, depth + 1)
    }
  }
}

async function checkStore({ dir, findings }: FilesTask, path: string): Promise<void> {
  // The simulated KME is a process of its own, and may still be running.
  const problems = await inspectLevel(join(dir, path)).catch((error: unknown) =>
    errorCode(error) === 'store-locked' ? [] : Promise.reject(error),
  )
  for (const { kind, file, what } of problems) {
    if (kind !== 'note') findings.add(kind === 'list' ? kind : 'feature', join(path, file), what)
  }
}

function isIntactState(bytes: Uint8Array): boolean {
  try {
    JSON.parse(verifyState(bytes).toString())
    return true
  } catch {
    return false
  }
}

async function checkSlots(
  { dir, findings }: FilesTask,
  path: string,
  stateOf: typeof slotState,
): Promise<void> {
  const file = await openKeyFile(join(dir, path))
  for (const [number, slot] of await file.read().finally(() => file.close())) {
    if (stateOf(slot) === 'corrupt') findings.add('feature', path, `has a corrupt key in slot ${number}`)
    slot.fill(0)
  }
}

/** A key file has no checksum, so it is compared with the membership. An encrypted one needs its passphrase for that. */
async function checkKeys({ dir, name, members, findings }: FilesTask): Promise<void> {
  const namedBy: Record<string, (membership: Membership) => PublicKey | undefined> = {
    [FILES.nodeKey]: ({ nodeByName }) => nodeByName.get(name)?.nodeKey,
    [FILES.cosignerKey]: ({ nodeByName }) => nodeByName.get(name)?.cosignerKey,
    [FILES.gatewayKey]: ({ submitters }) => submitters.find((each) => each.name === gatewayName(name))?.key,
  }
  const unknown: string[] = []
  let known = 0
  const passphrase = await givenPassphrase()
  for (const [file, keyIn] of Object.entries(namedBy)) {
    const path = join(dir, file)
    const place = existsSync(path) ? await keyPlace(path) : undefined
    if (place === undefined || (place === 'encrypted' && !passphrase)) continue
    const signer = await openSigner(path, async () => passphrase).catch((error: unknown) => {
      findings.add('setup', file, `is not usable: ${errorMessage((error as Error).cause ?? error)}`)
    })
    if (!signer || !members?.some((membership) => keyIn(membership) !== undefined)) continue
    const isNamed = (membership: Membership) => {
      const key = keyIn(membership)
      return key !== undefined && keyId(key) === keyId(signer.publicKey)
    }
    if (members.some(isNamed)) known++
    else unknown.push(file)
  }
  // A store that lags behind a change of keys does not know at least two of them.
  if (unknown.length === 1 && known > 0) {
    findings.add('setup', unknown[0]!, `is not a key that the membership has ever named for ${name}`)
  }
}
