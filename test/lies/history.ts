/** Forty days of a ledger, chosen so that a command that believes a lie gives another result. */
import { randomUUID } from 'node:crypto'
import { cp, writeFile } from 'node:fs/promises'
import type { BlockView, EntryView } from '../../node/api/results.ts'
import { openSigner } from '../../node/cli/open-signer.ts'
import { changeSettings } from '../../scripts/support/settings.ts'
import { record, TestKey, TrailWriter, writeObjects } from '../../scripts/support/trail-writer.ts'
import { utf8 } from '../../src/bytes.ts'
import { formatInstant, type JsonObject } from '../../src/json.ts'
import { signEntry } from '../../src/ledger/entry.ts'
import { PAYLOAD_TYPES } from '../../src/ledger/payload-types.ts'
import { encodePruningProof } from '../../src/light/pruning-proof.ts'
import { TILE_WIDTH } from '../../src/merkle/tiles.ts'
import { sarif, sarifResult } from '../capture/scan-samples.ts'
import { envelopeJson, event, until } from '../support/cluster.ts'
import { git } from '../support/git.ts'
import { certify } from '../support/tls-certificate.ts'
import type { Ledger } from './ledger.ts'
import type { Knowledge } from './lie.ts'

const HOUR_MS = 3_600_000
const DAY_MS = 24 * HOUR_MS
export const DECISIONS = 'dev.quantum-audit-trail.decision.'
export const IMAGE = `registry.example/app@sha256:${'ab'.repeat(32)}`
const SIGN = '--admin-key ADMIN_KEY --yes --timeout 600'
const LOG = 'log --require --timeout 600 --spool SPOOL --rpc NODE'

const RULES = {
  workloads: [
    {
      name: 'own',
      subjects: ['own'],
      needs: [{ phase: 'test', evidence: 'successful test', reporters: ['runner'] }],
    },
    {
      name: 'scanned',
      subjects: ['scanned*'],
      needs: [{ phase: 'test', evidence: 'security scan', findings: { high: 0 } }],
    },
    {
      name: 'tested',
      subjects: ['app*', 'registry.example/*'],
      needs: [{ phase: 'test', evidence: 'successful test' }],
    },
  ],
}
const QUESTION = {
  ask: 'each',
  text: 'Approved?',
  events: 'deployment',
  needs: 'approval',
  link: 'subject',
  when: 'before',
}
const CONTROLS = {
  ...{ framework: 'Test', title: 'Test', edition: '1', reference: 'https://example.org', scope: 'Test' },
  controls: [{ number: '1', title: 'Changes', signOff: 'CTO', questions: [QUESTION] }],
}

export async function writeHistory(ledger: Ledger): Promise<Knowledge> {
  const { clocks, words } = ledger
  const daysAgo = (days: number) => formatInstant(Date.now() - clocks.aheadMs - days * DAY_MS)
  Object.assign(words, {
    EARLY: daysAgo(25),
    MIDDLE: daysAgo(8),
    LATE: daysAgo(2),
    AFTER_BUNDLE: daysAgo(12),
  })
  clocks.aheadMs = -40 * DAY_MS
  await ledger.found()
  await writeFiles(ledger)
  await ledger.start()
  words.AUDITOR = await ledger.addToken('auditor', 'auditor')
  words.PIPELINE = await ledger.addToken('pipeline', 'submitter')
  const [replaced, retention] = await beginning(ledger)
  // A gate reads 30 days, so it learns of the changes above only from the node's list of them.
  clocks.aheadMs = -35 * DAY_MS
  const old = await ledger.record('tick', 'tick')
  await ledger.closeEpoch()
  clocks.aheadMs = -20 * DAY_MS
  await firstBundle(ledger)
  clocks.aheadMs = -10 * DAY_MS
  await ledger.record('approval', 'v1')
  await ledger.record('deploy', 'v1')
  const { id, height } = await ledger.record('note', 'other')
  await ledger.keepPast('ten days old')
  clocks.aheadMs = -5 * DAY_MS
  await ledger.record('deploy', 'v2')
  await scan(ledger, 'scanned@1', 'lint', ['a', 'b'])
  clocks.aheadMs = -60_000
  await lastMinute(ledger)
  await ledger.keepPast('a minute old')
  clocks.aheadMs = 0
  await lastSeconds(ledger)
  await ledger.closeEpoch()
  await ledger.save()
  const other = await ledger.call<EntryView>('entry.get', { id })
  const changes = Number((await ledger.call('membership.get')).sequence)
  const pruningProofs = {
    'a replaced decision and a block that it would let go': await pruningProof(ledger, replaced, old.height),
    'a replaced decision and a recent block': await pruningProof(ledger, replaced, height),
    'a decision that keeps everything': await pruningProof(ledger, retention, height),
  }
  return { pruningProofs, pasts: ledger.pasts, other, retention, changes, size: await ledger.settled() }
}

