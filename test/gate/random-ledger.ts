/** Seeded ledgers whose events depend on each other in every way that gates and reports know, among unrelated ones. */

import { opensslSuite } from '../../node/crypto/openssl.ts'
import { EPOCH_REQUEST_TYPE } from '../../src/ledger/epoch.ts'
import { EVIDENCE_EVENT_TYPE } from '../../src/ledger/evidence-event.ts'
import { submitterSigner, TIME } from '../ledger/fixture.ts'
import { ANYTHING, EpochLedger } from '../support/epoch-ledger.ts'
import { seededRandom } from '../support/seeded-random.ts'

export const DAY = 86_400_000
export const DAYS = 10
export const COMMITS = ['a', 'b', 'c'].map((digit) => digit.repeat(40))
export const DIGESTS = ['1', '2'].map((digit) => digit.repeat(64))
export const SUBJECTS = ['web', 'api', 'job']
const SECOND = opensslSuite.signer('ML-DSA-65', new Uint8Array(32).fill(77))
const OWN = 'dev.quantum-audit-trail.'

/** @param abbreviates whether an event names a commit by 12 digits, which an unrelated event makes ambiguous */
export async function randomLedger(seed: number, abbreviates = false): Promise<EpochLedger> {
  const bytes = seededRandom(String(seed))
  const random = () => Buffer.from(bytes(2)).readUInt16BE() / 65_536
  const pick = (list) => list[Math.floor(random() * list.length)]
  const ledger = await EpochLedger.found()
  const outcome = () => pick(['success', 'success', 'success', 'failure'])
  const file = () => ({ name: pick(['unit.xml', 'e2e.xml']) })
  const sender = () => ({ login: pick(['ann', 'bob', 'cem']) })
  const pull = () => ({ head: { sha: pick(COMMITS) }, merge_commit_sha: pick(COMMITS) })
  const kinds = [
    () => ['test.unit', { outcome: outcome() }],
    () => ['Com.Example.Tests.passed', {}],
    () => ['test.report', { file: file(), tests: 3, failed: 0 }],
    () => ['acme.results', { file: file(), tests: 3, failed: pick([0, 1]) }],
    () => ['acme.wrapped', { customData: { file: file(), tests: 3, failed: 1 } }],
    () => ['acme.note', { file: file() }],
    () => ['file.report', { unreadable: ['scan'] }],
    () => ['scan', { outcome: outcome() }],
    () => ['approval', { by: sender().login, outcome: outcome() }],
    () => ['deploy', { artifact: `sha256:${pick(DIGESTS)}` }],
    () => ['acme.rollout', { outcome: outcome() }],
    () => ['com.github.pull_request.opened', { pull_request: pull(), sender: sender() }],
    () => ['com.github.pull_request.labeled', { pull_request: pull(), sender: sender() }],
    () => ['dev.cdevents.change.merged.0.2.0', { pull_request: pull(), sender: sender() }],
    () => ['dev.cdevents.change.updated.0.2.0', { eventType: 'x', resource: {}, commit: pick(COMMITS) }],
    () => ['com.azure.devops.git.push', { actor: sender().login, commit: pick(COMMITS) }],
    () => ['artifact.attested', { claims: { predicateType: 'https://acme.example/review' } }],
    () => [pick([`${OWN}decision.erasure.v1`, `${OWN}alert.opened.v1`, EVIDENCE_EVENT_TYPE]), {}],
    () => [pick(['incident.opened', 'incident.resolved', 'login.failed', 'data.read', 'access.granted']), {}],
    () => [pick(['salary.paid', 'com.amazonaws.s3.GetObject', 'dev.cdevents.build.started.0.2.0']), {}],
    () => [pick(['salary.paid', 'page.viewed']), {}],
  ]
  const event = () => {
    const [type, data] = pick(kinds)()
    const source = pick(['/ci', '/ci', '/ci', '/other', 'in-toto'])
    return { type, data, source, subject: pick(SUBJECTS), ...(random() < 0.7 && { commit: pick(COMMITS) }) }
  }
  const statement = () => ({
    predicateType: pick(['https://slsa.dev/provenance/v1', 'https://acme.example/review', 'other']),
    subject: DIGESTS.map((sha256) => ({ name: pick(SUBJECTS), digest: { sha256 } })),
  })
  const signers = [submitterSigner]
  const admitted = Math.floor(random() * 30)
  for (let i = 0, time = TIME; time < TIME + DAYS * DAY; i++) {
    time += pick([0, 1, 20_000, DAY / 8, DAY / 3, DAY / 2])
    if (i === admitted) {
      await ledger.append(time, ledger.admission({ ...ANYTHING, name: 'cd', key: SECOND.publicKey }))
      signers.push(SECOND)
      continue
    }
    const entries = Array.from({ length: pick([0, 1, 2, 4]) }, () => {
      const chance = random()
      if (chance < 0.06) return ledger.statement(statement())
      if (chance < 0.09) return ledger.decision({ type: `${OWN}decision.erasure.v1` })
      if (chance < 0.14) return ledger.events({ type: EPOCH_REQUEST_TYPE })
      return ledger.events(chance < 0.3 ? [event(), event(), event()] : event(), pick(signers))
    })
    if (abbreviates && i === 20) {
      const data = { pullrequest: {}, commit: COMMITS[0].slice(0, 12), actor: { name: 'dan' } }
      entries.push(ledger.events({ type: 'org.bitbucket.pullrequest.approved', subject: 'pr-9', data }))
      entries.push(ledger.events({ type: 'page.viewed', commit: COMMITS[0].slice(0, 12).padEnd(40, 'f') }))
    }
    await ledger.append(time, ...entries)
  }
  return ledger
}
