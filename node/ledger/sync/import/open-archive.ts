/** Finds the segments from which a node can start. */
import type { BlobStore } from '../../../blob/blob-store.ts'
import { OperationError } from '../../../platform/operation-error.ts'
import {
  chainOf,
  listSegments,
  openBucket,
  type SegmentName,
  SegmentReader,
} from '../../../store/blocks/archive/api.ts'
import type { LedgerStore } from '../../../store/ledger-store.ts'

export interface OpenArchive {
  readonly address: string
  readonly bucket: BlobStore
  /** The segments from the block after the store's tip on. */
  readonly names: readonly SegmentName[]
}

/** Throws QatError if the archive cannot be read, lacks the beginning of the ledger, or is of another one. */
export async function openArchive(
  address: string,
  { genesis, tip }: Pick<LedgerStore, 'genesis' | 'tip'>,
): Promise<OpenArchive> {
  const bucket = await openBucket(address)
  const all = await listSegments(bucket)
  const [first] = chainOf(all)
  if (!first)
    throw new OperationError('file', `${bucket.name} has no segment with the first block of a ledger.`)
  const { head } = await SegmentReader.open(bucket, first)
  if (head.genesis !== genesis.block.id) {
    const message = `${bucket.name} is the archive of another ledger, with genesis ${head.genesis}.`
    throw new OperationError('file', message)
  }
  return { address, bucket, names: chainOf(all, tip.height + 1) }
}
