/** Signs, verifies and submits epoch leaves. Through this, a feature can use the node key for nothing else. */
import { keyId } from '../../../src/crypto/keys.ts'
import type { SignatureSuite, Signer } from '../../../src/crypto/suite.ts'
import { epochQuorum } from '../../../src/ledger/chain.ts'
import { encodeEnvelope, pae } from '../../../src/ledger/dsse.ts'
import { decodeEntry } from '../../../src/ledger/entry.ts'
import { type EpochRecord, encodeEpochPayload } from '../../../src/ledger/epoch-record.ts'
import { PAYLOAD_TYPES } from '../../../src/ledger/payload-types.ts'
import type { EpochSignatures } from '../../kernel/epochs.ts'
import { type Intake, ServiceError } from '../../kernel/service.ts'
import type { LedgerStore } from '../../store/ledger-store.ts'

export interface LeafSignaturesPorts {
  readonly store: Pick<LedgerStore, 'genesis' | 'members'>
  readonly nodeKey: Signer
  readonly suite: SignatureSuite
  readonly maySign: () => boolean
  readonly submit: Intake['submit']
}

export class LeafSignatures implements EpochSignatures {
  readonly #ports: LeafSignaturesPorts

  constructor(ports: LeafSignaturesPorts) {
    this.#ports = ports
  }

  signers(): ReturnType<EpochSignatures['signers']> {
    const { newest } = this.#ports.store.members
    return { names: newest.validators.map(({ name }) => name), quorum: epochQuorum(newest) }
  }

  get maySign(): boolean {
    return this.#ports.maySign()
  }

  async sign(record: EpochRecord): Promise<Uint8Array> {
    if (!this.maySign) throw new ServiceError('unavailable', 'This node may not sign epochs at the moment.')
    return this.#ports.nodeKey.sign(pae(PAYLOAD_TYPES.epoch, this.#payload(record)))
  }

  async verify(record: EpochRecord, validator: string, signature: Uint8Array): Promise<boolean> {
    const { store, suite } = this.#ports
    const key = store.members.newest.validatorByName.get(validator)?.nodeKey
    return key !== undefined && suite.verify(key, pae(PAYLOAD_TYPES.epoch, this.#payload(record)), signature)
  }

  async submit(
    record: EpochRecord,
    given: ReadonlyMap<string, Uint8Array>,
    timeoutMs: number,
  ): Promise<void> {
    const { store, submit } = this.#ports
    // If the members have changed since, admission refuses the leaf.
    const signatures = store.members.newest.validators.flatMap(({ name, nodeKey }) => {
      const sig = given.get(name)
      return sig ? [{ keyid: keyId(nodeKey), sig }] : []
    })
    const leaf = encodeEnvelope({
      payloadType: PAYLOAD_TYPES.epoch,
      payload: this.#payload(record),
      signatures,
    })
    await submit(decodeEntry(leaf), 'final', timeoutMs)
  }

  #payload(record: EpochRecord): Uint8Array {
    return encodeEpochPayload({ ledger: this.#ports.store.genesis.parameters.ledger, record })
  }
}
