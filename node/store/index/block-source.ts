/** Derives index records again from the applied blocks. */
import { toBinary } from '../base/coding.ts'
import { decodePaced, entriesPaced, unlessCorrupt } from '../base/paced-reads.ts'
import { corruption } from '../base/store-error.ts'
import { decodeFacts } from '../records/block-facts.ts'
import { sealValue } from '../records/checked-kv.ts'
import { factsKey } from '../records/keys.ts'
import { leafWrites } from './derived.ts'
import type { BlockSource, IndexPlace } from './ports.ts'

export function blockSource({ records, blocks }: IndexPlace): BlockSource {
  const hash = async (height: number) => {
    const facts = await unlessCorrupt(records.get(factsKey(height)))
    if (!facts) throw corruption('The facts of an applied block are corrupt or missing.', { height })
    return decodeFacts(height, facts).hash
  }
  return {
    hash,
    async extend(part, paced) {
      const height = part.to + 1
      const bytes = await unlessCorrupt(blocks.get(height))
      const block = bytes && (await decodePaced(bytes, paced))
      if (!block || block.id !== (await hash(height))) {
        throw corruption('An applied block is corrupt or missing.', { height })
      }
      const entries = await entriesPaced(block, paced)
      const writes = await paced(() => leafWrites({ block, entries }).index)
      for (const { key, value } of writes) part.set(toBinary(key), toBinary(sealValue(key, value!)))
      part.to = height
    },
  }
}
