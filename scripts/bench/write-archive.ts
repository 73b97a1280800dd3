/** Writes all blocks of a store to an archive, and leaves the store as it is. */
import { openBlobStore } from '../../node/blob/open.ts'
import { SegmentWriter } from '../../node/store/blocks/archive/segment.ts'
import { segmentPath } from '../../node/store/blocks/archive/segment-name.ts'
import type { LedgerStore } from '../../node/store/ledger-store.ts'
import { certificateSize } from '../../node/store/records/meta.ts'
import { decodeBlock } from '../../src/ledger/block.ts'

const SEGMENT_BYTES = 16 * 2 ** 20

/** The segments have the kept certificates, and the newest one. */
export async function writeArchive(
  { chain, certificates, genesis, tip }: LedgerStore,
  address: string,
  segmentBytes = SEGMENT_BYTES,
): Promise<void> {
  const bucket = await openBlobStore(address)
  const newest = await certificates.newest()
  for (let height = 0; height <= tip.height; ) {
    const writer = new SegmentWriter(genesis.block.id)
    for (; height <= tip.height && writer.bytes < segmentBytes; height++) {
      const block = decodeBlock((await chain.blockBytes(height))!, true)
      if (!writer.hasRoomFor(block.leaves.length)) break
      writer.addBlock(block)
      const size = block.seal.firstIndex + block.leaves.length
      const note =
        newest !== undefined && certificateSize(newest) === size ? newest : await certificates.at(size)
      if (note !== undefined) writer.addCertificate(size, note)
    }
    const { head, bytes } = writer.finish()
    await bucket.write(segmentPath(head.name), bytes)
  }
  await bucket.flush()
}
