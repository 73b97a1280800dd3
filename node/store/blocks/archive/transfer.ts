/** Moves whole segments to and from a bucket, and trusts nothing that it returns. */
import type { BlobStore } from '../../../blob/blob-store.ts'
import type { Paced } from '../../../platform/paced.ts'
import type { SegmentHead } from './segment.ts'
import { type SegmentName, segmentPath } from './segment-name.ts'
import { SegmentError, SegmentReader } from './segment-reader.ts'

/** Hashing this much takes a few milliseconds. */
const STEP_BYTES = 2 ** 21

/** Resolves when the bucket has returned all bytes of the segment correctly. Throws as SegmentReader. */
export async function upload(
  bucket: BlobStore,
  name: SegmentName,
  bytes: Uint8Array,
  paced: Paced,
): Promise<void> {
  const verify = () => verifySegment(bucket, name, paced)
  // The write may have arrived although its response was lost, and an immutable container refuses to repeat it.
  await bucket
    .write(segmentPath(name), bytes)
    .catch((error: unknown) => verify().catch(() => Promise.reject(error)))
  await bucket.flush()
  await verify()
}

/** Reads a whole segment, and verifies it against its name. Throws as SegmentReader. */
export async function verifySegment(
  bucket: Pick<BlobStore, 'name' | 'readRange'>,
  name: SegmentName,
  paced: Paced,
): Promise<SegmentHead> {
  const reader = await SegmentReader.open(bucket, name)
  let [first] = reader.head.blocks
  for (const { height, end } of reader.head.blocks) {
    if (end - first!.start < STEP_BYTES && height < name.last) continue
    await paced(() => reader.blocks(first!.height, height))
    first = reader.head.blocks[height + 1 - name.first]
  }
  await reader.certificates()
  return reader.head
}

/** Undefined if the segment is missing or corrupt. */
export function unlessLost<T>(read: Promise<T>): Promise<T | undefined> {
  return read.catch((error: unknown) => (error instanceof SegmentError ? undefined : Promise.reject(error)))
}
