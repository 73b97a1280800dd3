import { toHex } from '../../../src/bytes.ts'
import { errorMessage } from '../../../src/errors.ts'
import { count, fields, parseCanonicalJson, texts } from '../../../src/json.ts'
import { decodeBlock } from '../../../src/ledger/block.ts'
import { VALIDATORS_MAX } from '../../../src/limits.ts'
import { corruption, StoreError } from '../base/store-error.ts'
import { checkedKv, sealValue } from './checked-kv.ts'
import { blockKey, META, STORE_VERSION_OF_PLAIN_RAFT, STORE_VERSION_WITHOUT_INDEX_FILES } from './keys.ts'
import type { Kv, KvWrite } from './kv.ts'
import * as meta from './meta.ts'

type Conversion = (kv: Kv) => Promise<KvWrite | undefined>

const CONVERSIONS: Readonly<Record<string, Conversion>> = {
  'The version record': async (kv) =>
    meta.versionWrite(
      meta.readVersion(await need(kv, META.version)).genesis,
      STORE_VERSION_WITHOUT_INDEX_FILES,
    ),
  "Raft's term and vote": async (kv) => {
    const { term } = jsonOf(await need(kv, META.hardState), ['term', 'votedFor'])
    return meta.hardStateWrite({ ...meta.NO_HARD_STATE, term: count(term, '"term"') + 1 })
  },
  'The last block of the log': async (kv) => {
    const last = decodeBlock(await need(kv, blockKey(meta.readLogEnd(await kv.get(META.logEnd)))))
    const { height, term } = last.seal
    return meta.certifiedWrite({ block: { height, term, hash: last.id }, proof: { kind: 'inherited' } })
  },
  'The mark of a recovering node': async (kv) => {
    const mark = await kv.get(META.recovering)
    const without = mark && texts(jsonOf(mark, ['without']).without, '"without"', 0, VALIDATORS_MAX, 255)
    return without && meta.recoveringWrite({ keys: [], why: 'unknown', without })
  },
}

/** The batch that upgrades a store of layout 3, for the Kv above the checksums. Throws StoreError. */
export async function upgradeWrites(kv: Kv): Promise<KvWrite[]> {
  const writes: KvWrite[] = []
  for (const [what, convert] of Object.entries(CONVERSIONS)) {
    const write = await convert(kv).catch((cause: unknown) => {
      throw cause instanceof StoreError
        ? cause
        : corruption(`${what} cannot be read: ${errorMessage(cause)}`, {}, cause)
    })
    if (write) writes.push(write)
  }
  return writes
}

/**
 * Shows a store of layout 3 as it would be after the upgrade, and refuses writes. So it can be checked, backed up and
 * repaired before it is upgraded. A record that cannot be converted stays as it is, for fsck to report.
 * @param raw the Kv below the checksums, as is the result
 */
export async function asUpgraded(raw: Kv): Promise<Kv> {
  const converted = new Map<string, Uint8Array>()
  for (const convert of Object.values(CONVERSIONS)) {
    const write = await convert(checkedKv(raw)).catch(() => undefined)
    if (write?.value) converted.set(toHex(write.key), sealValue(write.key, write.value))
  }
  const shown = (key: Uint8Array) => (key[0] === META.version[0] ? converted.get(toHex(key)) : undefined)
  return {
    ...raw,
    get: async (key) => shown(key) ?? raw.get(key),
    getMany: async (keys) => (await raw.getMany(keys)).map((value, i) => shown(keys[i]!) ?? value),
    write: () => Promise.reject(meta.otherLayout(STORE_VERSION_OF_PLAIN_RAFT)),
  }
}

async function need(kv: Kv, key: Uint8Array): Promise<Uint8Array> {
  const value = await kv.get(key)
  if (value === undefined) throw new Error('It is missing.')
  return value
}

function jsonOf(bytes: Uint8Array, names: readonly string[]) {
  return fields(parseCanonicalJson(bytes, meta.RECORD_BYTES_MAX), 'The record', names)
}