/** The rules of gates and reports, and the logs that the node collects. */
async function writeFiles(ledger: Ledger): Promise<void> {
  const write = (name: string, text: string) => writeFile(ledger.path(name), text)
  const key = new TestKey()
  const trail = new TrailWriter({ key })
  const hour = Date.parse('2026-03-01T00:00:00Z')
  trail.digest(hour, [trail.log(hour + 1_000_000, [record(1)])])
  trail.digest(hour + HOUR_MS, [])
  await writeObjects(ledger.path('delivered'), trail.objects)
  // The node never gets these files, so the ledger lacks their record.
  trail.digest(hour + 2 * HOUR_MS, [trail.log(hour + 2 * HOUR_MS + 1_000_000, [record(2)])])
  trail.digest(hour + 3 * HOUR_MS, [])
  await writeObjects(ledger.path('TRAIL'), trail.objects)
  await write('AWS_KEYS', key.list)
  await write('collected', '{"type":"request"}\n')
  await write('LOG', '{"type":"request"}\n{"type":"inserted"}\n')
  await write('RUNNING', IMAGE)
  await write('RULES', JSON.stringify(RULES))
  await write('CONTROLS', JSON.stringify(CONTROLS))
  await certify(ledger.path(''), 'gate', 365)
  Object.assign(ledger.words, { TLS_CERT: ledger.path('cert.pem'), TLS_KEY: ledger.path('key.pem') })
  await changeSettings(ledger.path('alpha'), {
    cloudtrail: { trails: [{ from: ledger.path('delivered'), keys: ledger.path('AWS_KEYS') }] },
    collector: { logs: [{ kind: 'vault', from: ledger.path('collected'), source: 'https://vault' }] },
  })
}

/** A key is named `runner`, and then `forks`. Returns the indexes of a retention decision, and of the one that soon replaced it. */
async function beginning(ledger: Ledger): Promise<[number, number]> {
  const count = async (query: JsonObject) =>
    (await ledger.call<{ entries: [] }>('entry.query', query)).entries.length
  await until(async () => (await count({ type: 'com.amazonaws.cloudtrail.digest' })) > 0)
  await until(async () => (await count({ source: 'https://vault' })) > 0)
  for (const name of ['RUNNER', 'ROBOT', 'NEWCOMER'])
    await ledger.succeed(`keys generate --out ${name}_KEY --public ${name}_JWK`)
  const describe = async (file: string, name: string, key: string) => {
    const line = `ledger member record --kind submitter --name ${name} --team t --key ${key} --source * --type *`
    await writeFile(ledger.path(file), JSON.stringify(await ledger.succeed(line)))
  }
  await describe('RUNNER', 'runner', 'RUNNER_JWK')
  await describe('FORKS', 'forks', 'RUNNER_JWK')
  await describe('ROBOT', 'robot', 'ROBOT_JWK')
  await describe('NEWCOMER', 'newcomer', 'NEWCOMER_JWK')
  await describe('SUCCESSOR', 'robot', 'NEWCOMER_JWK')
  for (const change of ['add RUNNER', 'remove runner', 'add FORKS'])
    await ledger.succeed(`ledger member ${change} ${SIGN}`)
  await writeFile(ledger.path('home/renamed.policy'), String((await ledger.call('policy.get')).policy))
  for (const name of ['READER', 'DEPLOYER'])
    await ledger.succeed(`privacy vault keygen --out ${name}_KEY --public ${name}_JWK`)
  await ledger.succeed(`privacy vault set --reader first=READER_JWK --holder alpha ${SIGN}`)
  await ledger.succeed(`privacy retention hold case --source /pay --reason Lawsuit. ${SIGN}`)
  await ledger.succeed(`privacy retention hold released --reason Lawsuit. ${SIGN}`)
  const retain = async (days: number) =>
    Number((await ledger.succeed(`privacy retention set --days ${days} ${SIGN}`)).index)
  const replaced = await retain(30)
  ledger.clocks.aheadMs += HOUR_MS
  return [replaced, await retain(3_650)]
}

