/** Epochs and their proofs against a plain scan of random ledgers, and the rules for where an epoch ends. */

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { sha256 } from '../../src/crypto/hash.ts'
import { QatError } from '../../src/errors.ts'
import { EPOCH_LIMITS, EPOCH_REQUEST_TYPE } from '../../src/ledger/epoch.ts'
import { epochRecordHash } from '../../src/ledger/epoch-record.ts'
import { rootOfRows, rowsInMemory } from '../../src/ledger/epoch-rows.ts'
import { PAYLOAD_TYPES } from '../../src/ledger/payload-types.ts'
import { listComplete } from '../../src/light/complete.ts'
import { decodeCompleteFile, encodeCompleteFile } from '../../src/light/complete-file.ts'
import { EVENT, exampleBlock, exampleGenesis, TIME } from '../ledger/fixture.ts'
import { mth } from '../support/naive-tree.ts'
import { seededRandom } from '../support/seeded-random.ts'
import { answer, DAY, epochsOf, keyedBlock } from './fixture.ts'

/** Values that begin with others, that have stars, and that JavaScript sorts differently from their bytes. */
const VALUES = ['a', 'ab', 'a*', 'a b', 'b', 'ba', '\u{FF5E}', '\u{1F600}', '\u{1F600}a', 'é']
const PATTERNS = [...VALUES, '*', '*a', 'a*b', '\u{1F600}*', 'c', '*b*']
const NAMES = ['ci', 'ci-2', 'c']
const REQUEST = { source: '/epochs', type: EPOCH_REQUEST_TYPE, subject: 'epoch' }

function dice(seed) {
  const random = seededRandom(seed)
  const below = (n) => Buffer.from(random(4)).readUInt32BE() % n
  return { below, pick: (items) => items[below(items.length)] }
}

function entry(claims, submitter = 'ci') {
  return { payloadType: PAYLOAD_TYPES.batch, claims, submitter }
}

function chainOf(contents) {
  let firstIndex = 0
  return contents.map(([time, leaves]) => {
    const seal = { firstIndex, count: leaves.length, time }
    firstIndex += leaves.length + 1
    return { seal, leaves }
  })
}

function randomChain({ below, pick }) {
  let time = 1_000 * DAY
  const claim = () =>
    below(25) === 0 ? REQUEST : { source: pick(VALUES), type: pick(VALUES), subject: pick(VALUES) }
  const leaf = () =>
    below(12) === 0
      ? { payloadType: PAYLOAD_TYPES.decision, claims: [claim()] }
      : entry(Array.from({ length: 1 + below(3) }, claim), pick(NAMES))
  const contents = Array.from({ length: 25 }, () => {
    time += pick([0, 0, 1, 60_000, DAY / 3, 2 * DAY])
    return [time, Array.from({ length: below(4) }, leaf)]
  })
  return chainOf([...contents, [time + DAY, []]])
}

function randomInquiry({ below, pick }, chain) {
  const choices = {
    source: PATTERNS,
    type: PATTERNS,
    subject: VALUES,
    submitter: NAMES,
    payloadType: [PAYLOAD_TYPES.decision],
  }
  const condition = () => {
    const name = pick(['source', 'source', 'type', 'type', 'subject', 'subject', 'submitter', 'payloadType'])
    return { [name]: pick(choices[name]) }
  }
  const questions = Array.from({ length: 1 + below(2) }, () => ({
    ...condition(),
    ...(below(2) && condition()),
  }))
  const instant = () => pick(chain.slice(0, -1)).seal.time + below(3) - 1
  const [from, to] = [instant(), instant()].sort((a, b) => a - b)
  return { questions, from, to: to + Number(from === to) }
}

/** Shares no code with the index. */
function scan(chain, { questions, from, to }) {
  const fits = (pattern = '*', text) => new RegExp(`^${pattern.split('*').join('.*')}$`, 'u').test(text)
  const answers = ({ source, type, subject, submitter, payloadType }, leaf) =>
    leaf.claims.some((claim) => fits(source, claim.source) && fits(type, claim.type)) &&
    (!subject || leaf.claims.some((claim) => claim.subject === subject)) &&
    (!submitter || leaf.submitter === submitter) &&
    (!payloadType || leaf.payloadType === payloadType)
  return chain
    .filter(({ seal }) => seal.time >= from && seal.time < to)
    .flatMap(({ seal, leaves }) =>
      leaves.flatMap((leaf, i) =>
        questions.some((each) => answers(each, leaf)) ? [[seal.firstIndex + i, seal.time]] : [],
      ),
    )
}

function listed(file, signed) {
  return listComplete(decodeCompleteFile(encodeCompleteFile(file)), signed).map(({ index, time }) => [
    index,
    time,
  ])
}

