/** A small ledger with epochs, and honest and forged proofs of completeness from it. Every run gives the same bytes. */
import { utf8 } from '../../src/bytes.ts'
import { sha256 } from '../../src/crypto/hash.ts'
import { keyId } from '../../src/crypto/keys.ts'
import { canonicalJson } from '../../src/json.ts'
import { sealBlock } from '../../src/ledger/block.ts'
import { encodeEnvelope, signEnvelope } from '../../src/ledger/dsse.ts'
import { signEntry } from '../../src/ledger/entry.ts'
import { EPOCH_REQUEST_TYPE, firstEpochStart, OpenEpoch } from '../../src/ledger/epoch.ts'
import { encodeEpochPayload } from '../../src/ledger/epoch-record.ts'
import { POSTING_BYTES, rowsInMemory } from '../../src/ledger/epoch-rows.ts'
import { createGenesis } from '../../src/ledger/genesis.ts'
import { policyOf } from '../../src/ledger/membership.ts'
import { PAYLOAD_TYPES, SUBMITTED } from '../../src/ledger/payload-types.ts'
import { COMPLETE_FILE, encodeCompleteFile } from '../../src/light/complete-file.ts'
import { proveEpoch } from '../../src/light/complete-rows.ts'
import { SET_FILE } from '../../src/light/handed-proof.ts'
import { readLeaf } from '../../src/light/leaf.ts'
import { encodeProofSet } from '../../src/light/proof-set.ts'
import { leafHash } from '../../src/merkle/hash.ts'
import { printPolicy } from '../../src/notes/policy.ts'
import {
  ADA,
  ALICE,
  adminSigner,
  blankSigner,
  CI,
  cosigner,
  EVENT,
  LEDGER,
  nodeSigner,
  PARAMETERS,
  submitterSigner,
  TIME,
} from '../ledger/fixture.ts'
import { certify, LEAF, treeOf } from '../light/fixture.ts'

export const HOUR = 3_600_000
export const DAY = 24 * HOUR

/** What a node's builder makes of these blocks. The last block is in no epoch. */
export function epochsOf(blocks) {
  const closed = []
  let open = new OpenEpoch(firstEpochStart())
  for (const block of blocks) {
    if (open.endsBefore(block)) {
      closed.push(open.closeAtOnce(block.seal.time))
      open = open.next(closed.at(-1).record)
    }
    open.add(block)
  }
  return closed
}

/** The content of `complete.json`, as an honest node selects it. */
export function answer(epochs, { questions, from, to }) {
  const first = epochs.findIndex(({ record }) => record.after >= from)
  const last = epochs.findIndex(({ record }) => record.after >= to)
  const proofs = epochs
    .slice(first, last + 1)
    .map(({ record, rows }) => proveEpoch(record, rowsInMemory(rows), questions))
  return { questions, from, to, epochs: proofs }
}

export function keyedBlock({ seal, leaves }) {
  const keyed = leaves.slice(0, -1).map((bytes) => {
    const { envelope, claims } = readLeaf(bytes)
    const { payloadType } = envelope
    return { payloadType, claims, submitter: SUBMITTED.includes(payloadType) ? CI.name : undefined }
  })
  return { seal, leaves: keyed }
}

const deploy = (subject) => ({ source: '/cd', type: 'deploy', subject })
const salary = { source: '/hr', type: 'salary', subject: 'payroll' }
const build = (subject) => ({ source: '/ci', type: 'build', subject })

/** Blocks after genesis, which is at noon: time, and entries by name. A list of events is a batch. */
const STORY = [
  [TIME + HOUR, { early: deploy('web'), pay1: salary }],
  [TIME + DAY, { first: deploy('web'), built: build('web'), api: deploy('api') }],
  [TIME + 2 * DAY, { middle: deploy('web'), pay2: salary }],
  [TIME + 2 * DAY + HOUR, { batch: [deploy('web'), deploy('api'), deploy('web')] }],
  [TIME + 3 * DAY, {}],
  [
    TIME + 4 * DAY,
    { last: deploy('web'), wide: { source: '/cd', type: 'deploy.\u{1F680}', subject: '\u{FF5E}' } },
  ],
  [
    TIME + 4 * DAY + HOUR,
    { late: deploy('web'), request: { source: '/epochs', type: EPOCH_REQUEST_TYPE, subject: 'epoch' } },
  ],
  [TIME + 5 * DAY, {}],
]

