/** Recognizes the submitters that call the erasure key store without a token. */
import { fromBase64 } from '../../../src/bytes.ts'
import { keyId } from '../../../src/crypto/keys.ts'
import { RefusedError } from '../../../src/errors.ts'
import { instant } from '../../../src/json.ts'
import { type Entry, signatureCheck, verifyAll } from '../../../src/ledger/entry.ts'
import { leavesOf } from '../../../src/ledger/group.ts'
import { memberFromJson, type Submitter } from '../../../src/ledger/member.ts'
import {
  type RequestSignature,
  type VaultRequest,
  vaultRequestMessage,
} from '../../../src/ledger/vault-request.ts'
import { opensslSuite } from '../../crypto/openssl.ts'
import type { Kernel } from '../../kernel/kernel.ts'

/** How long somebody who has seen a signed request can repeat it. */
const REQUEST_AGE_MS_MAX = 600_000

type Ports = Pick<Kernel, 'reader' | 'ledger' | 'clock'>

/** The submitters' keys, read anew after each change of the members. */
export class SubmitterKeys {
  readonly #kernel: Ports
  #sequence = -1
  #keys = new Map<string, Submitter>()

  constructor(kernel: Ports) {
    this.#kernel = kernel
  }

  /** Throws RefusedError unless a submitter of this ledger has signed the entry or group, and it names these keys. */
  async ofEntry(entry: Entry, ids: readonly string[]): Promise<Submitter> {
    const { envelope } = entry
    const [signature] = envelope.signatures
    const signer = this.#submitters().get(signature!.keyid)
    if (!signer) throw new RefusedError('unknown-key', 'No submitter of this ledger has signed the entry.')
    if (!(await verifyAll(opensslSuite, [signatureCheck(envelope, 0, signer.key)])))
      throw new RefusedError('bad-signature', 'The signature of the entry does not verify.')
    const payloads = leavesOf(entry).map((leaf) => new TextDecoder().decode(leaf.envelope.payload))
    if (!ids.every((id) => payloads.some((payload) => payload.includes(id))))
      throw new RefusedError('not-permitted', 'The entry has no field that is encrypted with this key.')
    return signer
  }

  /** Throws RefusedError unless a submitter of this ledger has signed the request just now. */
  async ofRequest(request: VaultRequest, { keyid, time, sig }: RequestSignature): Promise<Submitter> {
    const { ledger, clock } = this.#kernel
    const signer = this.#submitters().get(keyid)
    if (!signer) throw new RefusedError('unknown-key', 'No submitter of this ledger has signed the request.')
    if (Math.abs(instant(time, '"time"') - clock.now()) > REQUEST_AGE_MS_MAX)
      throw new RefusedError(
        'bad-time',
        "The time of the request is more than ten minutes off. Check the sender's clock.",
      )
    if (!(await opensslSuite.verify(signer.key, vaultRequestMessage(ledger, time, request), fromBase64(sig))))
      throw new RefusedError('bad-signature', 'The signature of the request does not verify.')
    return signer
  }

  #submitters(): ReadonlyMap<string, Submitter> {
    const { sequence, members } = this.#kernel.reader.view().membership
    if (sequence !== this.#sequence) {
      const found = members.map((member) => memberFromJson(member))
      this.#keys = new Map(
        found.flatMap((member) => (member.kind === 'submitter' ? [[keyId(member.key), member]] : [])),
      )
      this.#sequence = sequence
    }
    return this.#keys
  }
}
