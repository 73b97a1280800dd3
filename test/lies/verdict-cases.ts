/** Commands that judge: gates, permits, reports, audits, and the comparisons of the ledger with other copies. */
import { rm } from 'node:fs/promises'
import { request } from 'node:https'
import { text } from 'node:stream/consumers'
import type { JsonObject } from '../../src/json.ts'
import { anyRefusal, type Case, members } from './case.ts'
import { IMAGE } from './history.ts'
import type { Ledger } from './ledger.ts'

const needsOf = ({ subject, passed, needs }: JsonObject) => ({
  ...{ subject, passed },
  needs: members('met', 'against')((needs ?? []) as JsonObject[]),
})

const gate = (options: string, honest: Case['honest']): Case => ({
  line: `gate --rules RULES ${options}`,
  ...{ token: 'PIPELINE', writes: true, isDated: true, honest },
  result: (lines) => lines.map(needsOf),
})

/** Asks the admission webhook about a pod. An error of the webhook is a refusal, too. */
async function admit(ready: string): Promise<string> {
  const asked = request(`${JSON.parse(ready).url}/admission`, {
    ...{ method: 'POST', headers: { 'content-type': 'application/json' } },
    ...{ rejectUnauthorized: false, agent: false },
  })
  const pod = { uid: '1', object: { spec: { containers: [{ image: IMAGE }] } } }
  asked.end(JSON.stringify({ apiVersion: 'admission.k8s.io/v1', kind: 'AdmissionReview', request: pod }))
  const body = await new Promise<string>((resolve, reject) => {
    asked.on('response', (response) => resolve(text(response))).on('error', reject)
  })
  return JSON.stringify({ allowed: /"allowed":true/.test(body), message: body })
}

const report = (period: string, honest: RegExp): Case => ({
  line: `report --controls CONTROLS ${period} --out NEW`,
  honest: [0, honest],
  isDated: true,
  result: ([line]) =>
    (line!.answers as JsonObject[]).map(({ found, text }) => [found, /\d+ of \d+/.exec(String(text))?.[0]]),
  admits: (answers: [string][]) => answers.every(([found]) => found === 'incomplete'),
})

const audit = (source: string): Case => ({
  line: `audit ${source} --policy HOME/renamed.policy`,
  ...{ honest: [0, /"ok":true,"changes":4/], admits: anyRefusal, mayBeOld: true, isDated: true },
  result: members('ok', 'changes', 'findings', 'pruned'),
})

async function mirror(ledger: Ledger): Promise<void> {
  await rm(ledger.path('MIRROR'), { recursive: true, force: true })
  await ledger.succeed('export mirror --to file:MIRROR --once')
}

/** A retention decision allows the pruning that the node claims, and the command says what it could not read. */
const saysPruned = ([line]: JsonObject[]) => line?.prunedBefore !== undefined
const failsAsPruned = (lines: JsonObject[]) => saysPruned(lines) && lines[0]!.ok === false

const SNAPSHOT = 'gate snapshot --environment production --rules RULES RUNNING'

const comparison = { mayBeOld: true, isDated: true } as const

