/** Opens the index for fsck. It verifies every byte of the files, and neither writes nor repairs anything. */
import { errorCode } from '../../../src/errors.ts'
import { inSlices } from '../../platform/paced.ts'
import { CorruptFile } from '../base/corrupt-file.ts'
import { INDEX_DIRECTORY, META } from '../records/keys.ts'
import type { Kv } from '../records/kv.ts'
import type { FileProblem } from '../records/level-files.ts'
import { readsOf } from '../records/level-reads.ts'
import { readApplied } from '../records/meta.ts'
import { appliedHeight, siftValue } from '../records/sift.ts'
import { Amendments } from './amendments.ts'
import { blockSource } from './block-source.ts'
import { closeAll, readIndexDirectory } from './index-directory.ts'
import { IndexFile } from './index-file.ts'
import { IndexView } from './index-view.ts'
import { withIndex } from './indexed-kv.ts'
import { BUFFER_BYTES } from './live-index.ts'
import { Gap, MemoryPart, type Part, UNWRITTEN_BUFFERS_MAX } from './part.ts'
import type { BlockSource } from './ports.ts'

const UNWRITTEN_BYTES_MAX = UNWRITTEN_BUFFERS_MAX * BUFFER_BYTES

export async function inspectIndex(
  below: Kv,
  directory: string,
): Promise<{ kv: Kv; problems: FileProblem[] }> {
  const problems: FileProblem[] = []
  const add = (file: string, what: string) =>
    problems.push({ kind: 'index', file: `${INDEX_DIRECTORY}/${file}`, what })
  const blocks = blockSource(below)
  const amendments = new Amendments(below)
  await amendments.load().catch((error: unknown) => {
    if (errorCode(error) !== 'store-damaged') throw error
    add('', 'has amendments in LevelDB that cannot be read')
  })
  const recorded = await siftValue(below, META.applied)
  const applied = await appliedHeight(below, recorded?.length === 8 ? readApplied(recorded) : undefined)
  const { parts } = await readIndexDirectory(directory, applied, blocks)
  for (const [i, part] of parts.entries()) {
    const problem = part instanceof IndexFile ? await problemOf(part) : part.problem
    const unwritten = part instanceof Gap && part.isExpected ? await derive(part, blocks) : undefined
    if (unwritten) parts[i] = unwritten
    else if (problem) add(problem.file, problem.what)
  }
  const view = new IndexView(parts, amendments)
  const close = () => below.close().finally(() => closeAll(parts))
  const reads = readsOf((read) => read(view))
  return { kv: { ...withIndex(below, reads), close }, problems }
}

async function problemOf(file: IndexFile): Promise<CorruptFile | undefined> {
  const [steps, paced] = [file.verify(), inSlices()]
  try {
    while (!(await paced(() => steps.next())).done) {}
  } catch (error) {
    if (!(error instanceof CorruptFile)) throw error
  }
  return file.problem
}

/** Undefined if a block is lost, or if a crash cannot explain so many records. */
async function derive({ from, to }: Part, blocks: BlockSource): Promise<MemoryPart | undefined> {
  const [part, paced] = [new MemoryPart(from), inSlices()]
  try {
    while (part.to < to && part.bytes < UNWRITTEN_BYTES_MAX) await blocks.extend(part, paced)
  } catch (error) {
    if (errorCode(error) !== 'store-damaged') throw error
  }
  return part.to === to ? part : undefined
}
