/** Questions for all versions of a subject and for a kind, and near misses: sections 16 to 18. */
import { type Case, invalid, malformed, undecided, valid } from '../case.ts'
import { epochLedger, HAS_NAMES, nameKey, type Proving, pair, subjectKey } from '../epochs.ts'
import { bytes } from '../signing.ts'
import { paged } from './containers.ts'
import { asking, warned } from './warnings.ts'

const DEPLOYMENT = `deploy deploy.* *.deploy *.deploy.* deployed deployed.* *.deployed *.deployed.*
deployment deployment.* *.deployment *.deployment.* com.azure.devops.*.deployment-completed-event
com.github.deployment_status.created dev.cdevents.service.upgraded*`.split(/\s/)

const subjects = ['web@1', '@a/b@c@d@e@f', 'web@2', 'web@2@eu', 'web-2@1', 'web@*']
const versions = (subjectName: string): Proving => ({
  questions: [{ subjectName }],
  opens: [nameKey(subjectName)],
  also: [HAS_NAMES],
})

export function* questions(): Generator<Case> {
  yield* names()
  yield* kinds()
}

function* names(): Generator<Case> {
  const { prove, build, other, batch, deploy } = epochLedger({ subjects, namesFrom: 0 })
  const web = versions('web')
  const all = prove({ ...web, shown: [build, batch, deploy] })
  const literal = prove({ questions: [{ subject: 'web@*' }], opens: [subjectKey('web@*')], shown: [deploy] })
  yield valid('all versions', all)
  yield valid('page with all versions', paged(all))
  yield valid('asked for all versions', asking(all, { subject: 'web@*' }))
  yield valid('name with an at sign', prove({ ...versions('web@2'), shown: [batch] }))
  yield valid('name before the fourth at sign', prove({ ...versions('@a/b@c@d'), shown: [other] }))
  yield valid('no version', prove(versions('we')))
  yield valid('literal star', literal)
  yield invalid('literal star for all versions', asking(literal, { subject: 'web@*' }), 'other-question')
  yield invalid('all versions for the exact subject', asking(all, { subject: 'web' }), 'other-question')
  yield undecided('asked for some versions', asking(all, { subject: 'web@1*' }))
  yield undecided('asked for a name without a row', asking(all, { subject: '@a/b@c@d@e@*' }))
  yield malformed('name before the fifth at sign', prove(versions('@a/b@c@d@e')))
  yield malformed('name with a star', prove(versions('w*')))
  yield malformed('empty name', prove(versions('')))

  const changed = epochLedger({ subjects, namesFrom: 1 })
  yield valid(
    'versions since the change',
    changed.prove({ ...web, first: 1, period: [2.001, 12], shown: [changed.batch, changed.deploy] }),
  )
  yield valid(
    'exact subject across the change',
    changed.prove({
      questions: [{ subject: 'web@1' }],
      opens: [subjectKey('web@1')],
      shown: [changed.build],
    }),
  )
  for (const [name, proof] of Object.entries({
    'no version by epochs without names': epochLedger({ subjects }).prove(web),
    'versions across the change': changed.prove(web),
    'epoch without names left out': changed.prove({ ...web, first: 1 }),
    'names without the row that announces them': epochLedger({
      ...{ subjects, namesFrom: 0 },
      falsify: (rows) =>
        rows.splice(
          rows.findIndex(({ key }) => key.equals(HAS_NAMES)),
          1,
        ),
    }).prove(web),
    'row of the name left out': prove({ ...web, omit: ({ key }) => key.equals(nameKey('web')) }),
    'entry of another name': prove({ ...web, shown: [other] }),
  }))
    yield invalid(name, proof, 'incomplete')

  const bare = prove({ questions: [{ subject: 'web' }], opens: [subjectKey('web')], also: [nameKey('web')] })
  yield valid('subject that has versions', warned(bare, 'near-miss'))
  yield valid('asked for a subject that has versions', asking(warned(bare, 'near-miss'), { subject: 'web' }))
  const unversioned = epochLedger({ namesFrom: 0 }).prove({ ...web, also: [HAS_NAMES, subjectKey('web')] })
  yield valid('subject that has no versions', warned(unversioned, 'near-miss'))
}

function* kinds(): Generator<Case> {
  const { prove, batch, deploy } = epochLedger({ subjects, namesFrom: 0 })
  const ofTypes = (types: string[], conditions = {}, more: Buffer[] = []): Proving => ({
    questions: types.map((type) => ({ type, ...conditions })),
    prefix: bytes(''),
    opens: [...['deploy.done', 'deploy.failed'].map((type) => pair(2, type, '/ci/payments')), ...more],
    listed: [batch, deploy],
  })
  const all = prove({ ...ofTypes(DEPLOYMENT), shown: [batch, deploy] })
  const ofWeb = prove({
    ...ofTypes(DEPLOYMENT, { subjectName: 'web' }, [nameKey('web')]),
    shown: [batch, deploy],
  })
  const kind = { kind: 'deployment' }
  yield valid('kind', all)
  yield valid('asked for a kind', asking(all, kind))
  yield valid(
    'kind in another order',
    asking(prove({ ...ofTypes(DEPLOYMENT.toReversed()), shown: [batch, deploy] }), kind),
  )
  yield valid('kind and all versions', asking(ofWeb, { ...kind, subject: 'web@*' }))
  for (const [name, proof] of Object.entries({
    'kind without one type': prove(ofTypes(DEPLOYMENT.slice(1))),
    'kind with one type twice': prove(ofTypes(DEPLOYMENT.with(0, 'deployed'))),
    'kind with a further type': prove(ofTypes([...DEPLOYMENT, 'none'])),
    'kind with a further condition': ofWeb,
  }))
    yield invalid(name, asking(proof, kind), 'other-question')
  yield undecided('unknown kind', asking(all, { kind: 'deploy' }))
  yield undecided('kind beside a type', asking(all, { ...kind, type: 'deploy' }))

  const types = [
    'exception.granted',
    'exception.withdrawn',
    'gate.emergency',
    'emergency.approved',
    'vex.report',
  ]
  const ofExceptions = (some: string[]) =>
    asking(prove({ questions: some.map((type) => ({ type })), prefix: bytes(''), opens: [] }), {
      kind: 'exception',
    })
  yield valid('asked for exceptions', ofExceptions(types))
  yield invalid(
    'exceptions without emergency releases',
    ofExceptions(types.toSpliced(2, 1)),
    'other-question',
  )
  yield invalid('another kind', asking(all, { kind: 'exception' }), 'other-question')

  const one = { questions: [{ type: 'deploy' }], prefix: bytes(''), opens: [] }
  yield valid('one type of a kind', warned(prove(one), 'near-miss'))
  yield valid(
    'other types from another source',
    prove({ ...one, questions: [{ source: '/ci/shop', type: 'deploy' }] }),
  )
  yield valid(
    'type of the kind in capitals',
    warned(epochLedger({ firstType: 'Deploy' }).prove(ofTypes(DEPLOYMENT)), 'near-miss'),
  )
}
