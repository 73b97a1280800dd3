/** Derives index records again from the applied blocks. */

import { toBinary } from '../base/coding.ts'
import { decodePaced, entriesPaced, unlessCorrupt } from '../base/paced-reads.ts'
import { corruption } from '../base/store-error.ts'
import { decodeFacts } from '../records/block-facts.ts'
import { checkedKv, sealValue } from '../records/checked-kv.ts'
import { blockKey, factsKey } from '../records/keys.ts'
import type { Kv } from '../records/kv.ts'
import { lookupWrites } from './derived.ts'
import type { BlockSource } from './ports.ts'

/** @param raw the Kv below the index and the checksums */
export function blockSource(raw: Kv): BlockSource {
  const kv = checkedKv(raw)
  const hash = async (height: number) => {
    const facts = await unlessCorrupt(kv.get(factsKey(height)))
    if (!facts) throw corruption('The facts of an applied block are corrupt or missing.', { height })
    return decodeFacts(height, facts).hash
  }
  return {
    hash,
    async extend(part, paced) {
      const height = part.to + 1
      const bytes = await unlessCorrupt(kv.get(blockKey(height)))
      const block = bytes && (await decodePaced(bytes, paced))
      if (!block || block.id !== (await hash(height))) {
        throw corruption('An applied block is corrupt or missing.', { height })
      }
      const entries = await entriesPaced(block, paced)
      const writes = await paced(() => lookupWrites({ block, entries }))
      for (const { key, value } of writes) part.set(toBinary(key), toBinary(sealValue(key, value!)))
      part.to = height
    },
  }
}
