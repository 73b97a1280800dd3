/**
 * A spool: a folder in which events wait on the submitter's machine until the ledger has them. It has a queue for each
 * node address and submitter, and remembers the names of ledgers. It never contains keys, passphrases or tokens.
 */

import { randomBytes } from 'node:crypto'
import { readdir, readFile, rename, rm, stat } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { fromBase64Url, toHex, utf8 } from '../../src/bytes.ts'
import { errorMessage, FormatError } from '../../src/errors.ts'
import { count, fields, type Json, object, parseJson, text } from '../../src/json.ts'
import type { Link } from '../../src/ledger/spool-chain.ts'
import { sha256 } from '../crypto/openssl.ts'
import { createFile, makeFolder, replaceFile } from '../platform/durable-file.ts'
import { systemCode } from '../platform/system-code.ts'
import { userFolder } from '../platform/user-folder.ts'
import { Queue, type Written } from './queue.ts'
import { SpoolError } from './spool-error.ts'

/** Whose events a queue has, and for which node. */
export interface Route {
  /** Address of the node's JSON-RPC, as `nodeAddress` returns it. */
  readonly rpc: string
  /** Key id of the submitter. Absent if the node signs for a token. */
  readonly key?: string
  /** Tells the holders of tokens apart: see `holderOf`. Only an explicit flush sends events for another holder. */
  readonly holder?: string
  /** In-toto statements have no attributes, so they cannot be part of a chain of events. */
  readonly statements?: true
}

export interface SpoolQueue extends Route {
  /** The id of the chain, which its events name. */
  readonly id: string
  /** In ms since 1970. */
  readonly created: number
  /** From another machine: somebody else may have written its events. So not every call may have them signed. */
  readonly isImported?: true
  /** The file that describes the queue is damaged. Its events can still be sent, to a node that the user names. */
  readonly isDamaged?: true
  readonly files: Queue
}

/** What the file of a queue says about it. */
type About = Omit<SpoolQueue, 'files' | 'isImported' | 'isDamaged'>

/** A file that was written to a queue. */
export interface Appended {
  readonly queue: SpoolQueue
  readonly number: number
}

const ABOUT = 'queue.json'
const ABOUT_BYTES_MAX = 16_384
const QUEUES = 'queues'
const LEDGERS = 'ledgers'
const WITH_GROUPS = '.groups'

/** The spool of this user (XDG Base Directory). */
export function defaultSpool(): string {
  return join(userFolder(process.env.XDG_STATE_HOME, '.local', 'state'), 'qat', 'spool')
}

export class Spool {
  readonly dir: string

  constructor(dir: string) {
    this.dir = dir
  }

  /**
   * Writes a file to the queue of a route. If the newest file there is damaged, the chain cannot go on, so a new one
   * begins. `make` gets the last event and the id of the chain. Throws SpoolError.
   */
  async append(route: Route, make: (last: Link, id: string) => Promise<Written>): Promise<Appended> {
    for (;;) {
      const queue = await this.queueFor(route)
      try {
        return { queue, number: await queue.files.append((last) => make(last, queue.id)) }
      } catch (error) {
        // Another process has retired the queue.
        if (systemCode(error) === 'ENOENT') continue
        if (!(error instanceof SpoolError) || error.code !== 'spool-damaged') throw error
        await this.retire(queue)
      }
    }
  }

  /** Opens the queue of a route, and creates it if there is none. Throws SpoolError spool-unusable. */
  async queueFor(route: Route): Promise<SpoolQueue> {
    const { rpc, key, holder, statements } = route
    const name = shortHash(JSON.stringify([rpc, key ?? null, holder ?? null, statements === true]))
    const dir = join(this.dir, QUEUES, name)
    try {
      await makeFolder(dir, 0o700)
      await this.#checkOwner()
      const found = await readQueue(dir)
      if (found && !found.isDamaged) return found
      if (found) {
        await this.retire(found)
        return await this.queueFor(route)
      }
      // If another process was faster, its file stays.
      await createQueue(dir, { ...route, id: toHex(randomBytes(16)), created: Date.now() })
      return (await readQueue(dir))!
    } catch (cause) {
      if (cause instanceof SpoolError) throw cause
      const message = `The spool ${this.dir} is not usable: ${errorMessage(cause)}`
      throw new SpoolError('spool-unusable', message, { dir: this.dir }, { cause })
    }
  }

  /** All queues, the oldest first. */
  async queues(): Promise<SpoolQueue[]> {
    const names = await readdir(join(this.dir, QUEUES)).catch((error: unknown) => {
      if (systemCode(error) === 'ENOENT') return []
      throw error
    })
    if (names.length > 0) await this.#checkOwner()
    const found = await Promise.all(names.map((name) => readQueue(join(this.dir, QUEUES, name))))
    return found.filter((queue) => queue !== undefined).sort((a, b) => a.created - b.created)
  }

