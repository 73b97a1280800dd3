/** `fsck` as a library: checks a store directory, first its files and then its records, and rebuilds it on request. */
import { StoreError } from '../base/store-error.ts'
import type { LedgerStore, StoreParts } from '../ledger-store.ts'
import { openStoreDirectory } from '../open-store.ts'
import { hasStore } from '../records/level-files.ts'
import { corruptParity, PARITY_DIRECTORY } from '../records/leveldb/parity.ts'
import type { ArchiveSetting } from '../transfer/archiver.ts'
import type { OnProgress } from '../transfer/backup.ts'
import { replaceStore } from '../transfer/replace-store.ts'
import { Findings } from './finding.ts'
import { checkStore, type StoreReport } from './fsck.ts'
import type { StoreTask } from './fsck-chain.ts'
import { type RepairReport, type RepairTask, repairStore } from './repair.ts'

export interface DirectoryTask extends Pick<StoreTask, 'genesis' | 'name' | 'suite' | 'inspector'> {
  /** The directory of the store. */
  readonly directory: string
  readonly archive?: ArchiveSetting | undefined
  readonly onProgress: (phase: 'checking' | 'rebuilding', done: number, total: number) => void
}

export type RepairOptions = Pick<RepairTask, 'fetch' | 'keys'>

export interface DirectoryReport {
  readonly findings: Findings
  readonly store: StoreReport
  /** Set if the store was rebuilt. */
  readonly repair?: RepairReport & { readonly kept: string | undefined }
}

/**
 * Throws StoreError if there is no store, a node is using it, or it is of another ledger or layout. Throws it, too, if
 * a repair cannot be completed; the store is unchanged then.
 */
export async function checkDirectory(task: DirectoryTask, repair?: RepairOptions): Promise<DirectoryReport> {
  const { directory } = task
  const findings = new Findings()
  if (!(await hasStore(directory))) {
    const message = `There is no store in ${directory}. A node that starts without one fetches everything from its peers.`
    throw new StoreError('store-missing', message)
  }
  const parts = await openStoreDirectory(directory, {
    create: false,
    archive: task.archive?.address,
    onProblems(problems) {
      for (const { kind, file, what } of problems) findings.add(kind, file, what)
    },
  })
  try {
    for (const name of await corruptParity(directory))
      findings.add('parity', `${PARITY_DIRECTORY}/${name}`, 'is corrupt')
    return await checkAndRepair(task, parts, findings, repair)
  } finally {
    await parts.close()
  }
}

async function checkAndRepair(
  task: DirectoryTask,
  parts: StoreParts,
  findings: Findings,
  repair: RepairOptions | undefined,
): Promise<DirectoryReport> {
  const { directory, genesis, suite, onProgress } = task
  const progress =
    (phase: 'checking' | 'rebuilding'): OnProgress =>
    (done, total) =>
      onProgress(phase, done, total)
  const store = await checkStore({ ...task, parts, findings, onProgress: progress('checking') })
  const hopeless = findings.count('fork') + findings.count('genesis') > 0
  if (!repair || hopeless || !(findings.damage || findings.forgetful)) return { findings, store }
  const build = async (fresh: LedgerStore) => {
    const report = await repairStore({
      ...{ ...repair, parts, store: fresh, genesis, suite },
      badBlocks: store.badBlocks,
      forgetful: findings.forgetful,
      onProgress: progress('rebuilding'),
    })
    // LevelDB knows its directory by name. If it merged tables after the exchange, it would delete files of the new store.
    await parts.close()
    return report
  }
  const archive = task.archive && { ...task.archive, end: parts.archive?.state.next ?? 0 }
  const { result, kept } = await replaceStore(directory, genesis, build, archive)
  return { findings, store, repair: { ...result, kept } }
}
