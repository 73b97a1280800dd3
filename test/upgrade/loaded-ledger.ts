/** A devnet whose nodes run different releases, while clients log events. It knows what the ledger must hold in the end. */
import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import type { BundleFiles, ClusterStatus, Submission } from '../../node/api/results.ts'
import { createClient } from '../../node/client/transport.ts'
import { opensslSuite } from '../../node/crypto/openssl.ts'
import { type Devnet, startDevnet } from '../../node/devnet/devnet.ts'
import { bundleFromTexts } from '../../src/light/bundle.ts'
import { verifyBundle } from '../../src/light/verify.ts'
import { qat } from '../cli/run-qat.ts'
import { event, until } from '../support/cluster.ts'
import { inRelease } from '../support/releases.ts'

const CLIENTS = 3
/** Between two events of a client: the upgrades are to find events under way, not a busy machine. */
const PAUSE_MS = 200
const SEEN_MS = 90_000
const SOURCE = 'https://ci.example/upgrade'

export class LoadedLedger {
  readonly #releases: Map<string, string>
  readonly #devnet: Devnet
  readonly #policy: Uint8Array
  readonly #exits: string[]
  /** Ids of the events that were reported final. */
  readonly #logged: string[] = []
  readonly #proofs: BundleFiles[] = []
  #load: Promise<unknown>
  #isLoaded = true

  private constructor(devnet: Devnet, releases: Map<string, string>, exits: string[], policy: Uint8Array) {
    this.#devnet = devnet
    this.#releases = releases
    this.#exits = exits
    this.#policy = policy
    this.#load = Promise.all(Array.from({ length: CLIENTS }, (_, i) => this.#logEvents(i)))
  }

  /** @param release the `qat.js` that all nodes run at first; undefined for this release */
  static async start(dir: string, port: number, release?: string): Promise<LoadedLedger> {
    const releases = new Map<string, string>()
    const exits: string[] = []
    const devnet = await startDevnet({
      ...{ dir, port, nodes: 4, logLevel: 'info', readyMs: SEEN_MS },
      through(name) {
        if (release !== undefined && !releases.has(name)) releases.set(name, release)
        const found = releases.get(name)
        return found === undefined || found === '' ? [] : inRelease(found)
      },
      onExit: (name) => exits.push(name),
    })
    return new LoadedLedger(devnet, releases, exits, await readFile(devnet.policyPath))
  }

  get names(): readonly string[] {
    return this.#devnet.nodes.map(({ name }) => name)
  }

  get rpc(): string {
    return this.#devnet.nodes[0]!.rpc
  }

  #client(name: string) {
    const { nodes, token } = this.#devnet
    return createClient(nodes.find((node) => node.name === name)!.rpc, { token, timeoutMs: 10_000 })
  }

  cluster(name = 'alpha'): Promise<ClusterStatus> {
    return this.#client(name).call('cluster.status')
  }

  /** Logs one event, and waits until it is final. */
  async submit(name: string, id: string, type?: string): Promise<string> {
    const given = event({ source: SOURCE, id, ...(type !== undefined && { type }) })
    const params = { event: given, wait: 'final', timeoutMs: 8_000 }
    const answer = await this.#client(name).call<Submission>('event.submit', params)
    if (answer.status !== 'final') throw new Error(`${id} is ${answer.status}.`)
    this.#logged.push(id)
    return answer.id
  }

  /** Logs three events in one call, and keeps their proofs. Returns the id of the leaf that has each. */
  async submitTogether(name: string, prefix: string): Promise<string[]> {
    const ids = [1, 2, 3].map((number) => `${prefix} ${number}`)
    const params = { events: ids.map((id) => event({ source: SOURCE, id })), wait: 'final', timeoutMs: 8_000 }
    const client = this.#client(name)
    const { events } = await client.call<{ readonly events: readonly Submission[] }>('event.submit', params)
    for (const answer of events) {
      assert.equal(answer.status, 'final', JSON.stringify(answer))
      this.#proofs.push(await client.call<BundleFiles>('entry.prove', { id: answer.id }))
    }
    this.#logged.push(...ids.filter((id) => !this.#logged.includes(id)))
    return events.map(({ id }) => id)
  }

  /** Sends each event until it is final, to one node after another. */
  async #logEvents(number: number): Promise<void> {
    let turn = number
    const pause = () => new Promise((resolve) => setTimeout(resolve, PAUSE_MS))
    for (let i = 0; this.#isLoaded; i++) {
      const send = () => this.submit(this.names[turn++ % this.names.length]!, `${number}-${i}`)
      while ((await send().catch(() => undefined)) === undefined) await pause()
      await pause()
    }
  }

  /** Events go on becoming final with all nodes there. */
  async goesOn(): Promise<void> {
    const before = this.#logged.length
    await until(async () => {
      const { nodes } = await this.cluster().catch(() => ({ nodes: [] }))
      const sizes = nodes.map(({ finalSize }) => finalSize)
      const isTogether = Math.max(...sizes) - Math.min(...sizes) < 200
      return this.#logged.length >= before + 5 && isTogether && nodes.every(({ online }) => online)
    }, SEEN_MS)
  }

  /** @param release a `qat.js`; undefined for this release */
  async replace(name: string, release: string | undefined): Promise<void> {
    this.#releases.set(name, release ?? '')
    await this.#devnet.restart(name)
    await this.goesOn()
  }

  /** Replaces the nodes one by one. `version` is what they then say of themselves; undefined for nothing. */
  async replaceAll(
    release: string | undefined,
    version: string | undefined,
    names = this.names,
  ): Promise<void> {
    for (const name of names) await this.replace(name, release)
    await until(
      async () => (await this.cluster()).nodes.every((node) => node.release?.version === version),
      SEEN_MS,
    )
  }

  /** Keeps the proof of an event that `name` gives now, as an auditor would. */
  async keepProof(name: string): Promise<void> {
    const id = await this.submit(name, `proof ${this.#proofs.length}`)
    this.#proofs.push(await this.#client(name).call<BundleFiles>('entry.prove', { id }))
  }

  /**
   * The ledger has each event once, all proofs are valid under the first policy, and only the nodes `ended` have ended by
   * themselves.
   */
  async check(...ended: readonly string[]): Promise<void> {
    await this.endLoad()
    const { code, json, stderr } = await qat([
      'query',
      '--all',
      '--linearizable',
      '--source',
      SOURCE,
      '--json',
      '--rpc',
      this.rpc,
    ])
    assert.equal(code, 0, stderr)
    // Before protocol version 3, the gateway joins events that arrive at the same time in one entry.
    const ids = json().flatMap(({ entry }) => {
      const { payload } = entry as { readonly payload: string }
      const events = [JSON.parse(Buffer.from(payload, 'base64').toString())].flat()
      return events.map(({ id }) => String(id))
    })
    assert.ok(ids.length > 50, `${ids.length} events`)
    assert.deepEqual(ids.toSorted(), this.#logged.toSorted())
    for (const files of this.#proofs) {
      const verdict = await verifyBundle(opensslSuite, { ...bundleFromTexts(files), policy: this.#policy })
      assert.ok(verdict.ok, JSON.stringify(verdict))
    }
    assert.deepEqual(this.#exits, ended)
  }

  async endLoad(): Promise<void> {
    this.#isLoaded = false
    await this.#load
  }

  async stop(): Promise<void> {
    await this.endLoad()
    await this.#devnet.stop()
  }
}
