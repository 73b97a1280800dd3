/** Proofs of completeness: section 17. */
import {
  type Case,
  type Edit,
  edited,
  editedJson,
  type Files,
  invalid,
  malformed,
  type Proof,
  replaced,
  undecided,
  valid,
  withFiles,
} from '../case.ts'
import { epochLedger, type Proving, pair, type Row, subjectKey } from '../epochs.ts'
import { COMPLETE, ci, instant, SEALED } from '../ledger.ts'
import { base64, bytes, sha256, TYPES } from '../signing.ts'
import { against } from './checkpoints.ts'
import { archived, paged } from './containers.ts'
import { warned } from './warnings.ts'

const WEB = { questions: [{ subject: 'web' }], opens: [subjectKey('web')] }
const isWeb = ({ key }: Row) => key.equals(subjectKey('web'))

export function completeProof(options?: Parameters<typeof epochLedger>[0]): Proof {
  const { prove, build, batch, deploy } = epochLedger(options)
  return prove({ ...WEB, shown: [build, batch, deploy] })
}

export function* completeness(): Generator<Case> {
  const { prove, tree, build, other, batch, change, deploy, epochLeaf, earlierLeaf } = epochLedger()
  const web = (more: Partial<Proving>) => prove({ ...WEB, ...more })
  const good = completeProof()
  const json = (edit: Edit, proof = good) => editedJson(proof, COMPLETE, edit)
  const deploys = ['deploy.done', 'deploy.failed'].map((type) => pair(2, type, '/ci/payments'))
  const bySource = ['build', 'deploy.done', 'deploy.failed', 'test'].map((type) =>
    pair(1, '/ci/payments', type),
  )
  const bySuffix = {
    questions: [{ type: '*.done' }],
    prefix: bytes('\x01'),
    opens: [bySource[1]!],
    shown: [batch, deploy],
  }

  for (const [name, proof] of Object.entries({
    subject: good,
    'nothing answers': prove({ questions: [{ subject: 'none' }], opens: [subjectKey('none')] }),
    'entries that are not shown': web({ shown: [batch], listed: [build, batch, deploy] }),
    'period with its start and without its end': web({ period: [6, 10], first: 1, shown: [batch] }),
    'source and type': prove({
      questions: [{ source: '/ci/shop', type: 'build' }],
      opens: [pair(1, '/ci/shop', 'build')],
      shown: [other],
    }),
    'source of any type': prove({
      questions: [{ source: '/ci/payments' }],
      prefix: pair(1, '/ci/payments'),
      opens: bySource,
      shown: [build, batch, deploy],
    }),
    'type pattern whose counts add up': prove({
      questions: [{ type: 'deploy.*' }],
      prefix: bytes('\x02deploy.'),
      opens: deploys,
      shown: [batch, deploy],
    }),
    'pattern that begins with a star': prove(bySuffix),
    submitter: prove({
      questions: [{ submitter: 'ci' }],
      opens: [pair(4, 'ci')],
      shown: [build, other, batch, deploy],
    }),
    'payload type': prove({
      questions: [{ payloadType: TYPES.own('change') }],
      opens: [pair(5, TYPES.own('change'))],
      shown: [change],
    }),
    'two lookups that different events of a batch meet': warned(
      prove({
        questions: [{ subject: 'db', source: '/ci/payments', type: 'deploy.done' }],
        opens: [subjectKey('db'), bySource[1]!],
        shown: [batch],
      }),
      'near-miss',
    ),
    'two questions': prove({
      questions: [{ subject: 'web' }, { subject: 'db' }],
      opens: ['web', 'db'].map(subjectKey),
      shown: [build, other, batch, deploy],
    }),
    archive: archived(good),
    page: paged(good),
    'saved checkpoint': against(tree, good),
    'keys do not apply to the epoch leaf': { ...good, keys: [ci.jwk] },
    'epoch leaf as a bundle': tree.bundle(epochLeaf),
  }))
    yield valid(name, proof)
  const empty = epochLedger({ falsify: (rows) => rows.splice(0) })
  yield valid('epochs without rows', empty.prove(WEB))
  yield undecided(
    'no quorum',
    withFiles(tree.set([epochLeaf], tree.lines().slice(0, 2)), {
      [COMPLETE]: (good.content as Files)[COMPLETE],
    }),
    'quorum-not-met',
  )

  const opened = (epoch) => epoch.rows.find((row) => row.postings)
  const signed = (edit: (postings: Buffer) => unknown) =>
    completeProof({ falsify: (rows) => edit(rows.find(isWeb)!.postings) })
  const hash = base64(Buffer.alloc(32))
  for (const [name, proof] of Object.entries({
    'row left out': web({ omit: isWeb }),
    'neighbours left out': web({ omit: (row) => !isWeb(row) }),
    'all rows left out': web({ omit: () => true }),
    'rejected row of a prefix left out': prove({ ...bySuffix, omit: ({ key }) => key.equals(bySource[2]!) }),
    'digest in place of postings': web({ prefix: subjectKey('web'), opens: [] }),
    'postings of a row that is not asked for': prove({ ...bySuffix, opens: bySource }),
    'rows of another question': web({ questions: [{ subject: 'db' }] }),
    'posting left out': json(
      ({ epochs }) => {
        const row = opened(epochs[1])
        row.postings = base64(Buffer.from(row.postings, 'base64').subarray(10))
      },
      prove({ questions: [{ submitter: 'ci' }], opens: [pair(4, 'ci')] }),
    ),
    'first epoch left out': web({ first: 1 }),
    'period that begins at the block before': web({ first: 1, period: [2, 12] }),
    'middle epoch left out': json(({ epochs }) => epochs.splice(1, 1), web({ shown: [] })),
    'last epoch left out': json(({ epochs }) => epochs.pop(), web({ period: [0, 8] })),
    'period beyond the last epoch': web({ period: [0, 12.001] }),
    'epoch twice': json(({ epochs }) => epochs.unshift(epochs[0])),
    'false record': json(({ epochs }) => Object.assign(epochs[1].record, { earlierToday: 9 })),
    'false epoch without rows': json(
      ({ epochs }) =>
        Object.assign(epochs[2], {
          hashes: '',
          rows: [],
          record: { ...epochs[2].record, rows: 0, root: sha256().toString('hex') },
        }),
      web({}),
    ),
    'no epoch leaf': web({ shown: [build], leaves: [] }),
    'leaf of an earlier epoch': web({ leaves: [earlierLeaf] }),
    'two epoch leaves': web({ leaves: [earlierLeaf, epochLeaf] }),
    'epoch leaf of another ledger': completeProof({ more: { ledger: 'audit.example/other' } }),
    'rows in another order': json(({ epochs }) => epochs[1].rows.reverse()),
    'signed rows in another order': epochLedger({ falsify: (rows) => rows.reverse() }).prove({
      questions: [{ type: '*.none' }],
      prefix: bytes(''),
      opens: [],
    }),
    'position beyond the rows': json(({ epochs }) =>
      epochs[1].rows.push({ at: 99, digest: hash, key: base64(Buffer.of(9)) }),
    ),
    'hash left over': json(({ epochs }) =>
      Object.assign(epochs[1], { hashes: base64(Buffer.from(epochs[1].hashes, 'base64'), Buffer.alloc(32)) }),
    ),
    'hashes missing': json(({ epochs }) => Object.assign(epochs[1], { hashes: '' })),
    'entry that does not answer': web({ shown: [other] }),
    'entry outside the period': web({ period: [4, 12], shown: [build] }),
    'signed posting with another time': signed((postings) =>
      postings.writeUInt32BE(postings.readUInt32BE(4) + 1, 4),
    ),
    'signed posting with another count': signed((postings) => postings.writeUInt16BE(7, 8)),
  }))
    yield invalid(name, proof, 'incomplete')
  yield invalid('epoch leaf with another subject', completeProof({ more: { subject: 'epoch' } }))
  yield invalid('epoch leaf with a further attribute', completeProof({ more: { more: 1 } }))

  const asking = (...questions: object[]) => json((file) => Object.assign(file, { questions }))
  for (const [name, proof] of Object.entries({
    'no questions': asking(),
    '257 questions': asking(...Array.from({ length: 257 }, (_, i) => ({ subject: `${i}` }))),
    'empty question': asking({}),
    'question with an unknown member': asking({ file: true }),
    'payload type without rows': asking({ payloadType: TYPES.event }),
    'empty period': json((file) => Object.assign(file, { to: instant(SEALED) })),
    'no epochs': json(({ epochs }) => epochs.splice(0)),
    'record with an unknown member': json(({ epochs }) => Object.assign(epochs[0].record, { x: 1 })),
    'part of a posting': json(({ epochs }) => Object.assign(opened(epochs[0]), { postings: 'AAAA' })),
    'no postings in a row': json(({ epochs }) => Object.assign(opened(epochs[0]), { postings: '' })),
    'empty key': json(({ epochs }) => Object.assign(epochs[0].rows[0], { key: '' })),
    'part of a hash': json(({ epochs }) => Object.assign(epochs[0], { hashes: 'AAAA' })),
    'digest beside postings': edited(good, COMPLETE, /("key":"[^"]*","postings")/, `"digest":"${hash}",$1`),
    'name twice': edited(good, COMPLETE, '{"epochs"', '{"epochs":[],"epochs"'),
    'page with the list twice': {
      ...good,
      content: bytes(replaced(`${paged(good).content}`, '{"proofs"', '{"complete":null,"proofs"')),
    },
    'page with a period twice': {
      ...good,
      content: bytes(replaced(`${paged(good).content}`, '"from":', '"\\u0066rom":"","from":')),
    },
    'page whose list is null': paged(good, { complete: null }),
    'newline at the end': edited(good, COMPLETE, /$/, '\n'),
    'beside a bundle': withFiles(tree.bundle(epochLeaf), { [COMPLETE]: (good.content as Files)[COMPLETE] }),
  }))
    yield malformed(name, proof)
}
