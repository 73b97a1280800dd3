/** The warnings about valid proofs, and the questions that a verifier is given: sections 17 and 18. */
import {
  type Case,
  editedJson,
  invalid,
  malformed,
  type Proof,
  undecided,
  valid,
  withFiles,
} from '../case.ts'
import { epochLedger, type Proving, pair, subjectKey } from '../epochs.ts'
import { ANCHORS, admin, CI_RECORD, ci, oneEntry, SEALED, SET, submitterRecord } from '../ledger.ts'
import { bytes, canonical, envelope, hex, TYPES } from '../signing.ts'
import { against } from './checkpoints.ts'
import { paged } from './containers.ts'

const DAY = 86_400
export const warned = (proof: Proof, ...warnings: string[]): Proof => ({ ...proof, warnings })

/** @param period in seconds after genesis, like that of the proof */
export function asking(proof: Proof, question: object, [from, to]: readonly number[] = [0, 12]): Proof {
  const ms = (second: number) => 1_000 * (SEALED + second)
  return { ...proof, asked: { question, from: ms(from!), to: to === undefined ? undefined : ms(to) } }
}

export function* warnings(): Generator<Case> {
  const { prove, tree, change, build, batch, deploy } = epochLedger()
  const records = Object.fromEntries(
    tree.leaves
      .slice(1, CI_RECORD + 1)
      .map((leaf, i) => [JSON.parse(atob(JSON.parse(`${leaf}`).payload)).name, i + 1]),
  )
  const bySubmitter = (submitter: string, record?: number): Proving => ({
    questions: [{ submitter }],
    opens: [pair(4, submitter)],
    record,
  })
  const byType = (type: string): Proving => ({ questions: [{ type }], prefix: pair(2, type), opens: [] })
  const admitted = byType('dev.quantum-audit-trail.member.admitted')

  for (const [name, proving] of Object.entries<Proving>({
    'name that no member can have': bySubmitter('token:ci'),
    'pattern of names': bySubmitter('c*'),
    admin: bySubmitter('alice', records.alice),
    validator: bySubmitter('ada', records.ada),
    'type of epoch leaves': byType('dev.quantum-audit-trail.epoch.v1'),
    'source of epoch leaves': { questions: [{ source: '/epochs' }], prefix: pair(1, '/epochs'), opens: [] },
    'type of membership changes': admitted,
    'type of a new protocol version': byType('dev.quantum-audit-trail.rules.changed'),
    'type as readers show it': byType('not by a node: dev.quantum-audit-trail.alert.v1'),
    'period before genesis': { questions: [{ subject: 'web' }], opens: [subjectKey('web')], period: [-9, 0] },
    'star in a subject': { questions: [{ subject: '*' }], opens: [subjectKey('*')] },
  })) {
    const proof = prove(proving)
    yield valid(name, warned(proof, 'unanswerable'))
    yield undecided(`asked: ${name}`, asking(proof, proving.questions[0]!, proving.period))
  }
  const changes = pair(5, TYPES.own('change'))
  yield valid(
    'type of membership changes beside their payload type',
    prove({
      questions: [...admitted.questions, { payloadType: TYPES.own('change') }],
      opens: [admitted.prefix!, changes],
      shown: [change],
    }),
  )

  const unconfirmed = warned(prove(bySubmitter('new')), 'unconfirmed-submitter')
  const confirmed = prove(bySubmitter('new', change.index))
  yield valid('submitter without its record', unconfirmed)
  yield valid('asked: submitter without its record', asking(unconfirmed, { submitter: 'new' }))
  yield valid('admin without its record', warned(prove(bySubmitter('alice')), 'unconfirmed-submitter'))
  yield valid(
    'record of another submitter',
    warned(prove(bySubmitter('cd', CI_RECORD)), 'unconfirmed-submitter'),
  )
  yield valid('submitter that a change has added', confirmed)
  yield valid('submitter of genesis', prove({ ...bySubmitter('ci', CI_RECORD), period: [0, 1] }))
  const madeUp = (payload: object) => JSON.parse(`${envelope(TYPES.own('member'), payload, admin)}`)
  const cd = madeUp(submitterRecord('cd', ci))
  const replacing = (leaf: object) =>
    editedJson(prove(bySubmitter('cd', CI_RECORD)), SET, ({ leaves }) => Object.assign(leaves[1], { leaf }))
  yield invalid('record that is not in the tree', replacing(cd), 'bad-inclusion')
  yield malformed('record that is not valid', replacing(madeUp({ name: 'cd' })))
  yield malformed(
    'record inside a given subtree',
    editedJson(prove(bySubmitter('cd')), SET, ({ leaves }) =>
      leaves.splice(1, 0, { index: CI_RECORD, leaf: cd }),
    ),
  )

  const web = { questions: [{ subject: 'web' }], opens: [subjectKey('web')] }
  const good = prove({ ...web, shown: [build, batch, deploy] })
  yield valid('asked with its period', asking(good, web.questions[0]!))
  yield valid('asked without an end', asking(good, web.questions[0]!, [0]))
  yield invalid('asked with another end', asking(good, web.questions[0]!, [0, 11]), 'other-question')
  yield invalid('asked with another start', asking(good, web.questions[0]!, [1]), 'other-question')
  yield invalid('asked for another subject', asking(good, { subject: 'db' }), 'other-question')

  const indexed = (leafAt: number) => epochLedger({ leafAt }).prove({ ...web, period: [0, 1] })
  yield valid('index signed two days after the period', indexed(1 + 2 * DAY))
  yield valid('index signed later', warned(indexed(2 + 2 * DAY), 'late-index'))
  yield invalid(
    'epoch leaf before the end of the period',
    epochLedger({ leafAt: 11 }).prove({ ...web, listed: [] }),
    'incomplete',
  )

  const one = oneEntry()
  const anchor = { path: [], root: hex(one.tree.checkpoint.root), size: one.tree.checkpoint.size }
  const anchored = (proof: Proof, ...anchors: object[]) =>
    withFiles(proof, { [ANCHORS]: canonical({ anchors }) })
  const [bundle, set] = [one.tree.bundle(one.place), one.tree.set([one.place])]
  const stamped = { ...anchor, stamp: {} }
  for (const [name, proof] of Object.entries({
    'time stamp': anchored(bundle, anchor, stamped),
    'time stamp in a page': paged(anchored(set, stamped)),
    'time stamp with a saved checkpoint': against(one.tree, bundle, stamped),
  }))
    yield valid(name, warned(proof, 'time-stamp-not-checked'))
  yield valid('anchor without a time stamp', anchored(bundle, anchor))
  yield valid(
    'time stamp in malformed anchors',
    withFiles(bundle, { [ANCHORS]: bytes(canonical({ anchors: [stamped] }), '\n') }),
  )
}
