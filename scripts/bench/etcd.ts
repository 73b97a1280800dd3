/**
 * Measures etcd, which a user might choose for ordering alone: three nodes on the same disk, through their JSON
 * gateway.
 */
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { preparePost } from './lean-http.ts'
import type { Outcome } from './load.ts'
import type { Programs } from './programs.ts'
import { type Load, loopOver, RECORD_BYTES, untilEachTakes } from './rival.ts'

const NODES = 3
/** Hides etcd's own log, unless it ends with an error. */
const LOG = ['--logger', 'zap', '--log-level', 'error']

/** Returns the version of etcd on PATH; undefined if it is not installed. */
export async function etcdVersion(): Promise<string | undefined> {
  const { stdout } = await promisify(execFile)('etcd', ['--version']).catch(() => ({ stdout: '' }))
  return /etcd Version: (\S+)/.exec(stdout)?.[1]
}

/** The ports for clients are `port` and the two above it, those for peers the next three. */
export async function startEtcd(programs: Programs, dir: string, port: number): Promise<Load> {
  const name = (i: number) => `etcd-${i}`
  const client = (i: number) => `http://127.0.0.1:${port + i}`
  const peer = (i: number) => `http://127.0.0.1:${port + NODES + i}`
  const numbers = Array.from({ length: NODES }, (_, i) => i)
  const cluster = numbers.map((i) => `${name(i)}=${peer(i)}`).join(',')
  for (const i of numbers) {
    const urls = ['--listen-client-urls', client(i), '--advertise-client-urls', client(i)]
    const peers = ['--listen-peer-urls', peer(i), '--initial-advertise-peer-urls', peer(i)]
    const args = ['--name', name(i), '--data-dir', join(dir, name(i)), '--initial-cluster', cluster]
    programs.start('etcd', [...args, ...urls, ...peers, ...LOG])
  }
  const puts = { urls: numbers.map(client), request: put, outcomeOf }
  await untilEachTakes(programs, puts)
  return async (clients, seconds, callsMin) => {
    // One client uses the leader, for the lowest latency. Many clients use all nodes.
    const urls = clients === 1 ? [await leaderOf(puts.urls)] : puts.urls
    return loopOver({ ...puts, urls }, clients, seconds, callsMin)
  }
}

async function leaderOf(urls: readonly string[]): Promise<string> {
  for (const url of urls) {
    const response = await fetch(`${url}/v3/maintenance/status`, { method: 'POST', body: '{}' })
    const { header, leader } = (await response.json()) as Status
    if (header?.member_id === leader) return url
  }
  return urls[0]!
}

interface Status {
  readonly header?: { readonly member_id?: string }
  readonly leader?: string
}

const VALUE = Buffer.alloc(RECORD_BYTES, 'x').toString('base64')
/** The number of keys. The puts overwrite them in turn, so that the database stays as small as in normal use. */
const KEYS = 16_384
const prepared: Buffer[] = []

/** Prepares the request for one key. */
function put(number: number): Buffer {
  const key = number % KEYS
  prepared[key] ??= preparePost(
    '/v3/kv/put',
    JSON.stringify({ key: Buffer.from(`key-${key}`).toString('base64'), value: VALUE }),
  )
  return prepared[key]
}

/** Interprets an answer: success has a revision, a refusal has `error`. */
function outcomeOf(body: string): Outcome {
  if (body.includes('"revision"')) return 'done'
  return { failed: body.slice(0, 200) }
}
