/** A sender's calls of the erasure key store, with its token or signed with its key. */
import { toBase64 } from '../../src/bytes.ts'
import { keyId } from '../../src/crypto/keys.ts'
import type { Signer } from '../../src/crypto/suite.ts'
import { array, formatInstant, type Json, object, texts } from '../../src/json.ts'
import { keyRecordId, keyRecordJson } from '../../src/ledger/key-record.ts'
import { readSalt } from '../../src/ledger/pseudonym.ts'
import {
  KEYS_PER_CALL_MAX,
  PEOPLE_PER_CALL_MAX,
  type VaultRequest,
  vaultRequestMessage,
} from '../../src/ledger/vault-request.ts'
import { inParts } from '../platform/in-parts.ts'
import { readReply } from './replies.ts'
import { askUntil, type Params, type Target } from './rpc.ts'
import type { KeyHolders } from './seal-keys.ts'

export interface VaultCaller {
  readonly target: Target
  readonly ledger: string
  readonly signer: Signer | undefined
  /** For each call, with its retries. */
  readonly timeoutMs: number
}

export function vaultCalls({
  target,
  ledger,
  signer,
  timeoutMs,
}: VaultCaller): Pick<KeyHolders, 'salts' | 'keep'> {
  const { token: _, ...anonymous } = target
  const isHasty = target.retryMs === undefined || target.isOneTry
  const call = async (request: VaultRequest, params: Params<VaultRequest['method']>): Promise<Json> => {
    const time = formatInstant(Date.now())
    const signed = signer && {
      keyid: keyId(signer.publicKey),
      time,
      sig: toBase64(await signer.sign(vaultRequestMessage(ledger, time, request))),
    }
    const all = { ...params, ...(signed && { signed }) }
    return askUntil(signed ? anonymous : target, request.method, () => all, timeoutMs, isHasty)
  }
  return {
    async salts(all) {
      const salts: string[] = []
      for (const people of inParts(all, PEOPLE_PER_CALL_MAX)) {
        const read = (value: Json) =>
          array(object(value, 'The response').salts, '"salts"', people.length, people.length).map(readSalt)
        salts.push(...readReply(await call({ method: 'vault.salts', people }, { people }), read))
      }
      return salts
    },
    async keep(all) {
      const erased = inParts(all, KEYS_PER_CALL_MAX).map(async (records) => {
        const request = { method: 'vault.keep', ids: records.map(keyRecordId) } as const
        return readReply(await call(request, { keys: records.map(keyRecordJson) }), (value) =>
          texts(object(value, 'The response').erased, '"erased"', 0, records.length, 64),
        )
      })
      return (await Promise.all(erased)).flat()
    },
  }
}