  /**
   * Events that wait unsigned are signed with the key or token of the call that sends them. So nobody else may put any here.
   * The administrator may use all spools: containers of a build often run as root. Throws SpoolError spool-unusable.
   */
  async #checkOwner(): Promise<void> {
    const user = process.getuid?.() ?? 0
    if (user === 0 || (await stat(join(this.dir, QUEUES))).uid === user) return
    const message = `The spool ${this.dir} belongs to another user. Choose another directory with --spool or QAT_SPOOL.`
    throw new SpoolError('spool-unusable', message, { dir: this.dir })
  }

  /** Lets the next writer begin a new queue with a new chain. What waits in the old one is still sent. */
  async retire({ files }: Pick<SpoolQueue, 'files'>): Promise<void> {
    await rename(files.dir, `${files.dir}-${toHex(randomBytes(6))}`).catch((error: unknown) => {
      // Another process did it.
      if (systemCode(error) !== 'ENOENT') throw error
    })
  }

  /** Adds a queue of another spool. No events are added to it here. */
  async adopt(about: About): Promise<SpoolQueue> {
    const dir = join(this.dir, QUEUES, about.id)
    await makeFolder(dir, 0o700)
    await createQueue(dir, about)
    return (await readQueue(dir))!
  }

  /** Removes a queue in which nothing waits, if no more events can come into it. */
  async removeFinished({ files }: Pick<SpoolQueue, 'files'>): Promise<void> {
    if (ACTIVE.test(basename(files.dir)) || (await files.refused()).size > 0) return
    for (const number of (await files.list()).files) {
      const record = await files.read(number)
      if (record === 'damaged' || record?.waiting) return
    }
    await rm(files.dir, { recursive: true, force: true })
  }

  /** The name of the ledger that the node at this address has last had; undefined if it has never answered. */
  ledgerAt(rpc: string): Promise<string | undefined> {
    return readName(this.#ledgerPath(rpc))
  }

  /** Like `ledgerAt`, but undefined unless that ledger is known to have signed groups. */
  async ledgerWithGroupsAt(rpc: string): Promise<string | undefined> {
    const ledger = await readName(this.#ledgerPath(rpc) + WITH_GROUPS)
    return ledger === (await this.ledgerAt(rpc)) ? ledger : undefined
  }

  async rememberLedger(rpc: string, ledger: string, hasGroups = false): Promise<void> {
    await writeName(this.#ledgerPath(rpc), ledger)
    if (hasGroups) await writeName(this.#ledgerPath(rpc) + WITH_GROUPS, ledger)
  }

  #ledgerPath(rpc: string): string {
    return join(this.dir, LEDGERS, shortHash(rpc))
  }
}

async function readName(path: string): Promise<string | undefined> {
  try {
    return text((await readFile(path, 'utf8')).trim(), 'The name', 1_024)
  } catch {
    return undefined
  }
}

async function writeName(path: string, ledger: string): Promise<void> {
  if ((await readName(path)) === ledger) return
  await makeFolder(dirname(path), 0o700)
  const name = utf8(`${ledger}\n`)
  if (!(await createFile(path, name, 0o600))) await replaceFile(path, name)
}

async function createQueue(dir: string, about: About): Promise<void> {
  await createFile(join(dir, ABOUT), utf8(`${JSON.stringify(about)}\n`), 0o600)
}

/** Returns undefined if there is no queue. */
async function readQueue(dir: string): Promise<SpoolQueue | undefined> {
  const bytes = await readFile(join(dir, ABOUT)).catch((error: unknown) => {
    if (systemCode(error) !== 'ENOENT') throw error
  })
  if (bytes === undefined) return undefined
  const found = { files: new Queue(dir), ...(IMPORTED.test(basename(dir)) && { isImported: true as const }) }
  try {
    return { ...aboutOf(bytes), ...found }
  } catch {
    return { id: '', created: 0, rpc: '', isDamaged: true, ...found }
  }
}

/** Reads what identifies a queue. Throws FormatError. */
export function aboutOf(bytes: Uint8Array): About {
  const found = fields(
    parseJson(bytes, ABOUT_BYTES_MAX),
    'The queue',
    ['id', 'created', 'rpc'],
    ['key', 'holder', 'statements'],
  )
  return {
    id: idOf(found.id),
    created: count(found.created, '"created"'),
    rpc: text(found.rpc, '"rpc"', 8_192),
    ...(found.key !== undefined && { key: text(found.key, '"key"', 64) }),
    ...(found.holder !== undefined && { holder: text(found.holder, '"holder"', 64) }),
    ...(found.statements === true && { statements: true }),
  }
}

/** The name of the folder of a queue that takes events: a short hash. Others are retired or adopted. */
const ACTIVE = /^[0-9a-f]{16}$/
/** The name of the folder of an adopted queue: its id. */
const IMPORTED = /^[0-9a-f]{32}$/

/** The id is also the name of a folder. */
function idOf(value: Json | undefined): string {
  const id = text(value, '"id"', 32)
  if (!/^[0-9a-f]{32}$/.test(id)) throw new FormatError('bad-hex', 'The id of a queue has 32 hex digits.')
  return id
}

/**
 * A short hash for the holder of a token. A token is random, so its hash does not tell it. CI systems give each job a new
 * token, which names the same subject.
 */
export function holderOf(token: string): string {
  const [, claims] = token.split('.')
  try {
    const { iss, sub } = object(parseJson(fromBase64Url(claims ?? ''), ABOUT_BYTES_MAX), 'The claims')
    return shortHash(JSON.stringify([iss ?? null, sub ?? null]))
  } catch {
    return shortHash(token)
  }
}

function shortHash(value: string): string {
  return toHex(sha256(utf8(value))).slice(0, 16)
}
