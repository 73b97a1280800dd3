/** What a submitter without a token signs to call the erasure key store (FORMATS.md section 14). */
import { utf8 } from '../bytes.ts'
import { sha256 } from '../crypto/hash.ts'
import { pae } from './dsse.ts'
import type { PersonInSource } from './pseudonym.ts'

/** No entry may have this type, so the signature cannot be replayed as one. */
const PAYLOAD_TYPE = 'application/vnd.quantum-audit-trail.vault-request.v1'

/** The limits of one call of `vault.salts`, and of `vault.keep` or `vault.get`. */
export const PEOPLE_PER_CALL_MAX = 1_000
export const KEYS_PER_CALL_MAX = 64

export type VaultRequest =
  | { readonly method: 'vault.salts'; readonly people: readonly PersonInSource[] }
  | { readonly method: 'vault.keep'; readonly ids: readonly string[] }

export type RequestSignature = { readonly keyid: string; readonly time: string; readonly sig: string }

/** The signed bytes. None of the texts can have a line feed. */
export function vaultRequestMessage(ledger: string, time: string, request: VaultRequest): Uint8Array {
  const items =
    'ids' in request ? request.ids : request.people.flatMap(({ source, subject }) => [source, subject])
  return pae(PAYLOAD_TYPE, sha256(utf8([ledger, request.method, time, ...items].join('\n'))))
}