/** What a claim of pruning would hide: a deployment without approval, and a finding that only one scanner reports. */
async function firstBundle(ledger: Ledger): Promise<void> {
  const { words } = ledger
  await ledger.record('deploy', 'v0')
  await scan(ledger, 'scanned@1', 'audit', ['a'])
  await scan(ledger, 'scanned@0', 'lint', ['a'])
  const paid = await ledger.record('payment', 'order-1', { source: '/pay', data: { amount: 100 } })
  Object.assign(words, { PAID: paid.id, PAID_BLOCK: String(paid.height) })
  await ledger.succeed('prove PAID --out OLD_PROOF')
  words.SEALED = await seal(ledger, 'anna')
  await seal(ledger, 'ben')
  await seal(ledger, 'carl')
  await writeFile(ledger.path('SEAL_RULES'), JSON.stringify([{ dataSubject: '/customer', pseudonym: true }]))
  for (const person of ['dora', 'emil'])
    await ledger.succeed(
      `${LOG} --source /shop --type order --subject o --data {"customer":"${person}"} --seal-rules SEAL_RULES`,
    )
  // Subjects of their own would make the reports and the coverage of gates long.
  const missing = TILE_WIDTH - (await ledger.settled())
  await Promise.all(Array.from({ length: missing }, () => signed(ledger, 'filler', 'filler')))
  await ledger.succeed('ledger follow URL --once --state FOLLOWED --token ADMIN')
  await cp(ledger.path('FOLLOWED'), ledger.path('home/followed'))
}

/** Everything looks fine. */
async function lastMinute(ledger: Ledger): Promise<void> {
  const { words } = ledger
  await git(ledger.path(''), 'init', '--initial-branch', 'main', 'clone')
  for (const name of ['old', 'reported', 'unreported', 'last'])
    await git(ledger.path('clone'), 'commit', '--allow-empty', '-m', name)
  await push(ledger, 'main~2')
  await signed(ledger, 'test.passed', 'own')
  for (const subject of ['app@1', 'app@2', IMAGE]) await ledger.record('test.passed', subject)
  words.SCAN = await scan(ledger, 'scanned@1', 'lint', [])
  words.OVERRULED = String((await ledger.succeed('gate --rules RULES --subject app@1')).index)
  const passed = await ledger.succeed('gate --rules RULES --subject app@2')
  const issue = `permit issue --decision ${passed.index} --deployer d --target production --kem-key DEPLOYER_JWK --minutes 1440`
  words.PERMIT = String((await ledger.succeed(issue)).permit)
}

