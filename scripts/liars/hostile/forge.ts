/** Makes what only a member can sign: votes, acknowledgements, checkpoints, entries and blocks, true or false. */
import { randomBytes, randomUUID } from 'node:crypto'
import type { Message } from '../../../consensus/messages.ts'
import type { BlockRef, Certified, Block as RaftBlock, Statement } from '../../../consensus/types.ts'
import { utf8 } from '../../../src/bytes.ts'
import { keyId } from '../../../src/crypto/keys.ts'
import type { Signer } from '../../../src/crypto/suite.ts'
import type { JsonObject } from '../../../src/json.ts'
import { type Entry, signEntry } from '../../../src/ledger/entry.ts'
import { cosignerName } from '../../../src/ledger/membership.ts'
import { PAYLOAD_TYPES } from '../../../src/ledger/payload-types.ts'
import { type Checkpoint, printCheckpoint } from '../../../src/notes/checkpoint.ts'
import { signCosignature } from '../../../src/notes/cosignature.ts'
import { printNote } from '../../../src/notes/note.ts'
import type { GroupForge } from '../../../test/support/false-groups.ts'
import type { Chain } from './chain.ts'
import { statementBytes } from './follower.ts'

/** The type of the events in false groups. The ledger must have none in the end. */
export const FALSE_EVENT_TYPE = 'example.liars.false-event'

export interface MemberKeys {
  readonly nodeKey: Signer
  readonly cosigner: Signer
  readonly gateway: Signer
}

export class Forge {
  readonly #name: string
  readonly #ledger: string
  readonly #keys: MemberKeys
  readonly #chain: Chain

  constructor(name: string, keys: MemberKeys, chain: Chain) {
    this.#name = name
    this.#ledger = chain.genesis.parameters.ledger
    this.#keys = keys
    this.#chain = chain
  }

  sign(statement: Statement): Promise<Uint8Array> {
    return this.#keys.nodeKey.sign(statementBytes(this.#ledger, statement))
  }

  /** Makes a signed vote request for `term` with this base. */
  async candidacy(term: number, base: Certified): Promise<Message> {
    const signature = await this.sign({ kind: 'vote', term, candidate: this.#name, base: base.block })
    return { kind: 'vote', term, base, signature }
  }

  async acknowledgement({ term, height, hash }: BlockRef): Promise<Message> {
    const signature = await this.sign({ kind: 'acknowledgement', term, height, hash })
    return { kind: 'acknowledge', term, height, hash, signature }
  }

  /** Makes a note with this checkpoint, cosigned under its own name and as the log. */
  async cosigned(checkpoint: Checkpoint, seconds: number): Promise<Uint8Array> {
    const names = [this.#ledger, cosignerName(this.#ledger, this.#name)]
    const signatures = await Promise.all(
      names.map((name) => signCosignature(this.#keys.cosigner, name, checkpoint, seconds)),
    )
    return utf8(printNote({ text: printCheckpoint(checkpoint), signatures }))
  }

  /** Makes valid entries that no client asked for, signed by its own gateway. */
  async entries(count: number): Promise<Entry[]> {
    const made: Entry[] = []
    for (let i = 0; i < count; i++) made.push(await this.entry({}))
    return made
  }

  /** Makes an entry with one event. `changes` override fields of the event. */
  entry(changes: JsonObject): Promise<Entry> {
    return signEntry(PAYLOAD_TYPES.event, utf8(JSON.stringify(this.#event(changes))), this.#keys.gateway)
  }

  /** What it makes false groups with. */
  get groups(): GroupForge {
    const { gateway, nodeKey } = this.#keys
    const submitters = [...this.#chain.genesis.membership.submitterByKeyId.keys()]
    return {
      ledger: this.#ledger,
      signer: gateway,
      unpermitted: nodeKey,
      victim: submitters.find((id) => id !== keyId(gateway.publicKey))!,
      event: () => this.#event({ type: FALSE_EVENT_TYPE }),
      randomBytes,
    }
  }

  #event(changes: JsonObject): JsonObject {
    return {
      specversion: '1.0',
      id: randomUUID(),
      source: `/${this.#name}`,
      type: 'example.liars.event',
      subject: 'uninvited',
      time: '2026-01-31T12:00:00Z',
      datacontenttype: 'application/json',
      ledger: this.#ledger,
      ...changes,
    }
  }

  /** Makes and seals a block in `term` on top of the newest applied one. */
  block(term: number, entries: readonly Entry[] = [], time = Date.now()): Promise<RaftBlock> {
    const signer = this.#keys.nodeKey
    return this.#chain.forge(this.#chain.tip, { term, proposer: this.#name, signer, entries, time })
  }
}
