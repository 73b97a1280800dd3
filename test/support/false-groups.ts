/** Signed groups that no block may have, each wrong in one respect. They are written without src/ledger/group.ts. */
import { toBase64, toHex, utf8 } from '../../src/bytes.ts'
import { keyId } from '../../src/crypto/keys.ts'
import type { Signer } from '../../src/crypto/suite.ts'
import type { JsonObject } from '../../src/json.ts'
import { encodeEnvelope, signEnvelope } from '../../src/ledger/dsse.ts'
import { PAYLOAD_TYPES } from '../../src/ledger/payload-types.ts'
import { mth } from './naive-tree.ts'

export interface GroupForge {
  readonly ledger: string
  /** A submitter that may log the events. */
  readonly signer: Signer
  /** A key that may not log them. */
  readonly unpermitted: Signer
  /** The key id of a submitter that may log them, too. */
  readonly victim: string
  /** Makes an event with a new id. */
  event(): JsonObject
  randomBytes(length: number): Uint8Array
}

const SIZE = 3

/** The leaves of each false group. */
export const FALSE_GROUPS = {
  'a partial group': async (forge) => (await groupLeaves(forge)).slice(1),
  'a group without its signature leaf': async (forge) => (await groupLeaves(forge)).slice(0, -1),
  'an event of another group': async (forge) =>
    (await groupLeaves(forge)).with(1, (await groupLeaves(forge))[1]!),
  'a group with a shifted position': (forge) => groupLeaves(forge, { position: 2 }),
  'a group with a missing salt': (forge) => groupLeaves(forge, { salt: undefined }),
  'a group that names another signer': (forge) => groupLeaves(forge, {}, forge.victim),
  'a group of a signer without permission': (forge) => groupLeaves({ ...forge, signer: forge.unpermitted }),
  'a group for another ledger': (forge) => groupLeaves({ ...forge, ledger: 'other.example/ledger' }),
  'a group with a forged signature': (forge) => {
    const signer = { publicKey: forge.signer.publicKey, sign: () => forge.signer.sign(utf8('other bytes')) }
    return groupLeaves({ ...forge, signer })
  },
} satisfies Record<string, (forge: GroupForge) => Promise<Uint8Array[]>>

/**
 * The leaves of a group, which is valid by default. The signature covers the changes.
 * @param changed replaces members of "group" in the second event leaf
 * @param named the key id in that leaf
 */
export async function groupLeaves(
  forge: GroupForge,
  changed: object = {},
  named?: string,
): Promise<Uint8Array[]> {
  const { ledger, signer } = forge
  const keyid = keyId(signer.publicKey)
  const events = Array.from({ length: SIZE }, (_, position) => {
    const group = { position, salt: toBase64(forge.randomBytes(16)), size: SIZE }
    const signature =
      position === 1 ? { group: { ...group, ...changed }, keyid: named ?? keyid } : { group, keyid }
    const payload = toBase64(json(forge.event()))
    return json({ payload, payloadType: PAYLOAD_TYPES.event, signatures: [{ ...signature, sig: '' }] })
  })
  const statement = json({ ledger, root: toHex(mth(events)), size: SIZE })
  return [...events, encodeEnvelope(await signEnvelope(PAYLOAD_TYPES.group, statement, [{ keyid, signer }]))]
}

function json(value: object): Uint8Array {
  return utf8(JSON.stringify(value))
}
