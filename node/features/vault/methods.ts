/** RPC methods of the vault: senders hand in keys, readers get theirs, and admins look up whose keys to destroy. */
import { type Static, Type } from 'typebox'
import { toBase64 } from '../../../src/bytes.ts'
import { keyId } from '../../../src/crypto/keys.ts'
import type { PublicKey } from '../../../src/crypto/suite.ts'
import { RefusedError } from '../../../src/errors.ts'
import type { JsonObject } from '../../../src/json.ts'
import { type Entry, entryFromJson, signatureCheck, verifyAll } from '../../../src/ledger/entry.ts'
import { leavesOf, wholeGroup } from '../../../src/ledger/group.ts'
import { keyRecordId, READER_GROUPS_MAX, readKeyRecord } from '../../../src/ledger/key-record.ts'
import { memberFromJson } from '../../../src/ledger/member.ts'
import { BundleFiles, Envelope, Hash, Index } from '../../api/results.ts'
import { opensslSuite } from '../../crypto/openssl.ts'
import type { Kernel } from '../../kernel/kernel.ts'
import { type Method, method } from '../../rpc/method.ts'
import { demand, isAllowed } from '../../rpc/roles.ts'
import * as s from '../../rpc/schemas.ts'
import type { Decided } from './decided.ts'
import type { Vault } from './vault.ts'

/** Records in one call, and keys that a reader gets. */
const KEYS_MAX = 64
/** A sender whose policy is older than that updates it first: "qat policy update". */
const UPDATES_MAX = 20
const ErasureId = Type.String({ pattern: '^[0-9a-f]{32}$', description: 'Id of an erasure' })

const Wrapped = Type.Array(Type.Object({ reader: Type.String(), wrapped: Type.String() }), {
  minItems: 1,
  maxItems: READER_GROUPS_MAX,
  description: 'The key, encrypted for each group of readers: FORMATS.md section 14',
})

export type RulesView = Static<typeof RulesView>
const RulesView = Type.Object({
  id: Type.Optional(Hash),
  proof: Type.Optional(BundleFiles),
  updates: Type.Optional(Type.String({ description: 'Membership changes since the policy, base64' })),
})