function mutate(roll, chain, file) {
  const { below, pick } = roll
  const dropOne = (items) => items.toSpliced(below(items.length || 1), 1)
  const at = below(file.epochs.length)
  const inEpoch = (change) => ({
    epochs: file.epochs.with(at, { ...file.epochs[at], ...change(file.epochs[at]) }),
  })
  const inRows = (change) =>
    inEpoch(({ rows }) => ({ rows: rows.map((row) => (row.postings && below(2) ? change(row) : row)) }))
  const other = randomInquiry(roll, chain)
  const mutations = [
    () => ({ epochs: dropOne(file.epochs) }),
    () => ({ questions: other.questions }),
    () => ({ from: other.from }),
    () => ({ to: other.to }),
    () => inEpoch(({ rows }) => ({ rows: dropOne(rows) })),
    () =>
      inEpoch(({ record }) =>
        answer(epochsOf(chain), { ...file, questions: other.questions }).epochs.find(
          (each) => each.record.number === record.number,
        ),
      ),
    () => inRows(({ at, key, postings }) => ({ at, key, digest: sha256(postings) })),
    () => inRows((row) => ({ ...row, postings: row.postings.slice(10) })),
    () => inRows((row) => ({ ...row, at: row.at + 1 })),
  ]
  return { ...file, ...pick(mutations)() }
}

describe('epochs', function () {
  this.timeout(30_000)

  it('give the list of a plain scan, and a changed proof is refused or still right', () => {
    const seen = { entries: 0, refused: 0 }
    for (let seed = 0; seed < Number(process.env.QAT_SEEDS ?? 12); seed++) {
      const roll = dice(`epochs ${seed}`)
      const chain = randomChain(roll)
      const epochs = epochsOf(chain)
      for (let i = 0; i < 8; i++) {
        const file = answer(epochs, randomInquiry(roll, chain))
        const signed = file.epochs.at(-1).record
        assert.deepEqual(listed(file, signed), scan(chain, file), `seed ${seed}`)
        seen.entries += scan(chain, file).length
        for (let k = 0; k < 3; k++) {
          const changed = mutate(roll, chain, file)
          try {
            assert.deepEqual(listed(changed, signed), scan(chain, changed), `seed ${seed}`)
          } catch (error) {
            if (!(error instanceof QatError)) throw error
            seen.refused++
          }
        }
      }
    }
    assert.ok(seen.entries > 100 && seen.refused > 100, JSON.stringify(seen))
  })

  it('have the RFC 6962 root of their rows, sorted by bytes', () => {
    for (const { record, rows } of epochsOf(randomChain(dice('roots')))) {
      const sorted = rows.toSorted((a, b) => Buffer.compare(a.key, b.key))
      const root = mth(sorted.map(({ key, postings }) => Buffer.concat([key, sha256(postings)])))
      assert.equal(record.root, Buffer.from(root).toString('hex'))
      assert.equal(rootOfRows(rowsInMemory(rows)), record.root)
    }
  })

  it('give the example of FORMATS.md', async () => {
    const blocks = [(await exampleGenesis()).block, await exampleBlock()].map(keyedBlock)
    const [from, to] = [TIME - DAY / 2, TIME + DAY / 2]
    const epochs = epochsOf([...blocks, { seal: { firstIndex: 7, count: 0, time: to }, leaves: [] }])
    const file = encodeCompleteFile(answer(epochs, { questions: [{ subject: EVENT.subject }], from, to }))
    const formats = readFileSync(new URL('../../src/FORMATS.md', import.meta.url), 'utf8')
    assert.ok(formats.includes(`\n${Buffer.from(file)}\n`))
    assert.ok(formats.includes(epochRecordHash(epochs[0].record)))
  })

  const ends = (contents) => epochsOf(chainOf(contents)).map(({ record }) => record.after)

  it('end at midnight', () => {
    assert.deepEqual(
      ends([
        [0, []],
        [DAY - 1, []],
        [DAY, []],
        [DAY, []],
        [3 * DAY, []],
      ]),
      [DAY, 3 * DAY],
    )
  })

  it('end at 32 requests of a day at once, and then at most once a minute', () => {
    const prompt = Array.from({ length: 33 }, (_, time) => time)
    const times = [...prompt, 33, 60_031, 60_032, 60_033, DAY, DAY + 1]
    assert.deepEqual(ends(times.map((time) => [time, [entry([REQUEST])]])), [
      ...prompt.slice(1),
      60_032,
      DAY,
      DAY + 1,
    ])
  })

  it('end after the block that reaches a limit', () => {
    const claim = { source: 's', type: 't', subject: 'x' }
    const endsWith = (nearly, rest) =>
      ends([
        [0, nearly],
        [1, rest],
        [2, []],
        [3, []],
      ])
    assert.deepEqual(endsWith([entry(Array(EPOCH_LIMITS.claims - 1).fill(claim))], [entry([claim])]), [2])
    assert.deepEqual(
      endsWith(Array(EPOCH_LIMITS.leaves - 2).fill({ payloadType: PAYLOAD_TYPES.epoch, claims: [] }), []),
      [2],
    )
    // Each pair has two keys of 2,048 bytes.
    const long = (n) => entry([{ ...claim, source: String(n).padEnd(1_022, '/'), type: 'é'.repeat(512) }])
    assert.deepEqual(
      endsWith(
        Array.from({ length: 2_047 }, (_, n) => long(n)),
        [long(2_047)],
      ),
      [2],
    )
  })
})
