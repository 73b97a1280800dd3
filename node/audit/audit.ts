/**
 * Audits a whole ledger: every leaf, signature, seal, epoch and change of the members from genesis on, and the tree that the
 * certificates sign. Blocks are inspected on all cores.
 */
import { toHex } from '../../src/bytes.ts'
import type { SignatureSuite } from '../../src/crypto/suite.ts'
import { errorCode, errorMessage, isSendersFault } from '../../src/errors.ts'
import { type Genesis, readGenesis } from '../../src/ledger/genesis.ts'
import type { Policy } from '../../src/notes/policy.ts'
import { type Inspected, type Inspector, ReadAhead } from '../store/verify/api.ts'
import { BlockStream } from './block-stream.ts'
import { type CheckedChain, type Counts, type Finding, findingOf } from './checked-chain.ts'
import type { EpochCounts } from './checked-epochs.ts'
import { Comparison, notConfirmed } from './comparison.ts'
import type { LateBlock } from './late-blocks.ts'
import type { AuditSource } from './source.ts'
import { checkPolicy } from './trusted.ts'

export interface AuditReport extends Counts {
  readonly origin: string
  /** The hash of block 0. */
  readonly genesis: string
  /** The root of the tree of `leaves` leaves, 64 hex digits. */
  readonly root: string
  /** The number of changes of the members. */
  readonly changes: number
  /** RFC 3339: when the last block was sealed. */
  readonly until: string
  /** With a second source: how many leaves, from the first on, are the same in both. */
  readonly compared?: number
  /** Absent if the ledger has no epoch leaf. */
  readonly epochs?: EpochCounts
  /** Blocks that were certified long after the time in their seals. Absent if the audit has found none. */
  readonly lateBlocks?: readonly LateBlock[]
  readonly ok: boolean
  readonly findings: readonly Finding[]
}

export interface AuditTask {
  readonly source: AuditSource
  /** A second source that must show the same leaves. It may end earlier. */
  readonly against?: AuditSource | undefined
  readonly policy: Policy
  readonly suite: SignatureSuite
  /** Its inspections must have `content`. */
  readonly inspector: (genesis: Genesis) => Inspector
  /** Loads the chain that an earlier audit has verified, or begins a new one. */
  readonly begin: (genesis: Genesis) => Promise<CheckedChain>
  /** Called after each block with the hashes of its leaves. */
  readonly onBlock?: (chain: CheckedChain, leafHashes: readonly Uint8Array[]) => Promise<void>
  /** Called with each block of the source that this run verifies. */
  readonly onInspected?: (found: Inspected) => void
  readonly onProgress?: (done: number, total: number) => void
}

type Report = (what: string, block?: number) => void

/** Throws FormatError or RefusedError if genesis is invalid, and the errors of the sources. */
export async function audit(task: AuditTask): Promise<AuditReport> {
  const { source, against, policy, suite } = task
  const genesis = readGenesis(await source.genesis())
  const chain = await task.begin(genesis)
  const inspector = task.inspector(genesis)
  for (const { payload } of chain.changes) inspector.change(new Uint8Array(Buffer.from(payload, 'base64')))

  /** About the source as a whole. The blocks that were verified stay valid, and may be saved. */
  const problems: Finding[] = []
  const report: Report = (what, block) => void problems.push(findingOf(what, block))
  const comparison = against && new Comparison(against, genesis, report)
  try {
    await comparison?.follow(chain)
    await readBlocks(source, chain, inspector, report, {
      onBlock: async (hashes, found) => {
        task.onInspected?.(found)
        await comparison?.follow(chain)
        await task.onBlock?.(chain, hashes)
      },
      onProgress: task.onProgress,
    })
  } finally {
    await comparison?.stop()
  }
  await checkPolicy(suite, policy, chain, report)
  chain.pruned.report(chain.walk.state.time, report)
  if (against && comparison?.isWhole && problems.length === 0) {
    const problem = await problemBeyond(task, against, chain, inspector)
    if (problem !== undefined) report(notConfirmed(problem))
  }
  return reportOf(chain, problems, comparison?.leaves)
}

interface ReadOptions {
  /** Called after each block with the hashes of its leaves. */
  readonly onBlock?: (leafHashes: readonly Uint8Array[], found: Inspected) => Promise<void>
  readonly onProgress?: AuditTask['onProgress']
}

/** Verifies the blocks of the source that follow the chain, and adds them to it. */
async function readBlocks(
  source: AuditSource,
  chain: CheckedChain,
  inspector: Inspector,
  report: Report,
  { onBlock, onProgress }: ReadOptions = {},
): Promise<void> {
  const progress: { height: number; done: number; total: number }[] = []
  let top = chain.walk.state.height
  const blocks = new BlockStream(
    source,
    chain.walk.state,
    ({ blocks, certificate, stored = [], done, total, problem }) => {
      chain.addNote(certificate)
      for (const note of stored) chain.addStoredNote(note)
      if (problem !== undefined) report(problem)
      top += blocks.length
      progress.push({ height: top, done, total })
    },
  )
  const ahead = new ReadAhead(
    (height) => blocks.read(height),
    inspector,
    Number.POSITIVE_INFINITY,
    chain.walk.state,
  )
  try {
    for (;;) {
      const height: number = chain.walk.state.height + 1
      if (!(await blocks.get(height))) break
      const found = await ahead.next()
      if (found.problem !== undefined) {
        report(`Block ${height} ${found.problem}`, height)
        break
      }
      const hashes = await chain.take(found)
      if (found.change) {
        inspector.change(found.change)
        ahead.restart(chain.walk.state)
      }
      blocks.drop(height)
      await onBlock?.(hashes, found)
      while (progress[0] && progress[0].height <= height) {
        const { done, total } = progress.shift()!
        onProgress?.(done, total)
      }
    }
  } catch (error) {
    if (!isSendersFault(error)) throw error
    report(`What follows block ${chain.walk.state.height} cannot be read. ${error.message}`)
  } finally {
    await blocks.stop()
  }
}

/** What is wrong with the blocks and certificates that a second source has beyond the end of the first one. */
async function problemBeyond(
  { suite, policy }: AuditTask,
  against: AuditSource,
  chain: CheckedChain,
  inspector: Inspector,
): Promise<string | undefined> {
  const longer = await chain.copy()
  const problems: string[] = []
  const report: Report = (what) => void problems.push(what)
  try {
    await readBlocks(against, longer, inspector, report)
    await checkPolicy(suite, policy, longer, report)
  } catch (error) {
    if (errorCode(error) === 'unknown-rules') throw error
    report(errorMessage(error))
  }
  return longer.findings[0]?.what ?? problems[0]
}

function reportOf(
  chain: CheckedChain,
  problems: readonly Finding[],
  compared: number | undefined,
): AuditReport {
  const { counts, walk, root, epochs } = chain
  const findings = [...chain.findings, ...problems]
  const { genesis, state } = walk
  return {
    ...counts,
    origin: genesis.parameters.ledger,
    genesis: genesis.block.id,
    root: toHex(root),
    changes: chain.changes.length,
    until: new Date(state.time).toISOString(),
    ...(compared !== undefined && { compared }),
    ...(epochs.counts && { epochs: epochs.counts }),
    ...(chain.late.found.length > 0 && { lateBlocks: chain.late.found }),
    ok: findings.length === 0,
    findings,
  }
}
