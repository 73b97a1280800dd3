/**
 * Measures CometBFT, which a user might choose for a ledger among parties who distrust each other: four validators on
 * the same disk, each with the built-in kvstore.
 */
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { configured, SETUPS, type Settings } from './cometbft-settings.ts'
import { commitRate } from './commit-rate.ts'
import type { GoRival } from './go-build.ts'
import { preparePost } from './lean-http.ts'
import type { Outcome } from './load.ts'
import type { Programs } from './programs.ts'
import { type Load, loopOver, type Rate, RECORD_BYTES } from './rival.ts'

const VALIDATORS = 4
/** A client waits this long after a refusal. Calls to a full mempool would take the cores from the validators. */
const PAUSE_MS = 250

export const COMETBFT: GoRival = {
  name: 'CometBFT',
  main: 'github.com/cometbft/cometbft/cmd/cometbft',
  title: 'CometBFT, four validators, committed transactions of 1 KB',
  unit: 'transactions',
  setups: (program) =>
    SETUPS.map(({ name, clients, settings }) => ({
      name,
      clients,
      start: (programs, dir, port) => start(program, settings, programs, dir, port),
    })),
}

/** The ports for clients are `port` and the three above it, those for peers the next four. */
async function start(
  program: string,
  settings: Settings,
  programs: Programs,
  dir: string,
  port: number,
): Promise<Load> {
  const numbers = Array.from({ length: VALIDATORS }, (_, i) => i)
  const home = (i: number) => join(dir, `node${i}`)
  const client = (i: number) => `127.0.0.1:${port + i}`
  const peer = (i: number) => `127.0.0.1:${port + VALIDATORS + i}`
  // Every command writes a configuration into its home, which is in the user's folder unless it is given.
  await programs.run(program, ['testnet', '--v', `${VALIDATORS}`, '--o', dir, '--home', join(dir, 'home')])
  const ids = await Promise.all(
    numbers.map((i) => programs.run(program, ['show-node-id', '--home', home(i)])),
  )
  for (const i of numbers) {
    const others = numbers
      .filter((other) => other !== i)
      .map((other) => `${ids[other]!.trim()}@${peer(other)}`)
    const file = join(home(i), 'config', 'config.toml')
    const own = {
      proxy_app: 'kvstore',
      log_level: 'error',
      'rpc.laddr': `tcp://${client(i)}`,
      'p2p.laddr': `tcp://${peer(i)}`,
      'p2p.persistent_peers': others.join(','),
    }
    await writeFile(file, configured(await readFile(file, 'utf8'), { ...own, ...settings }))
    programs.start(program, ['start', '--home', home(i)])
  }
  const urls = numbers.map((i) => `http://${client(i)}`)
  for (const url of urls) {
    await programs.until(`The set of peers of ${url}`, () => hasAllPeers(url))
    await programs.until(`The first block of ${url}`, () => isInConsensus(url))
  }
  return (clients, seconds, callsMin) =>
    clients === 1 ? oneByOne(urls, seconds, callsMin) : flood(urls, clients, seconds)
}

/** One client waits for the commit of each transaction. The validators propose in turns, so none is the best to ask. */
function oneByOne(urls: readonly string[], seconds: number, callsMin: number): Promise<Rate> {
  return loopOver(
    { urls, request: () => transaction('broadcast_tx_commit'), outcomeOf },
    1,
    seconds,
    callsMin,
  )
}

/**
 * Many clients fill the mempools and do not wait for commits, which suits CometBFT best. Only the transactions that a
 * validator has executed in a committed block count.
 */
async function flood(urls: readonly string[], clients: number, seconds: number): Promise<Rate> {
  const paused = async (body: string) => {
    const outcome = outcomeOf(body)
    if (outcome !== 'done') await sleep(PAUSE_MS)
    return outcome
  }
  const calls = { urls, request: () => transaction('broadcast_tx_sync'), outcomeOf: paused }
  const { perS, failed, why } = await commitRate(
    () => committedAt(urls[0]!),
    () => loopOver(calls, clients, seconds),
  )
  return { perS, latencyMs: undefined, failed, why }
}

/** Makes each transaction unique, since a mempool refuses those that it has seen. */
let transactions = 0

function transaction(method: string): Buffer {
  const tx = Buffer.from(`key-${transactions++}=`.padEnd(RECORD_BYTES, 'x')).toString('base64')
  return preparePost('/', `{"jsonrpc":"2.0","id":1,"method":"${method}","params":{"tx":"${tx}"}}`)
}

interface Answer {
  readonly result?: {
    /** Of `broadcast_tx_sync`. */
    readonly code?: number
    /** Of `broadcast_tx_commit`. The height is 0 if no block has the transaction. */
    readonly height?: string
    readonly tx_result?: { readonly code: number }
  }
  readonly error?: { readonly data?: string }
}

/** Interprets the answer to a transaction. A mempool that is full, or busy with its recheck, says "later". */
export function outcomeOf(body: string): Outcome {
  const { result, error } = JSON.parse(body) as Answer
  if (result?.code === 0 || (result?.tx_result?.code === 0 && Number(result.height) > 0)) return 'done'
  if (/mempool is (full|still rechecking)/.test(error?.data ?? '')) return 'later'
  return { failed: error?.data ?? body.slice(0, 200) }
}

async function hasAllPeers(url: string): Promise<boolean> {
  const { n_peers } = await ask<{ n_peers: string }>(url, 'net_info')
  return Number(n_peers) === VALIDATORS - 1
}

async function isInConsensus(url: string): Promise<boolean> {
  const { sync_info } = await ask<{ sync_info: SyncInfo }>(url, 'status')
  return !sync_info.catching_up && Number(sync_info.latest_block_height) > 0
}

interface SyncInfo {
  readonly catching_up: boolean
  readonly latest_block_height: string
}

/** The kvstore reports the number of transactions that it has executed as its size. */
async function committedAt(url: string): Promise<number> {
  const { response } = await ask<{ response: { data: string } }>(url, 'abci_info')
  return (JSON.parse(response.data) as { size: number }).size
}

async function ask<T>(url: string, method: string): Promise<T> {
  return ((await (await fetch(`${url}/${method}`)).json()) as { result: T }).result
}
