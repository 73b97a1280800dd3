/**
 * Keeps digests of clear text out of encrypted events. With a digest, anybody could confirm a guess of the encrypted values,
 * also after their erasure.
 */
import { createHmac } from 'node:crypto'
import { join } from 'node:path'
import { isObject, type JsonObject } from '../../../src/json.ts'
import { readOrMakeSecret } from '../../platform/durable-file.ts'

export type DigestKey = Uint8Array | string

const KEY_FILE = 'record-ids.secret'

/** The key of a node or webhook gateway. Its file is created at the first use. */
export function digestKeyIn(dir: string): () => Promise<Uint8Array> {
  let key: Uint8Array | undefined
  return async () => {
    key ??= await readOrMakeSecret(join(dir, KEY_FILE), 32)
    return key
  }
}

/** Stands for a digest in an id, where nothing else tells a repeated record from a new one. */
export function keyedDigest(key: DigestKey, digest: string): string {
  const mac = createHmac('sha256', key).update(`quantum-audit-trail/record-id/v1 ${digest}`)
  return `keyed-${mac.digest('hex').slice(0, 32)}`
}

export const hasKeyedId = ({ id }: JsonObject): boolean => /keyed-[0-9a-f]{32}/.test(String(id))

/** The event under this id, without the digests that its source has added. */
export function withoutDigests({ bodysha256: _, ...event }: JsonObject, id: string): JsonObject {
  if (!isObject(event.data)) return { ...event, id }
  const { sha256: __, ...data } = event.data
  // A CDEvent repeats the id.
  if (isObject(data.context) && data.context.id === event.id) data.context = { ...data.context, id }
  return { ...event, id, data }
}