async function makeLedger() {
  const genesis = await createGenesis(
    PARAMETERS,
    [ALICE, ADA, { ...CI, sources: ['*'], types: ['*'] }],
    [adminSigner],
  )
  const blocks = [genesis.block]
  const signers = [{ keyid: keyId(nodeSigner.publicKey), signer: blankSigner(nodeSigner) }]
  const append = async (time, leaves) => {
    const { seal, leafHashes } = blocks.at(-1)
    const firstIndex = seal.firstIndex + seal.count + 1
    const place = { ledger: LEDGER, height: blocks.length, term: 1, proposer: 'ada', firstIndex, time }
    const hashed = leaves.map((bytes) => ({ bytes, hash: leafHash(bytes) }))
    blocks.push(await sealBlock({ ...place, previous: leafHashes.at(-1) }, hashed, signers))
    return leaves.map((_, i) => firstIndex + i)
  }
  const at = {}
  for (const [time, entries] of STORY) {
    const leaves = []
    for (const [name, content] of Object.entries(entries)) {
      const events = [content].flat().map((event, i) => ({ ...EVENT, ...event, id: `${name}-${i}` }))
      const [type, json] = Array.isArray(content)
        ? [PAYLOAD_TYPES.batch, events]
        : [PAYLOAD_TYPES.event, events[0]]
      leaves.push((await signEntry(type, utf8(JSON.stringify(json)), submitterSigner)).bytes)
    }
    const indexes = await append(time, leaves)
    for (const [i, name] of Object.keys(entries).entries()) at[name] = indexes[i]
  }
  const epochs = epochsOf(blocks.map(keyedBlock))
  const epochLeaf = async (ledger, record) =>
    encodeEnvelope(await signEnvelope(PAYLOAD_TYPES.epoch, encodeEpochPayload({ ledger, record }), signers))
  const closing = TIME + 5 * DAY + 1_000
  const epochLeaves = await append(
    closing,
    await Promise.all(epochs.map(({ record }) => epochLeaf(LEDGER, record))),
  )
  // No honest quorum signs this one.
  const [foreignLeaf] = await append(closing, [await epochLeaf('audit.example/other', epochs[4].record)])
  const tree = treeOf(blocks.flatMap(({ leaves }) => leaves))
  const certificate = await certify(tree.checkpoint, cosigner, closing / 1_000 + 1)
  const seals = blocks.map(({ seal }) => seal.firstIndex + seal.count)
  const policy = utf8(printPolicy(policyOf(LEDGER, genesis.membership)))
  /** The files of a proof with this `complete.json`, and a proof set of these indexes. */
  const filesOf = (file, indexes) => {
    const records = [
      LEAF.parameters,
      LEAF.submitter,
      ...indexes.map((index) => seals.find((seal) => seal >= index)),
    ]
    const set = encodeProofSet(certificate, indexes, [...indexes, ...records].map(tree.placed))
    return {
      [COMPLETE_FILE]: file instanceof Uint8Array ? file : encodeCompleteFile(file),
      [SET_FILE]: set,
      policy,
    }
  }
  return { at, epochs, epochLeaves, foreignLeaf, policy, filesOf }
}

let ledger: ReturnType<typeof makeLedger> | undefined

export function epochLedger() {
  ledger ??= makeLedger()
  return ledger
}

/** All deployments of `web` on the four days after genesis, until before the last two of them. */
export const INQUIRY = {
  questions: [{ type: 'deploy', subject: 'web' }],
  from: TIME + DAY,
  to: TIME + 4 * DAY + HOUR,
}

/**
 * `{name, files, list, notShown}` for valid proofs, and `{name, files, refusal}` for the others: `false` if the proof is
 * false, `malformed` if a file is not in its format. `files` has the policy to verify with. Each expected list is
 * written down from the story above.
 */
