/** A ledger in memory that closes its epochs as validators do, and serves them. Only genesis and certificates are really signed. */
import { rpcError } from '../../node/api/errors.ts'
import { opensslSuite } from '../../node/crypto/openssl.ts'
import { storeFiles } from '../../node/sinks/tiles/store-files.ts'
import { utf8 } from '../../src/bytes.ts'
import { keyId } from '../../src/crypto/keys.ts'
import { extend, genesisState } from '../../src/ledger/chain.ts'
import { encodeChange } from '../../src/ledger/change.ts'
import { decodeEnvelope, encodeEnvelope, envelopeToJson, signEnvelope } from '../../src/ledger/dsse.ts'
import { decodeEntry, signEntry } from '../../src/ledger/entry.ts'
import { firstEpochStart, OpenEpoch } from '../../src/ledger/epoch.ts'
import { encodeEpochPayload, epochRecordToJson } from '../../src/ledger/epoch-record.ts'
import { rowsInMemory } from '../../src/ledger/epoch-rows.ts'
import { createGenesis, FOUNDING_LIMITS } from '../../src/ledger/genesis.ts'
import { policyOf } from '../../src/ledger/membership.ts'
import { PAYLOAD_TYPES } from '../../src/ledger/payload-types.ts'
import { epochProofToJson } from '../../src/light/complete-file.ts'
import { queryFromJson } from '../../src/light/complete-question.ts'
import { proveEpoch } from '../../src/light/complete-rows.ts'
import { printPolicy } from '../../src/notes/policy.ts'
import {
  ADA,
  ALICE,
  adminSigner,
  blankSigner,
  blockOn,
  CI,
  EVENT,
  LEDGER,
  nodeSigner,
  PARAMETERS,
  submitterSigner,
} from '../ledger/fixture.ts'
import { certify, fillStore } from '../store/fixture.ts'
import { memoryKv } from './memory-kv.ts'

export const ANYTHING = { ...CI, sources: ['*'], types: ['*'] }
const PAGE_EPOCHS = 3
let founded: ReturnType<typeof createGenesis> | undefined

export class EpochLedger {
  genesis
  readonly blocks = []
  /** `{record, rows, leaf}`; the leaf of an epoch is in the second block after it. */
  readonly epochs = []
  /** Gives the record that colluding validators sign. */
  forge = (record) => record
  #state
  #open
  #ids = 0

  static async found(): Promise<EpochLedger> {
    founded ??= createGenesis(
      { ...PARAMETERS, limits: FOUNDING_LIMITS },
      [ALICE, ADA, ANYTHING],
      [adminSigner],
    )
    const ledger = new EpochLedger()
    ledger.genesis = await founded
    ledger.#state = genesisState(ledger.genesis)
    ledger.#open = new OpenEpoch(firstEpochStart())
    const { seal, leaves } = ledger.genesis.block
    const keyed = leaves
      .slice(0, -1)
      .map((leaf) => ({ payloadType: decodeEnvelope(leaf).payloadType, claims: [] }))
    ledger.#open.add({ seal, leaves: keyed, rules: ledger.#state.membership.rules })
    return ledger
  }

  get size(): number {
    return this.#state.size
  }

  /** An event, or a list of them as a batch. */
  events(content, signer = submitterSigner) {
    const whole = (event) => ({ ...EVENT, id: `event-${this.#ids++}`, ...event })
    const [type, json] = Array.isArray(content)
      ? [PAYLOAD_TYPES.batch, content.map(whole)]
      : [PAYLOAD_TYPES.event, whole(content)]
    return signEntry(type, utf8(JSON.stringify(json)), blankSigner(signer))
  }

