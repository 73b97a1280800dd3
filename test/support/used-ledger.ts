/**
 * A ledger as it is after some use: it has pruned, archived and encrypted entries, and a validator has new keys. Procedures that
 * work on a new ledger have failed on these combinations. Each kind is built once in a process, and copied for further tests.
 */
import assert from 'node:assert/strict'
import { rmSync } from 'node:fs'
import { cp } from 'node:fs/promises'
import { join } from 'node:path'
import type { ClusterStatus } from '../../node/api/results.ts'
import { changeSettings } from '../../scripts/support/settings.ts'
import { TILE_WIDTH } from '../../src/merkle/tiles.ts'
import { qat } from '../cli/run-qat.ts'
import { envelopeJson, signedEvent, startCluster, type TestCluster, until } from './cluster.ts'
import { freePorts } from './free-ports.ts'

const DAY_MS = 86_400_000
const STEP_MS = 120_000
const SECRET = 'anna@example.org'
const EXPIRED = { source: 'https://ci.example/expired', type: 'org.example.expired' }
const KEPT = { source: 'https://ci.example/kept', type: 'org.example.kept' }
/** With them, the first tile is full, so that it can be pruned, and the first blocks are only in the archive. */
const KEPT_ENTRIES = TILE_WIDTH
const AT_ONCE = 32

export interface UsedLedger extends TestCluster {
  /** The ids of an entry of each kind. */
  readonly past: { readonly pruned: string; readonly archived: string; readonly encrypted: string }
  /** Asserts that a node serves all of these as it did at first. */
  assertPast(name: string): Promise<void>
}

export interface UsedLedgerOptions {
  readonly nodes?: 1 | 4
  readonly openReads?: boolean
}

const built = new Map<string, UsedLedger>()

/**
 * Starts the ledger. Each node has its archive in its data directory, as `archive/`, and `token` is an admin's. The last node but one
 * has rotated its keys. Copies have the same directory and ports, so close one before you start the next.
 */
export async function startUsedLedger({
  nodes = 4,
  openReads = true,
}: UsedLedgerOptions = {}): Promise<UsedLedger> {
  const kind = JSON.stringify([nodes, openReads])
  const ledger = built.get(kind) ?? (await build(nodes, openReads))
  built.set(kind, ledger)
  await cp(savedCopyOf(ledger), ledger.dir, { recursive: true })
  try {
    await startAll(ledger)
    return ledger
  } catch (error) {
    await ledger.close()
    throw error
  }
}

const savedCopyOf = ({ dir }: TestCluster) => `${dir}.saved`

async function startAll(cluster: TestCluster): Promise<void> {
  const started = await Promise.allSettled(cluster.names.map((name) => cluster.start(name)))
  for (const node of started) if (node.status === 'rejected') throw node.reason
  await cluster.settled()
}

async function build(count: number, openReads: boolean): Promise<UsedLedger> {
  const systemNow = Date.now
  const host = '127.0.0.1'
  const ports = await freePorts(2 * count)
  const names = ['alpha', 'bravo', 'charlie', 'delta'].slice(0, count)
  const nodes = names.map((name, i) => {
    return {
      name,
      team: `team-${name}`,
      host,
      peerPort: ports[2 * i]!,
      rpcHost: host,
      rpcPort: ports[2 * i + 1]!,
    }
  })
  const token = { name: 'tester', role: 'admin', sources: ['*'], types: ['*'] } as const
  const foundedMs = systemNow() - 3 * DAY_MS
  const cluster = { ...(await startCluster({ nodes, token, foundedMs, openReads, start: false })), names }
  const stopAll = () => Promise.all(names.map((name) => cluster.stop(name)))
  try {
    for (const name of names)
      await changeSettings(cluster.folder(name), { archive: { to: 'archive', keepMiB: 1 } })
    Date.now = () => systemNow() - 2 * DAY_MS
    await startAll(cluster)
    const [pruned] = await record(cluster, EXPIRED, 4)
    const [archived] = await record(cluster, KEPT, KEPT_ENTRIES)
    await stopAll()
    Date.now = systemNow
    await startAll(cluster)
    const { encrypted, rotatedAt } = await administer(cluster)
    const past = { pruned: pruned!, archived: archived!, encrypted }
    for (const name of names) await untilPruned(cluster, name, past.pruned)
    // The only validator archives a membership change at once.
    if (count === 1) await until(async () => (await archiveOf(cluster, 'alpha')).blocks > rotatedAt, STEP_MS)
    await cluster.settled()
    await stopAll()
    await cp(cluster.dir, savedCopyOf(cluster), { recursive: true })
    process.once('exit', () => rmSync(savedCopyOf(cluster), { recursive: true, force: true }))
    return { ...cluster, past, assertPast: (name) => assertPast(cluster, past, name) }
  } finally {
    Date.now = systemNow
    await cluster.close()
  }
}