export async function completenessCases() {
  const { at, epochs, epochLeaves, foreignLeaf, filesOf } = await epochLedger()
  const leafOf = (file) => epochLeaves[file.epochs.at(-1).record.number]
  const cases = []
  const valid = (name, changes, names, shown = names) => {
    const file = answer(epochs, { ...INQUIRY, ...changes })
    const indexOf = (each) => at[each] ?? each
    const [list, given] = [names.map(indexOf), shown.map(indexOf)]
    const notShown = list.filter((index) => !given.includes(index))
    cases.push({ name, files: filesOf(file, [...given, leafOf(file)]), list, notShown })
  }
  const ask = (...questions) => ({ questions })
  const web = ['first', 'middle', 'batch', 'last']
  valid('type and subject', {}, web)
  valid('list only', {}, web, [])
  valid('one entry not shown', {}, web, ['first', 'batch', 'last'])
  valid('subject', ask({ subject: 'web' }), ['first', 'built', 'middle', 'batch', 'last'])
  valid('source', ask({ source: '/hr' }), ['pay2'])
  valid('pattern', ask({ type: 'deploy.*' }), ['wide'])
  valid('pattern that begins with a star', ask({ source: '*i', type: '*d' }), ['built'])
  valid('no match', ask({ subject: 'w*' }), [])
  valid('prefix of a value', ask({ type: 'deplo' }, { submitter: 'c' }), [])
  valid('two questions', ask({ subject: 'api' }, { source: '/hr' }), ['api', 'pay2', 'batch'])
  valid('submitter', { ...ask({ submitter: 'ci' }), from: 0, to: TIME + DAY }, ['early', 'pay1'])
  valid('member records', { ...ask({ payloadType: PAYLOAD_TYPES.member }), from: 0 }, [1, 2, 3])
  valid('one millisecond later', { from: INQUIRY.from + 1, to: INQUIRY.to + 1 }, [
    'middle',
    'batch',
    'last',
    'late',
  ])
  valid('day without entries', { from: TIME + 3 * DAY, to: TIME + 4 * DAY }, [])

  const honest = answer(epochs, INQUIRY)
  const leaf = leafOf(honest)
  const without = (...names) => web.filter((name) => !names.includes(name)).map((name) => at[name])
  const forged = (name, changes, indexes = [leaf]) =>
    cases.push({ name, files: filesOf({ ...honest, ...changes }, indexes), refusal: 'false' })
  const inEpoch = (number, change) => ({
    epochs: honest.epochs.map((epoch) =>
      epoch.record.number === number ? { ...epoch, ...change(epoch) } : epoch,
    ),
  })
  const inRows = (number, change) =>
    inEpoch(number, ({ rows }) => ({ rows: rows.map((row) => (row.postings ? change(row) : row)) }))
  const hidden = ({ at, key, postings }) => ({ at, key, digest: sha256(postings) })
  const answering = (number, questions) =>
    inEpoch(number, ({ record }) => proveEpoch(record, rowsInMemory(epochs[number].rows), questions))
  const numbered = (test) => ({ epochs: honest.epochs.filter(({ record }) => test(record.number)) })
  forged('first entry left out', inRows(1, hidden), [...without('first'), leaf])
  forged('last entry left out', answering(4, [{ subject: 'absent' }]), [...without('last'), leaf])
  forged(
    'middle entry left out',
    inRows(2, (row) => ({ ...row, postings: row.postings.slice(POSTING_BYTES) })),
    [...without('middle'), leaf],
  )
  forged(
    'event of a batch left out',
    inRows(2, (row) => ({ ...row, postings: row.postings.with(-1, 1) })),
  )
  forged('one condition unanswered', answering(2, [{ subject: 'web' }]))
  forged(
    'epoch without rows',
    inEpoch(2, ({ record }) => ({ rows: [], hashes: [Buffer.from(record.root, 'hex')] })),
  )
  forged(
    'first epoch left out',
    numbered((number) => number > 1),
  )
  forged(
    'middle epoch left out',
    numbered((number) => number !== 2),
  )
  forged(
    'last epoch left out',
    numbered((number) => number < 4),
  )
  forged(
    'last epoch left out, with the earlier leaf',
    numbered((number) => number < 4),
    [epochLeaves[3]],
  )
  forged('epoch twice', { epochs: [honest.epochs[0], ...honest.epochs] })
  forged('period widened at its end', { to: INQUIRY.to + 1 })
  forged('period widened at its start', { ...numbered((number) => number > 0), from: TIME + HOUR })
  forged('period narrowed past a shown entry', { from: INQUIRY.from + 1 }, [...without(), leaf])
  forged('another question', ask({ type: 'deploy', subject: 'api' }))
  forged('postings that nobody asked for', ask({ subject: 'web' }))
  forged(
    'record changed',
    inEpoch(2, ({ record }) => ({ record: { ...record, opened: 0 } })),
  )
  forged(
    'hash left over',
    inEpoch(2, ({ hashes }) => ({ hashes: [...hashes, hashes[0]] })),
  )
  forged(
    'hash missing',
    inEpoch(2, ({ hashes }) => ({ hashes: hashes.slice(0, -1) })),
  )
  forged(
    'rows reversed',
    inEpoch(2, ({ rows }) => ({ rows: rows.toReversed() })),
  )
  forged(
    'row beyond the epoch',
    inEpoch(2, ({ rows, record }) => ({
      rows: [...rows, { ...hidden(epochs[2].rows[0]), key: Uint8Array.of(9), at: record.rows }],
    })),
  )
  forged('entry that is not in the list', {}, [...without(), at.pay2, leaf])
  forged('no epoch leaf', {}, without())
  forged('two epoch leaves', {}, [epochLeaves[3], leaf])
  forged('epoch leaf of another ledger', {}, [foreignLeaf])

  const text = new TextDecoder().decode(encodeCompleteFile(honest))
  const malformed = (name, bytes) => cases.push({ name, files: filesOf(bytes, [leaf]), refusal: 'malformed' })
  const edited = (changes) => canonicalJson({ ...JSON.parse(text), ...changes })
  malformed('line end', utf8(`${text}\n`))
  malformed('cut off', utf8(text.slice(0, -9)))
  malformed('unknown member', edited({ note: 'x' }))
  malformed('no question', edited({ questions: [] }))
  malformed('empty question', edited({ questions: [{}] }))
  malformed('unknown condition', edited({ questions: [{ subject: 'web', text: 'x' }] }))
  malformed('payload type without rows', edited({ questions: [{ payloadType: PAYLOAD_TYPES.seal }] }))
  malformed('no epoch', edited({ epochs: [] }))
  malformed('empty period', edited({ to: JSON.parse(text).from }))
  return cases
}