  statement(statement) {
    const json = { _type: 'https://in-toto.io/Statement/v1', ...statement, predicate: { run: this.#ids++ } }
    return signEntry(PAYLOAD_TYPES.inToto, utf8(JSON.stringify(json)), blankSigner(submitterSigner))
  }

  decision(event) {
    const json = { ...EVENT, id: `event-${this.#ids++}`, ledger: LEDGER, ...event }
    return signEntry(PAYLOAD_TYPES.decision, utf8(JSON.stringify(json)), blankSigner(adminSigner))
  }

  admission(put) {
    return this.#change({ put })
  }

  removal(name: string) {
    return this.#change({ remove: name })
  }

  #change(what) {
    const sequence = this.#state.membership.sequence + 1
    const change = { ledger: LEDGER, sequence, cosigners: 1, adminQuorum: 1, what }
    return signEntry(PAYLOAD_TYPES.change, encodeChange(change), adminSigner)
  }

  /** Appends a block with these entries, and with the leaves of the epochs that have ended. */
  async append(time: number, ...signing): Promise<void> {
    const entries = await Promise.all(signing)
    const signers = [{ keyid: keyId(nodeSigner.publicKey), signer: blankSigner(nodeSigner) }]
    for (const epoch of this.epochs.filter(({ leaf }) => leaf === undefined)) {
      const payload = encodeEpochPayload({ ledger: LEDGER, record: this.forge(epoch.record) })
      epoch.leaf = this.size + entries.length
      entries.push(decodeEntry(encodeEnvelope(await signEnvelope(PAYLOAD_TYPES.epoch, payload, signers))))
    }
    const block = await blockOn(this.#state, entries, { time })
    const leaves = entries.map(({ envelope: { payloadType, signatures }, claims }) => {
      const submitter = this.#state.membership.submitterByKeyId.get(signatures[0].keyid)?.name
      return { payloadType, claims, submitter }
    })
    const keyed = { seal: block.seal, leaves, rules: this.#state.membership.rules }
    if (this.#open.endsBefore(keyed)) {
      this.epochs.push({ ...this.#open.closeAtOnce(time) })
      this.#open = this.#open.next(this.epochs.at(-1).record)
    }
    this.#open.add(keyed)
    this.blocks.push({ block, entries })
    this.#state = extend(this.#state, block, entries)
  }

  /** The files of the log, and the JSON-RPC methods of a node. `paths` and `calls` note what was requested. */
  async serve() {
    const store = await fillStore(memoryKv(), this)
    const { size, root } = store.tip
    await store.certificates.setNewest(await certify(size, root, Math.ceil(this.#state.time / 1_000)), size)
    const files = await storeFiles(store)
    const [paths, calls, now] = [[], [], this.#state.time]
    const read = (path) => {
      paths.push(path)
      return files(path)
    }
    const call = async (method, params) => {
      calls.push([method, params])
      return this.#answer(method, params)
    }
    const policy = printPolicy(policyOf(LEDGER, this.genesis.membership))
    return { source: { read, policy, suite: opensslSuite, now: () => now }, call, paths, calls }
  }

  #answer(method, params) {
    const blocks = [this.genesis.block, ...this.blocks.map(({ block }) => block)]
    const json = (leaf) => envelopeToJson(decodeEnvelope(leaf))
    if (method === 'checkpoint.get') return { size: this.size }
    if (method === 'block.get') {
      if (!blocks[params.height]) throw rpcError('not-found', 'There is no such block.')
      return { seal: json(blocks[params.height].leaves.at(-1)) }
    }
    if (method === 'entry.get') {
      const { seal, leaves } = blocks.findLast(({ seal }) => seal.firstIndex <= params.index)
      return { height: seal.height, entry: json(leaves[params.index - seal.firstIndex]) }
    }
    if (method !== 'entry.complete') throw rpcError('method-not-found', `There is no method ${method}.`)
    const final = this.epochs.filter(({ leaf }) => leaf !== undefined)
    const reaching = (time) => final.find(({ record }) => record.after >= Date.parse(time))?.record.number
    const first = params.next ?? reaching(params.from) ?? final.length
    const last = reaching(params.to) ?? final.length - 1
    const page = final.slice(first, Math.min(last + 1, first + PAGE_EPOCHS))
    const questions = params.questions.map(queryFromJson)
    return {
      active: true,
      reach: final.length > 0 ? epochRecordToJson(final.at(-1).record).after : undefined,
      epochs: page.map(({ record, rows }) =>
        epochProofToJson(proveEpoch(record, rowsInMemory(rows), questions)),
      ),
      gone: [],
      leaf: page.length > 0 ? { index: page.at(-1).leaf } : undefined,
      next: first + PAGE_EPOCHS <= last ? first + PAGE_EPOCHS : undefined,
    }
  }
}