export const VERDICT_CASES: readonly Case[] = [
  gate('--subject own --ledger-policy HOME/renamed.policy', [1, /only by forks/]),
  gate('--subject scanned@1', [1, /audit has 1 open high finding/]),
  gate(`--subject app@1 --commit ${'c'.repeat(40)}`, [1, /ended with \\"failed/]),
  {
    line: 'gate reconcile --repository acme/app --reporter tester --grace 0',
    ...{ token: 'PIPELINE', writes: true, isDated: true, honest: [1, /"commits":3,"unreported":1/] },
    result: ([line]) => ({ commits: line!.commits, unreported: (line!.unreported as []).length }),
  },
  {
    line: 'gate coverage --rules RULES --ledger-policy HOME/renamed.policy',
    ...{ ...comparison, honest: [0, /open high finding.*only by forks.*failed/] },
    result: (lines) => lines.map((line) => ({ ...needsOf(line), incomplete: line.incomplete })),
    admits: (lines: JsonObject[]) =>
      lines.every(({ incomplete, needs }) => incomplete && (needs as JsonObject[]).every(({ met }) => !met)),
  },
  {
    line: 'gate serve --rules RULES --source https://k8s.example --tls-cert TLS_CERT --tls-key TLS_KEY --port 0 --log-level silent',
    ...{ token: 'PIPELINE', writes: true, honest: [0, /"allowed":false.*"isJudged":true/], visit: admit },
    result: ([line]) => ({ allowed: line!.allowed, isJudged: /ended with/.test(String(line!.message)) }),
    admits: ({ allowed }: JsonObject) => !allowed,
  },
  {
    line: SNAPSHOT,
    ...{ token: 'ADMIN', writes: true, isDated: true, honest: [1, /"refused".*ended with.*"since"/] },
    result: members('passed', 'images'),
    // The node must not be able to hide the previous snapshot, either.
    before: (ledger) => ledger.succeed(SNAPSHOT, 1),
  },
  {
    line: 'permit issue --decision OVERRULED --deployer d --target production --kem-key DEPLOYER_JWK',
    ...{ token: 'PIPELINE', writes: true, honest: [1, /has since refused/], result: members('subject') },
  },
  {
    line: 'permit use PERMIT --subject app@2 --target production --kem-key DEPLOYER_KEY --issuer *',
    ...{ token: 'PIPELINE', writes: true, isDated: true, honest: [1, /used before/] },
    result: members('used', 'against'),
  },
  {
    line: 'permit list',
    isThorough: true,
    ...{ ...comparison, honest: [0, /"state":"used"/] },
    result: (lines) => members('permit', 'state')(lines.filter((line) => line.permit)),
  },
  report('--from EARLY --to MIDDLE', /exceptions","1 of 2/),
  report('--from AFTER_BUNDLE --to LATE', /exceptions","1 of 2/),
  {
    line: 'scan diff SCAN',
    ...{
      ...comparison,
      honest: [0, /"high":{"new":0,"fixed":2/],
      result: members('before', 'after', 'changes'),
    },
  },
  audit('--rpc URL'),
  audit('--tiles URL'),
  {
    line: 'export mirror verify --to file:MIRROR',
    ...{ ...comparison, honest: [1, /"ok":false.*"missing"/], result: members('ok', 'differences') },
    admits: anyRefusal,
    async before(ledger) {
      await mirror(ledger)
      await rm(ledger.path('MIRROR/audit_logs'), { recursive: true })
    },
  },
  {
    line: 'export mirror --to file:NEW --once',
    ...{ honest: [0, /"events":\d{3}/], result: members('events', 'prunedBefore'), ...comparison },
    admits: (lines: JsonObject[], _honest, code) => code !== 0 || saysPruned(lines),
  },
  {
    line: 'source cloudtrail verify --rpc URL',
    ...{
      ...comparison,
      honest: [0, /"digests":2,"records":1/],
      result: members('ok', 'digests', 'records', 'findings'),
    },
  },
  {
    line: 'source cloudtrail verify TRAIL --keys AWS_KEYS --rpc URL',
    ...{
      ...comparison,
      honest: [1, /"absent":\[{"id":"[\d-]+2"/],
      result: members('ok', 'absent', 'findings', 'prunedBefore'),
      admits: failsAsPruned,
    },
  },
  {
    line: 'source collector verify LOG',
    isThorough: true,
    ...{
      ...comparison,
      honest: [1, /"end":39/],
      result: members('ok', 'absent', 'rewritten', 'prunedBefore'),
    },
    admits: failsAsPruned,
  },
  {
    line: 'agent spool verify SPOOL_ID',
    ...{ ...comparison, honest: [0, /"recorded":10/], result: members('recorded', 'missing', 'broken') },
  },
  {
    line: 'ledger follow URL --once --state HOME/followed --max-age 86400 --source /pay --token AUDITOR',
    ...{
      ...comparison,
      honest: [0, /robot.*"amount":200|"amount":200.*robot/],
      admits: anyRefusal,
    },
    result: (lines) => members('message', 'id', 'payload')(lines.filter((line) => line.alert ?? line.id)),
  },
  {
    line: 'ledger checkpoint compare URL OLD_PROOF --token AUDITOR',
    ...{ isDated: true, honest: [0, /extends/], result: members('ok', 'relation', 'smaller') },
  },
]
