/** Opens the index for fsck. It verifies every byte of the files, and neither writes nor repairs anything. */
import { errorCode } from '../../../src/errors.ts'
import { inSlices, type Paced } from '../../platform/paced.ts'
import { CorruptFile } from '../base/corrupt-file.ts'
import { type CheckedReads, checkedReads } from '../records/checked-kv.ts'
import { INDEX_DIRECTORY, META } from '../records/keys.ts'
import type { FileProblem } from '../records/level-files.ts'
import { readsOf } from '../records/level-reads.ts'
import { readApplied } from '../records/meta.ts'
import { appliedHeight, siftValue } from '../records/sift.ts'
import { Amendments } from './amendments.ts'
import { blockSource } from './block-source.ts'
import { closeAll, readIndexDirectory } from './index-directory.ts'
import { IndexFile } from './index-file.ts'
import { IndexView } from './index-view.ts'
import { BUFFER_BYTES } from './live-index.ts'
import { Gap, MemoryPart, type Part, UNWRITTEN_BUFFERS_MAX } from './part.ts'
import type { BlockSource, IndexPlace } from './ports.ts'

const UNWRITTEN_BYTES_MAX = UNWRITTEN_BUFFERS_MAX * BUFFER_BYTES

export async function inspectIndex(
  place: IndexPlace,
): Promise<{ stored: CheckedReads; problems: FileProblem[]; close(): void }> {
  const problems: FileProblem[] = []
  const add = (file: string, what: string) =>
    problems.push({ kind: 'index', file: `${INDEX_DIRECTORY}/${file}`, what })
  const blocks = blockSource(place)
  const paced = inSlices(undefined, place.clock)
  const amendments = new Amendments(place.records)
  await amendments.load().catch((error: unknown) => {
    if (errorCode(error) !== 'store-damaged') throw error
    add('', 'has amendments in LevelDB that cannot be read')
  })
  const recorded = await siftValue(place.records, META.applied)
  const applied = await appliedHeight(place, recorded?.length === 8 ? readApplied(recorded) : undefined)
  const { parts } = await readIndexDirectory(place, applied, blocks)
  for (const [i, part] of parts.entries()) {
    const problem = part instanceof IndexFile ? await problemOf(part, paced) : part.problem
    const unwritten = part instanceof Gap && part.isExpected ? await derive(part, blocks, paced) : undefined
    if (unwritten) parts[i] = unwritten
    else if (problem) add(problem.file, problem.what)
  }
  const view = new IndexView(parts, amendments)
  const stored = checkedReads(readsOf((read) => read(view), false, place.disk.quickReads))
  return { stored, problems, close: () => closeAll(parts) }
}

async function problemOf(file: IndexFile, paced: Paced): Promise<CorruptFile | undefined> {
  const steps = file.verify()
  try {
    while (!(await paced(() => steps.next())).done) {}
  } catch (error) {
    if (!(error instanceof CorruptFile)) throw error
  }
  return file.problem
}

/** Undefined if a block is lost, or if a crash cannot explain so many records. */
async function derive(
  { from, to }: Part,
  blocks: BlockSource,
  paced: Paced,
): Promise<MemoryPart | undefined> {
  const part = new MemoryPart(from)
  try {
    while (part.to < to && part.bytes < UNWRITTEN_BYTES_MAX) await blocks.extend(part, paced)
  } catch (error) {
    if (errorCode(error) !== 'store-damaged') throw error
  }
  return part.to === to ? part : undefined
}