export function vaultMethods(
  vault: Vault,
  decided: Decided,
  kernel: Pick<Kernel, 'reader'>,
): readonly Method[] {
  const submitters = new SubmitterKeys(kernel)
  return [
    method({
      name: 'vault.rules',
      summary: 'Gets the decision that names the readers and holders of encrypted fields, with its proof.',
      params: s.params({
        since: Type.Optional(Index),
        known: Type.Optional({
          ...Hash,
          description:
            'The decision that the caller already has; if it is current, the response omits the proof',
        }),
      }),
      result: RulesView,
      // Senders who sign themselves have no token.
      needs: 'nothing',
      isIdempotent: true,
      errors: ['not-final'],
      reads: true,
      async handle({ since, known }) {
        const rules = await decided.rules()
        if (!rules) return {}
        const { id } = rules.entry
        if (id === known) return { id }
        const proof = await kernel.reader.bundle(id, since)
        const updates =
          since === undefined ? undefined : await kernel.reader.policyUpdates(since, UPDATES_MAX)
        return { id, proof, ...(updates && { updates: toBase64(updates) }) }
      },
    }),
    method({
      name: 'vault.keep',
      summary:
        'Stores the keys of encrypted fields on a majority of their holders, before the event is submitted.',
      params: s.params({
        keys: Type.Array(Type.Unsafe<JsonObject>({ type: 'object', description: 'A key record' }), {
          minItems: 1,
          maxItems: KEYS_MAX,
        }),
        entry: Type.Optional(Envelope),
        events: Type.Optional(s.EventLeaves),
      }),
      result: Type.Object({
        erased: Type.Array(Hash, {
          description: 'Keys of persons who have since been erased, which are not stored',
        }),
      }),
      needs: 'nothing',
      errors: ['unauthorized', 'forbidden', 'refused', 'malformed', 'not-found', 'unavailable'],
      waits: true,
      async handle({ keys, entry, events }, context) {
        const records = keys.map(readKeyRecord)
        // Either a token may submit, or the sender has signed an entry or a group that names the keys.
        if (entry === undefined || isAllowed(context.visitor(), 'submit')) demand(context.visitor(), 'submit')
        else {
          const signed = events ? wholeGroup([...events, entry].map(entryFromJson)) : entryFromJson(entry)
          await submitters.check(signed, records.map(keyRecordId))
        }
        return { erased: await vault.keep(records) }
      },
    }),
    method({
      name: 'vault.get',
      summary: 'Gets keys of encrypted fields, encrypted for their readers.',
      params: s.params({ keys: Type.Array(Hash, { minItems: 1, maxItems: KEYS_MAX }) }),
      result: Type.Object({
        keys: Type.Array(Type.Object({ key: Hash, readers: Type.Optional(Wrapped) }), {
          description: 'Without `readers`, no reachable holder has the key',
        }),
      }),
      needs: 'read',
      errors: ['not-found'],
      waits: true,
      async handle({ keys }) {
        const found = keys.map(async (key) => {
          const readers = await vault.get(key)
          return { key, ...(readers && { readers: readers.map((each) => ({ ...each })) }) }
        })
        return { keys: await Promise.all(found) }
      },
    }),
    method({
      name: 'vault.find',
      summary: 'Finds the keys of a person, and announces the pending erasure to the holders.',
      params: s.params({
        subject: Type.String({ minLength: 1, maxLength: 1_024 }),
        salt: {
          ...Hash,
          description: 'Random. The id of the erasure is derived from it: FORMATS.md section 14',
        },
      }),
      result: Type.Object({
        keys: Type.Array(Hash),
        times: Type.Record(Type.String(), Type.String(), {
          description:
            'By key, the time in its record. With the result of `vault.get`, it proves whose key it is',
        }),
      }),
      needs: 'manage',
      errors: ['not-found', 'refused', 'unavailable'],
      waits: true,
      async handle({ subject, salt }) {
        const keys = await vault.find({ subject, salt })
        return { keys, times: await vault.timesOf(keys) }
      },
    }),
    method({
      name: 'vault.progress',
      summary: 'Reports which nodes have destroyed the keys of an erasure, and which have not.',
      params: s.params({ erasure: ErasureId }),
      result: Type.Object({ done: Type.Array(Type.String()), pending: Type.Array(Type.String()) }),
      needs: 'read',
      errors: [],
      reads: true,
      handle: ({ erasure }) => decided.progress(erasure),
    }),
  ]
}

/** The submitters' keys, read anew after each change of the members. */
class SubmitterKeys {
  readonly #kernel: Pick<Kernel, 'reader'>
  #sequence = -1
  #keys = new Map<string, PublicKey>()

  constructor(kernel: Pick<Kernel, 'reader'>) {
    this.#kernel = kernel
  }

  /** Throws RefusedError unless a submitter of this ledger has signed the entry or group, and it names these keys. */
  async check(entry: Entry, ids: readonly string[]): Promise<void> {
    const { envelope } = entry
    const [signature] = envelope.signatures
    const signer = this.#submitters().get(signature!.keyid)
    if (!signer) throw new RefusedError('unknown-key', 'No submitter of this ledger has signed the entry.')
    if (!(await verifyAll(opensslSuite, [signatureCheck(envelope, 0, signer)])))
      throw new RefusedError('bad-signature', 'The signature of the entry does not verify.')
    const payloads = leavesOf(entry).map((leaf) => new TextDecoder().decode(leaf.envelope.payload))
    if (!ids.every((id) => payloads.some((payload) => payload.includes(id))))
      throw new RefusedError('not-permitted', 'The entry has no field that is encrypted with this key.')
  }

  #submitters(): ReadonlyMap<string, PublicKey> {
    const { sequence, members } = this.#kernel.reader.view().membership
    if (sequence !== this.#sequence) {
      const found = members.map((member) => memberFromJson(member))
      this.#keys = new Map(
        found.flatMap((member) => (member.kind === 'submitter' ? [[keyId(member.key), member.key]] : [])),
      )
      this.#sequence = sequence
    }
    return this.#keys
  }
}
