/** Field keys as the holders keep them: encrypted for their readers. */
import { array, type Json, object } from '../../src/json.ts'
import { readWrappedKeys, type WrappedKey } from '../../src/ledger/key-record.ts'
import { readReply, shortText } from './replies.ts'
import { ask, type Target } from './rpc.ts'

/** The limit of `vault.get`. */
const KEYS_AT_ONCE = 64

type Found = readonly [key: string, readers: readonly WrappedKey[]]

/** Lacks the keys that no reachable holder has. */
export async function wrappedKeys(
  target: Target,
  keys: readonly string[],
): Promise<Map<string, readonly WrappedKey[]>> {
  const found: Found[] = []
  for (let at = 0; at < keys.length; at += KEYS_AT_ONCE) {
    const reply = await ask(target, 'vault.get', { keys: keys.slice(at, at + KEYS_AT_ONCE) })
    found.push(...readReply(reply, foundIn))
  }
  return new Map(found)
}

function foundIn(value: Json): Found[] {
  return array(object(value, 'The response').keys, '"keys"', 0, KEYS_AT_ONCE).flatMap((item) => {
    const { key, readers } = object(item, 'A key')
    return readers === undefined ? [] : [[shortText(key, '"key"'), readWrappedKeys(readers)] as const]
  })
}
