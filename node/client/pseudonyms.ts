/** Derives the pseudonyms of a person, for a caller who has the private key of a current reader. */
import { toHex } from '../../src/bytes.ts'
import type { ReaderKey } from '../../src/crypto/sealing-suite.ts'
import { array, object } from '../../src/json.ts'
import { readWrappedKeys, unwrapKey } from '../../src/ledger/key-record.ts'
import { PADDING_SALT, PERSON_SALTS_MAX, PSEUDONYM_LABEL, pseudonymOf } from '../../src/ledger/pseudonym.ts'
import { sealing } from '../crypto/sealing.ts'
import { OperationError } from '../platform/operation-error.ts'
import { readReply } from './replies.ts'
import { ask, type Target } from './rpc.ts'

export interface Pseudonym {
  readonly pseudonym: string
  /** In hex. With it, anybody can check that the pseudonym is this person's, even after the erasure. */
  readonly salt: string
}

/**
 * Empty if the person is unknown or erased. A faulty node can omit a pseudonym, but cannot name that of somebody else.
 * Throws OperationError `refused` if the key is not that of a current reader.
 */
export async function pseudonymsOf(
  target: Target,
  subject: string,
  readerKey: ReaderKey,
): Promise<Pseudonym[]> {
  const wrapped = readReply(await ask(target, 'vault.pseudonyms', { subject }), (value) =>
    array(object(value, 'The response').salts, '"salts"', 1, PERSON_SALTS_MAX).map(readWrappedKeys),
  )
  const salts = wrapped.map((readers) => {
    const salt = unwrapKey(sealing, readers, readerKey, PSEUDONYM_LABEL)
    if (salt) return toHex(salt)
    const message =
      'This is not the key of a current reader, so it cannot look up a person. "qat privacy vault show" lists the readers.'
    throw new OperationError('refused', message)
  })
  return [...new Set(salts)]
    .filter((salt) => salt !== PADDING_SALT)
    .map((salt) => ({ pseudonym: pseudonymOf(salt, subject), salt }))
}
