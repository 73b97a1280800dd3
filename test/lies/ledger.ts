/** A ledger of one node with closed reads, the observers that keep its earlier states, and the means to run commands on it. */
import assert from 'node:assert/strict'
import { createHash, randomBytes } from 'node:crypto'
import { cp, readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { type RunningNode, startNode } from '../../node/app/start.ts'
import { FILES } from '../../node/folder/layout.ts'
import { makeObserverFolder } from '../../node/folder/observer.ts'
import { formatInstant, type JsonObject } from '../../src/json.ts'
import { readGenesis } from '../../src/ledger/genesis.ts'
import { event, startCluster, type TestCluster, until } from '../support/cluster.ts'
import { freePorts } from '../support/free-ports.ts'
import { type Result, runHere, type Visit } from '../support/run-here.ts'
import { setEnv } from '../support/set-env.ts'
import { Clocks } from './clocks.ts'
import { type Ask, askerOf, withTileCache } from './exchange.ts'
import type { Past } from './lie.ts'
import { Session, SessionProxy } from './proxy.ts'

export class Ledger {
  readonly clocks = new Clocks()
  /** Replace the words in capitals in a command line. Any other such word is the name of a file. */
  readonly words: Record<string, string> = {}
  readonly pasts: Past[] = []
  ask!: Ask
  #cluster!: TestCluster
  #proxy!: SessionProxy
  #node: RunningNode | undefined
  readonly #observers: RunningNode[] = []
  #runs = 0

  /** Makes the files of the ledger. */
  async found(): Promise<void> {
    const [peerPort, rpcPort] = (await freePorts(2)) as [number, number]
    const host = '127.0.0.1'
    this.#cluster = await startCluster({
      nodes: [{ name: 'alpha', team: 'team-alpha', host, peerPort, rpcHost: host, rpcPort }],
      token: { name: 'tester', role: 'admin', sources: ['*'], types: ['*'] },
      start: false,
    })
    this.#proxy = await SessionProxy.start(this.#cluster.url('alpha'))
    Object.assign(this.words, { ADMIN: this.#cluster.token, ADMIN_KEY: this.path('admin.key') })
    this.words.NODE = this.#cluster.url('alpha')
    await cp(this.path('policy'), this.path('home/pins/test.policy'))
  }

  get name(): string {
    return this.#cluster.ledger
  }

  path(name: string): string {
    return join(this.#cluster.dir, name)
  }

  async start(): Promise<void> {
    const node = await startNode(this.path('alpha'), { logLevel: 'silent', rpc: { openReads: false } })
    this.#node = node
    this.ask = withTileCache(askerOf(node.rpcUrl))
    await until(() => node.status().ready.final)
    await this.settled()
  }

  async settled(): Promise<number> {
    const status = () => this.#node!.status()
    await until(() => status().pending === 0 && status().finalSize === status().size)
    return status().size
  }

  /** Calls the honest node as an admin. */
  call<T = JsonObject>(method: string, params: object = {}): Promise<T> {
    return this.#cluster.call<T>('alpha', method, params)
  }

  async addToken(name: string, role: string): Promise<string> {
    const token = randomBytes(32).toString('hex')
    const scope = role === 'submitter' && { sources: ['*'], types: ['*'] }
    await this.call('token.add', {
      name,
      role,
      sha256: createHash('sha256').update(token).digest('hex'),
      ...scope,
    })
    return token
  }

  /** Records an event with the admin's token. */
  record(type: string, subject: string, fields: JsonObject = {}): Promise<{ id: string; height: number }> {
    const made = event({ type, subject, source: '/ci', time: formatInstant(Date.now()), data: {}, ...fields })
    return this.call('event.submit', { event: made, wait: 'final' })
  }

  async closeEpoch(): Promise<void> {
    await until(async () => (await this.call('epoch.close', { timeoutMs: 5_000 })).closed === true)
  }

  /** Keeps the present state in an observer, which is then cut off. A copy of the node would go on to sign another history. */
  async keepPast(name: string): Promise<void> {
    this.clocks.aheadMs += 5_000
    const fromMs = Date.now() - 1_000
    await this.record('tick', name)
    await this.closeEpoch()
    const { block, membership } = readGenesis(await readFile(this.path('alpha/genesis.block')))
    const dir = this.path(`observer-${this.pasts.length}`)
    await makeObserverFolder({ dir, genesis: block.bytes, genesisId: block.id, membership, rpc: { port: 0 } })
    const link = this.#proxy.open(new Session(this.ask))
    const observer = await startNode(dir, {
      sources: [{ rpc: link.url, token: this.#cluster.token }],
      tokens: this.path(`alpha/${FILES.tokens}`),
      logLevel: 'silent',
    })
    this.#observers.push(observer)
    const size = await this.settled()
    await until(() => observer.status().finalSize >= size)
    link.close()
    this.pasts.push({ name, ask: withTileCache(askerOf(observer.rpcUrl)), fromMs, toMs: Date.now() })
    this.clocks.aheadMs += 5_000
  }

  /** Saves the node's data for `rewind`. */
  save(): Promise<void> {
    return this.#copy('alpha', 'saved')
  }

  /** Takes back what commands have recorded, so that no case depends on those before it. */
  rewind(): Promise<void> {
    return this.#copy('saved', 'alpha')
  }

  async #copy(from: string, to: string): Promise<void> {
    await this.#node!.stop()
    await rm(this.path(to), { recursive: true, force: true })
    await cp(this.path(from), this.path(to), { recursive: true })
    await this.start()
  }

  /**
   * Runs a command behind the proxy, on a machine that remembers nothing of earlier runs. `HOME` is a copy of the
   * folder `home`, `NEW` a file that does not exist yet, and `URL` the proxy.
   */
  async run(line: string, session: Session, token = 'ADMIN', visit?: Visit): Promise<Result> {
    if (this.words.HOME) await rm(this.words.HOME, { recursive: true, force: true, maxRetries: 3 })
    const home = this.path(`run-${++this.#runs}`)
    const link = this.#proxy.open(session)
    await cp(this.path('home'), home, { recursive: true })
    Object.assign(this.words, { HOME: home, NEW: join(home, 'new'), URL: link.url })
    const restore = setEnv({
      ...{
        QAT_POLICIES: join(home, 'pins'),
        XDG_CONFIG_HOME: home,
        XDG_CACHE_HOME: home,
        XDG_STATE_HOME: home,
      },
      // Printing a report as PDF takes seconds, and so does starting the threads of the faster verifier.
      QAT_VERIFIER: 'openssl',
      GIT_DIR: this.path('clone/.git'),
      CHROMIUM: join(home, 'no-browser'),
      ...{ QAT_RPC: link.url, QAT_TOKEN: this.words[token]!, QAT_SPOOL: join(home, 'spool') },
    })
    try {
      return await runHere(['--json', ...line.split(' ').map((word) => this.expand(word))], visit)
    } finally {
      restore()
      link.close()
    }
  }

  expand(word: string): string {
    return word.replace(/\b[A-Z][A-Z_]{2,}\b/g, (name) => this.words[name] ?? this.path(name))
  }

  /** Runs a command at the honest node, and returns its last line. */
  async succeed(line: string, code = 0): Promise<JsonObject> {
    const result = await this.run(line, new Session(this.ask))
    assert.equal(result.code, code, `${line}: ${result.stdout}${result.stderr}`)
    return JSON.parse(result.stdout.trim().split('\n').at(-1) || '{}')
  }

  async close(): Promise<void> {
    await Promise.all([this.#node, ...this.#observers].map((node) => node?.stop()))
    await this.#proxy?.close()
    await this.#cluster?.close()
    this.clocks.restore()
  }
}