/** What only a current view shows. */
async function lastSeconds(ledger: Ledger): Promise<void> {
  const { words } = ledger
  await push(ledger, 'main')
  for (const subject of ['app@1', IMAGE]) await ledger.record('test.failed', subject)
  await ledger.succeed('gate --rules RULES --subject app@1', 1)
  await ledger.succeed(
    'permit use PERMIT --subject app@2 --target production --kem-key DEPLOYER_KEY --issuer *',
  )
  await ledger.record('payment', 'order-2', { source: '/pay', data: { amount: 200 } })
  await seal(ledger, 'anna')
  await ledger.succeed(`privacy erase person --data-subject ben --reason Asked. ${SIGN}`)
  await ledger.succeed(`ledger member add ROBOT ${SIGN}`)
  await ledger.succeed('ledger member remove robot --out REMOVAL')
  await ledger.succeed('ledger member remove robot --admin-key ADMIN_KEY --yes --out SIGNED_REMOVAL')
  await cp(ledger.path('REMOVAL'), ledger.path('home/removal'))
  words.SPOOL_ID = String(((await ledger.succeed('get SEALED')).payload as JsonObject).spool)
  // The clock of this admin is an hour fast. A later decision counts only if it is dated after these.
  const vault = await ledger.succeed('privacy vault show')
  const [reader] = vault.readers as JsonObject[]
  await decide(ledger, 'vault.v1', 'vault', { readers: [{ ...reader, name: 'second' }], holders: ['alpha'] })
  await decide(ledger, 'hold.v1', 'case', { sources: ['/pay', '/shop'], types: ['*'], reason: 'Lawsuit.' })
  await decide(ledger, 'release.v1', 'released', {})
  await decide(ledger, 'retention.v1', 'retention', {
    rules: [{ sources: ['*'], types: ['*'], days: 3_651 }],
  })
}

async function pruningProof(ledger: Ledger, index: number, height: number): Promise<Uint8Array> {
  const { entry } = await ledger.call<EntryView>('entry.get', { index })
  const { seal } = await ledger.call<BlockView>('block.get', { height })
  const leafOf = ({ payload, payloadType, signatures }: JsonObject) =>
    utf8(JSON.stringify({ payload, payloadType, signatures }))
  return encodePruningProof({ index, decision: leafOf(entry), seal: leafOf(seal) })
}

async function scan(
  ledger: Ledger,
  subject: string,
  tool: string,
  rules: readonly string[],
): Promise<string> {
  const results = rules.map((rule) => sarifResult(rule, 'a.js', { level: 'error' }))
  ledger.words.SARIF = ledger.path(`${tool}.sarif`)
  await writeFile(ledger.words.SARIF, sarif({ name: tool }, results))
  return String((await ledger.succeed(`${LOG} --source /ci --subject ${subject} --file SARIF`)).id)
}

async function push(ledger: Ledger, commit: string): Promise<void> {
  const [before, after] = (await git(ledger.path('clone'), 'rev-parse', `${commit}^`, commit)).split('\n')
  const data = {
    ref: 'refs/heads/main',
    before: before!,
    after: after!,
    repository: { full_name: 'acme/app' },
  }
  await ledger.record('io.gitea.push', 'push', { data })
}

async function seal(ledger: Ledger, person: string): Promise<string> {
  const order = `--source /shop --type order --subject o --data {"email":"${person}"}`
  return String((await ledger.succeed(`${LOG} ${order} --seal data.email --data-subject ${person}`)).id)
}

/** Records an event with the key that was renamed. */
function signed(ledger: Ledger, type: string, subject: string): Promise<unknown> {
  const made = event({ type, subject, source: '/ci', time: formatInstant(Date.now()), data: {} })
  return submit(ledger, PAYLOAD_TYPES.event, made, 'RUNNER_KEY')
}

function decide(ledger: Ledger, type: string, subject: string, data: JsonObject): Promise<unknown> {
  const made = event({
    ...{ id: randomUUID(), source: `//${ledger.name}/decisions`, type: `${DECISIONS}${type}`, subject },
    ...{ time: formatInstant(Date.now() + HOUR_MS), ledger: ledger.name, data },
  })
  return submit(ledger, PAYLOAD_TYPES.decision, made, 'ADMIN_KEY')
}

async function submit(ledger: Ledger, type: Parameters<typeof signEntry>[0], made: JsonObject, key: string) {
  const entry = await signEntry(type, utf8(JSON.stringify(made)), await openSigner(ledger.expand(key)))
  return ledger.call('entry.submit', { entry: envelopeJson(entry), wait: 'final', timeoutMs: 60_000 })
}