async function record(cluster: TestCluster, fields: typeof KEPT, count: number): Promise<string[]> {
  const submit = async () => {
    const entry = await signedEvent(cluster.submitter, { ...fields, data: 'x'.repeat(3_000) })
    const params = { entry: envelopeJson(entry), wait: 'final' }
    await until(async () => (await cluster.call('alpha', 'entry.submit', params)).status === 'final', STEP_MS)
    return entry.id
  }
  const ids: string[] = []
  while (ids.length < count)
    ids.push(...(await Promise.all(Array.from({ length: Math.min(count, AT_ONCE) }, submit))))
  return ids
}

/** Sets a retention policy, encrypts a field, and rotates the keys of a validator. Returns the id of that entry, and the height of that change. */
async function administer(cluster: TestCluster): Promise<{ encrypted: string; rotatedAt: number }> {
  const path = (name: string) => join(cluster.dir, name)
  const admin = `--admin-key ${path('admin.key')} --yes`
  const run = (line: string) => succeed(cluster, 'alpha', line)
  await run(`policy pin used ${path('policy')}`)
  await run(`privacy retention set --days 1 --source ${EXPIRED.source} ${admin}`)
  await run(`privacy vault keygen --out ${path('privacy.key')} --public ${path('privacy.jwk')}`)
  const holders = cluster.names.slice(0, 3).join(' ')
  await run(`privacy vault set --reader privacy=${path('privacy.jwk')} --holder ${holders} ${admin}`)
  const logged = await run(
    `log --source //shop --type org.example.order --subject order-7 --data {"email":"${SECRET}"} ` +
      '--seal data.email --data-subject customer-4711 --require --timeout 120 --json',
  )
  const rotated = cluster.names.at(-2) ?? 'alpha'
  const before = cluster.running(rotated).status().sequence
  const changed = await run(`node rotate --dir ${cluster.folder(rotated)} ${admin} --json`)
  const hasRestarted = async () => {
    const { sequence, role } = await cluster.call(rotated, 'node.status')
    return sequence !== before && (role === 'leader' || role === 'follower')
  }
  await until(() => hasRestarted().catch(() => false), STEP_MS)
  return { encrypted: JSON.parse(logged).id, rotatedAt: JSON.parse(changed.split('\n')[0]!).height }
}

async function untilPruned(cluster: TestCluster, name: string, id: string): Promise<void> {
  const isPruned = () =>
    cluster.call(name, 'entry.get', { id }).then(
      () => false,
      ({ code }) => code === 'pruned',
    )
  await until(isPruned, STEP_MS)
  await until(async () => {
    const { segments, staleSegments } = await archiveOf(cluster, name)
    return segments >= 2 && staleSegments === 0
  }, STEP_MS)
}

/** Records entries until a node has archived all present blocks, and with them a checkpoint certificate. */
export async function untilArchived(cluster: TestCluster, name: string): Promise<void> {
  const { height } = cluster.running(name).status()
  await until(async () => {
    await record(cluster, KEPT, AT_ONCE)
    return (await archiveOf(cluster, name)).blocks > height
  }, STEP_MS)
}

async function archiveOf(cluster: TestCluster, name: string) {
  return (await cluster.call<ClusterStatus>(name, 'cluster.status')).store!.archive!
}

async function assertPast(cluster: TestCluster, past: UsedLedger['past'], name: string): Promise<void> {
  await assert.rejects(cluster.call(name, 'entry.get', { id: past.pruned }), { code: 'pruned' })
  for (const id of [past.archived, past.encrypted])
    assert.equal((await cluster.call(name, 'entry.prove', { id })).id, id)
  const open = `privacy open ${past.encrypted} --reader-key ${join(cluster.dir, 'privacy.key')}`
  assert.ok((await succeed(cluster, name, open)).includes(SECRET))
}

/** The variables with which commands reach a node, and find the pinned policy. */
export function envOf({ dir, token, url }: TestCluster, name: string): Record<string, string> {
  return {
    QAT_RPC: url(name),
    QAT_TOKEN: token,
    QAT_POLICIES: join(dir, 'policies'),
    XDG_CONFIG_HOME: join(dir, 'config'),
    XDG_STATE_HOME: join(dir, 'state'),
  }
}

async function succeed(cluster: TestCluster, name: string, line: string): Promise<string> {
  const { code, stdout, stderr } = await qat(line.split(' '), { env: envOf(cluster, name) })
  assert.equal(code, 0, `qat ${line}\n${stdout}${stderr}`)
  return stdout
}
