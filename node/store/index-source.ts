/** Derives index records again from the applied blocks. */
import { decodeFacts } from './block-facts.ts'
import { checkedKv, sealValue } from './checked-kv.ts'
import { lookupWrites } from './derived.ts'
import type { BlockSource } from './index/ports.ts'
import { blockKey, factsKey } from './keys.ts'
import type { Kv } from './kv.ts'
import { toBinary } from './leveldb/coding.ts'
import { decodePaced, entriesPaced, unlessCorrupt } from './paced-reads.ts'
import { damaged } from './store-error.ts'

/** @param raw the Kv below the index and the checksums */
export function blockSource(raw: Kv): BlockSource {
  const kv = checkedKv(raw)
  const hash = async (height: number) => {
    const facts = await unlessCorrupt(kv.get(factsKey(height)))
    if (!facts) throw damaged('The facts of an applied block are corrupt or missing.', { height })
    return decodeFacts(height, facts).hash
  }
  return {
    hash,
    async extend(part, paced) {
      const height = part.to + 1
      const bytes = await unlessCorrupt(kv.get(blockKey(height)))
      const block = bytes && (await decodePaced(bytes, paced))
      if (!block || block.id !== (await hash(height))) {
        throw damaged('An applied block is corrupt or missing.', { height })
      }
      const entries = await entriesPaced(block, paced)
      const writes = await paced(() => lookupWrites({ block, entries }))
      for (const { key, value } of writes) part.set(toBinary(key), toBinary(sealValue(key, value!)))
      part.to = height
    },
  }
}
