/** Reads a ledger from sync answers: those in a backup file, or those of a running node. */
import { decodeSyncAnswer, type SyncAnswer } from '../../src/light/sync.ts'
import { parseCheckpoint } from '../../src/notes/checkpoint.ts'
import { parseNote } from '../../src/notes/note.ts'
import { BackupReader } from '../store/transfer/api.ts'
import { claimedPlace } from '../store/verify/api.ts'
import { blocksToDate } from './late-blocks.ts'
import type { AuditSource, Run } from './source.ts'

/** A file from `qat node backup`. It is read from the beginning also when the audit continues later. */
export async function backupSource(path: string): Promise<AuditSource> {
  const reader = await BackupReader.open(path)
  let genesis: Uint8Array | undefined
  return {
    name: path,
    unit: 'bytes',
    genesis: async () => {
      genesis ??= await reader.genesis()
      return genesis
    },
    async *runs({ height }) {
      if (genesis === undefined) genesis = await reader.genesis()
      for await (const bytes of reader.answers()) {
        const { blocks, certificate } = decodeSyncAnswer(bytes)
        const above = blocks.filter((block) => (claimedPlace(block)?.height ?? height + 1) > height)
        yield { blocks: above, certificate, done: reader.offset, total: reader.size }
      }
    },
    close: () => reader.close(),
  }
}

/**
 * A running node.
 * @param sync returns the encoded answer for the blocks from a height on; without blocks if there are none
 * @param storedCertificate returns the oldest certificate that the node has of the seal with this hash
 */
export function nodeSource(
  name: string,
  genesis: () => Promise<Uint8Array>,
  sync: (from: number) => Promise<Uint8Array>,
  storedCertificate?: (hash: string) => Promise<string>,
): AuditSource {
  return {
    name,
    unit: 'leaves',
    genesis,
    async *runs(place) {
      let { height } = place
      for (;;) {
        const answer = decodeSyncAnswer(await sync(height + 1))
        if (answer.blocks.length === 0) return
        const stored: string[] = []
        if (storedCertificate) {
          const places = answer.blocks.flatMap((block) => claimedPlace(block) ?? [])
          for (const { hash } of blocksToDate(places)) stored.push(await storedCertificate(hash))
        }
        yield { ...runOf(answer), stored }
        height += answer.blocks.length
      }
    },
    close: async () => {},
  }
}

function runOf({ blocks, certificate }: SyncAnswer): Run {
  const { size: total } = parseCheckpoint(parseNote(certificate).text)
  return { blocks, certificate, done: claimedPlace(blocks.at(-1)!)?.size ?? 0, total }
}
