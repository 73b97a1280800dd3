/** RPC methods of the vault: senders hand in keys, readers get theirs, and admins look up whose keys to destroy. */
import { type Static, Type } from 'typebox'
import { fromHex, toBase64 } from '../../../src/bytes.ts'
import { RefusedError } from '../../../src/errors.ts'
import { type JsonObject, text } from '../../../src/json.ts'
import { entryFromJson } from '../../../src/ledger/entry.ts'
import { wholeGroup } from '../../../src/ledger/group.ts'
import { keyRecordId, READER_GROUPS_MAX, readKeyRecord, wrapKey } from '../../../src/ledger/key-record.ts'
import { matches } from '../../../src/ledger/pattern.ts'
import { PADDING_SALT, PSEUDONYM_LABEL, readPersonInSource } from '../../../src/ledger/pseudonym.ts'
import { KEYS_PER_CALL_MAX, PEOPLE_PER_CALL_MAX } from '../../../src/ledger/vault-request.ts'
import { ATTRIBUTE_BYTES_MAX } from '../../../src/limits.ts'
import { BundleFiles, Envelope, Hash, Index } from '../../api/results.ts'
import { sealing } from '../../crypto/sealing.ts'
import type { Kernel } from '../../kernel/kernel.ts'
import type { Principal } from '../../kernel/service.ts'
import type { CallContext } from '../../rpc/context.ts'
import { type Method, method } from '../../rpc/method.ts'
import { demand, isAllowed } from '../../rpc/roles.ts'
import * as s from '../../rpc/schemas.ts'
import type { Decided } from './decided.ts'
import { SubmitterKeys } from './submitter-keys.ts'
import type { Vault } from './vault.ts'

/** A list of salts is padded to a multiple. */
const PADDED_SALTS = 8
/** A sender whose policy is older than that updates it first: "qat policy update". */
const UPDATES_MAX = 20
const ErasureId = Type.String({ pattern: '^[0-9a-f]{32}$', description: 'Id of an erasure' })

const Wrapped = Type.Array(Type.Object({ reader: Type.String(), wrapped: Type.String() }), {
  minItems: 1,
  maxItems: READER_GROUPS_MAX,
  description: 'The key, encrypted for each group of readers: FORMATS.md section 14',
})

const Name = Type.String({ minLength: 1, maxLength: 1_024 })
const Signed = Type.Object(
  { keyid: Type.String(), time: Type.String(), sig: Type.String() },
  {
    additionalProperties: false,
    description: "A submitter's signature, instead of a token: FORMATS.md section 14",
  },
)

export type RulesView = Static<typeof RulesView>
const RulesView = Type.Object({
  id: Type.Optional(Hash),
  erasedMs: Type.Optional(Type.Integer({ description: 'Time of the last erasure, in ms since 1970' })),
  proof: Type.Optional(BundleFiles),
  updates: Type.Optional(Type.String({ description: 'Membership changes since the policy, base64' })),
})

