/** The file that says whose archive a bucket is. A node deletes segments that it does not need, so two must never share one. */
import { utf8 } from '../../../../src/bytes.ts'
import { fields, parseJson, text } from '../../../../src/json.ts'
import type { BlobStore } from '../../../blob/blob-store.ts'
import { ArchiveError } from '../../base/archive-error.ts'

const PATH = 'archive.json'
const FORMAT = 'qat-archive/v1'
const BYTES_MAX = 4_096

export interface ArchiveOwner {
  /** The hash of block 0, in hex. */
  readonly genesis: string
  readonly node: string
}

/** Makes `owner` that of an archive which has none. Throws ArchiveError if it has another one. */
export async function claimArchive(bucket: BlobStore, owner: ArchiveOwner): Promise<void> {
  const read = () => bucket.readRange(PATH, 0, BYTES_MAX)
  let bytes = await read()
  if (!bytes) {
    try {
      await bucket.write(PATH, utf8(`${JSON.stringify({ format: FORMAT, ...owner })}\n`))
    } catch (error) {
      // The write may have arrived although its response was lost.
      bytes = await read().catch(() => undefined)
      if (!bytes) throw error
    }
    await bucket.flush()
    if (!bytes) return
  }
  const found = ownerIn(bytes)
  if (found?.genesis === owner.genesis && found.node === owner.node) return
  const problem = !found
    ? `has an invalid ${PATH}. If it is this node's archive, delete that file`
    : `is the archive of ${found.genesis === owner.genesis ? found.node : 'another ledger'}. Give each node its own prefix in archive.to`
  throw new ArchiveError(`${bucket.name} ${problem}.`)
}

function ownerIn(bytes: Uint8Array): ArchiveOwner | undefined {
  try {
    const { format, genesis, node } = fields(parseJson(bytes, BYTES_MAX), PATH, ['format', 'genesis', 'node'])
    if (format !== FORMAT) return undefined
    return { genesis: text(genesis, '"genesis"', 64), node: text(node, '"node"', 63) }
  } catch {
    return undefined
  }
}