export function vaultMethods(
  vault: Vault,
  decided: Decided,
  kernel: Pick<Kernel, 'reader' | 'ledger' | 'clock'>,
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
        const erasedMs = await decided.lastErasureMs()
        const state = { id, ...(erasedMs > 0 && { erasedMs }) }
        if (id === known) return state
        const proof = await kernel.reader.bundle(id, since)
        const updates =
          since === undefined ? undefined : await kernel.reader.policyUpdates(since, UPDATES_MAX)
        return { ...state, proof, ...(updates && { updates: toBase64(updates) }) }
      },
    }),
    method({
      name: 'vault.keep',
      summary:
        'Stores the keys of encrypted fields on a majority of their holders, before the event is submitted.',
      params: s.params({
        keys: Type.Array(Type.Unsafe<JsonObject>({ type: 'object', description: 'A key record' }), {
          minItems: 1,
          maxItems: KEYS_PER_CALL_MAX,
        }),
        entry: Type.Optional(Envelope),
        events: Type.Optional(s.EventLeaves),
        signed: Type.Optional(Signed),
      }),
      result: Type.Object({
        erased: Type.Array(Hash, {
          description: 'Keys of persons who have since been erased, which are not stored',
        }),
      }),
      needs: 'nothing',
      errors: ['unauthorized', 'forbidden', 'refused', 'malformed', 'not-found', 'unavailable'],
      waits: true,
      async handle({ keys, entry, events, signed }, context) {
        const records = keys.map(readKeyRecord)
        const senderOf = async (): Promise<Sender> => {
          if (signed)
            return submitters.ofRequest({ method: 'vault.keep', ids: records.map(keyRecordId) }, signed)
          if (entry === undefined || isAllowed(context.visitor(), 'submit')) return holderOfToken(context)
          // Anybody can show an entry, and a gateway signs what others have written.
          if (records.some(({ salt }) => salt !== undefined))
            throw new RefusedError(
              'not-permitted',
              'A key with a salt needs a token or "signed", not an entry.',
            )
          const whole = events ? wholeGroup([...events, entry].map(entryFromJson)) : entryFromJson(entry)
          return submitters.ofEntry(whole, records.map(keyRecordId))
        }
        checkSources(await senderOf(), records)
        return { erased: await vault.keep(records) }
      },
    }),
    method({
      name: 'vault.salts',
      summary: "Gets or creates the salts of people's pseudonyms, in sources that the caller may submit to.",
      params: s.params({
        people: Type.Array(Type.Object({ subject: Name, source: Name }), {
          minItems: 1,
          maxItems: PEOPLE_PER_CALL_MAX,
        }),
        signed: Type.Optional(Signed),
      }),
      result: Type.Object({ salts: Type.Array(Hash) }),
      needs: 'nothing',
      isIdempotent: true,
      errors: ['unauthorized', 'forbidden', 'refused', 'malformed', 'not-found', 'unavailable'],
      waits: true,
      async handle({ people: given, signed }, context) {
        const people = given.map(readPersonInSource)
        const sender = signed
          ? await submitters.ofRequest({ method: 'vault.salts', people }, signed)
          : holderOfToken(context)
        checkSources(sender, people)
        return { salts: await vault.salts(people) }
      },
    }),
    method({
      name: 'vault.pseudonyms',
      summary: "Gets the salts of a person's pseudonyms, encrypted for the current readers.",
      params: s.params({ subject: Name }),
      result: Type.Object({
        salts: Type.Array(Wrapped, { description: 'Padded with salts of zeros: FORMATS.md section 14' }),
      }),
      needs: 'read',
      isIdempotent: true,
      errors: ['malformed', 'not-found', 'unavailable'],
      waits: true,
      async handle({ subject }) {
        const salts = await vault.saltsInUse(text(subject, '"subject"', ATTRIBUTE_BYTES_MAX))
        while (salts.length === 0 || salts.length % PADDED_SALTS > 0) salts.push(PADDING_SALT)
        const { readers } = (await decided.rules())!
        const wrap = (salt: string) =>
          readers.map((to) => wrapKey(sealing, fromHex(salt), to, PSEUDONYM_LABEL))
        return { salts: salts.map(wrap) }
      },
    }),
    method({
      name: 'vault.get',
      summary: 'Gets keys of encrypted fields, encrypted for their readers.',
      params: s.params({ keys: Type.Array(Hash, { minItems: 1, maxItems: KEYS_PER_CALL_MAX }) }),
      result: Type.Object({
        keys: Type.Array(Type.Object({ key: Hash, readers: Type.Optional(Wrapped) }), {
          description: 'Without `readers`, no reachable holder has the key',
        }),
      }),
      needs: 'read',
      errors: ['not-found'],
      waits: true,
      async handle({ keys }) {
        const found = await vault.get(keys)
        return {
          keys: keys.map((key) => ({ key, ...(found.has(key) && { readers: [...found.get(key)!] }) })),
        }
      },
    }),
    method({
      name: 'vault.find',
      summary: 'Finds the keys of a person, and announces the pending erasure to the holders.',
      params: s.params({
        subject: Name,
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
        salted: Type.Record(Type.String(), Type.Object({ time: Type.String(), source: Name, salt: Hash }), {
          description: 'The same for the keys of pseudonymous events, which `times` lacks',
        }),
      }),
      needs: 'manage',
      errors: ['not-found', 'refused', 'unavailable'],
      waits: true,
      async handle({ subject, salt }) {
        const keys = await vault.find({ subject, salt })
        const times: Record<string, string> = {}
        const salted: Record<string, { time: string; source: string; salt: string }> = {}
        for (const [key, record] of await vault.recordsOf(keys)) {
          if (record.salt === undefined) times[key] = record.time
          else salted[key] = { time: record.time, source: record.source!, salt: record.salt }
        }
        return { keys, times, salted }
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

type Sender = Pick<Principal, 'name' | 'sources'>

function holderOfToken(context: CallContext): Sender {
  demand(context.visitor(), 'submit')
  const account = context.principal()
  // A gate submits only its own decisions.
  return account.role === 'gate' ? { ...account, sources: [] } : account
}

/** A salt links a person to events, so a sender may have only those of its own sources. */
function checkSources({ name, sources }: Sender, items: readonly { readonly source?: string }[]): void {
  for (const { source } of items)
    if (source !== undefined && !sources.some((pattern) => matches(pattern, source)))
      throw new RefusedError('not-permitted', `${name} may not log events from ${source}.`)
}
