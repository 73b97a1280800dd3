/** Hands the events of a stream to the inbox, and says what became of each message, so that none blocks those behind it. */
import { createHash } from 'node:crypto'
import { errorCode, errorMessage, FormatError } from '../../../src/errors.ts'
import { formatInstant } from '../../../src/json.ts'
import type { Kernel } from '../../kernel/kernel.ts'
import type { BrokerAddress } from '../../platform/broker.ts'
import type { Logger } from '../../platform/logger.ts'
import type { Connector } from './delivery/connector.ts'
import type { Request } from './delivery/schemes.ts'
import { type ReadDelivery, readDelivery, unreadableDelivery } from './read-delivery.ts'
import type { Received, Taken } from './receive.ts'
import { messageForLog } from './seal-delivery.ts'
import { ownSource } from './unreadable.ts'

export interface Stream {
  readonly name: string
  readonly address: BrokerAddress
  /** Reads the messages. */
  readonly connector: Connector
  /** Pattern of the sources for which those may speak who write to the stream. */
  readonly source: string
  readonly secrets: []
}

export interface Message {
  /** As HTTP would bring it: CloudEvents have almost the same binding everywhere. */
  readonly request: Request
  /** Its number in the stream, for the log. */
  readonly place: string
}

interface ReadMessage extends ReadDelivery {
  readonly message: Message
}

/** `kept`: its events are on the disk. `refused`: the ledger gets a substitute for a record in it. `later`: it must come again. */
export type Outcome = 'kept' | 'refused' | 'later'

export type Take = (received: Received) => Promise<readonly Taken[]>
type Fault = NonNullable<Taken['error']>

export interface DeskPorts extends Pick<Kernel, 'sealRules'> {
  readonly take: Take
  readonly clock: Pick<Kernel['clock'], 'now'>
  readonly logger: Pick<Logger, 'warn'>
  readonly count: (outcome: string) => void
}

/** Hands all messages to the desk until the connection ends or `signal` aborts. Throws BrokerError. */
export type Follow = (
  stream: Stream,
  desk: StreamDesk,
  signal: AbortSignal,
  onAlive: () => void,
) => Promise<void>

/** Of several messages. More would hold up the node, and need much memory. */
const EVENTS_TOGETHER = 4_096

export class StreamDesk {
  readonly #stream: Stream
  readonly #ports: DeskPorts

  constructor(stream: Stream, ports: DeskPorts) {
    this.#stream = stream
    this.#ports = ports
  }

  /** Returns what became of each message. Never rejects. */
  async take(messages: readonly Message[]): Promise<Outcome[]> {
    const outcomes = new Map<Message, Outcome>()
    let read: ReadMessage[] = []
    let count = 0
    for (const message of messages) {
      const { events, faults } = this.#eventsOf(message)
      read.push({ message, events, faults })
      count += events.length
      if (count < EVENTS_TOGETHER) continue
      await this.#keep(read, outcomes)
      read = []
      count = 0
    }
    if (read.length > 0) await this.#keep(read, outcomes)
    return messages.map((message) => outcomes.get(message)!)
  }

  async #keep(read: readonly ReadMessage[], outcomes: Map<Message, Outcome>): Promise<void> {
    const { name, address, connector, source } = this.#stream
    const { take, clock, count } = this.#ports
    // The server knows who has written a message, and the node does not.
    const claims = { scheme: address.kind, stream: address.name, received: formatInstant(clock.now()) }
    const sender = { name: `stream/${name}`, claims: JSON.stringify(claims), sources: [source], types: ['*'] }
    try {
      const events = read.flatMap((each) => each.events)
      const taken = await take({
        events,
        sender,
        ...(connector.isVerbatim && { isVerbatim: true }),
        ...(connector.mapping && { isMapped: true }),
      })
      let at = 0
      for (const { message, events, faults } of read) {
        const fault =
          faults.find(Boolean) ?? taken.slice(at, at + events.length).find(({ error }) => error)?.error
        if (!fault) count('recorded')
        outcomes.set(message, fault ? this.#refuse(message, fault) : 'kept')
        at += events.length
      }
    } catch (error) {
      for (const { message } of read) outcomes.set(message, this.#fail(error))
    }
  }

  #fail(error: unknown): Outcome {
    this.#ports.count(errorCode(error))
    return 'later'
  }

  #refuse({ place }: Message, { code, message }: Fault): Outcome {
    const why = messageForLog(message, this.#stream, this.#ports.sealRules())
    const facts = { from: `stream/${this.#stream.name}`, code, error: why, place }
    this.#ports.logger.warn(facts, 'a record of a stream is not recorded as it was sent')
    this.#ports.count(code)
    return 'refused'
  }

  #eventsOf({ request }: Message): ReadDelivery {
    const digest = createHash('sha256').update(request.body).digest('hex')
    const { name, address, source } = this.#stream
    const delivery = { ...request, covers: [], digest, source: ownSource(source, address.name), fields: [] }
    try {
      return readDelivery(this.#stream, delivery, `The stream ${name}`)
    } catch (cause) {
      // It would fail each time, and block the messages behind it.
      const error = new FormatError(
        'bad-field',
        `The connector has failed: ${errorMessage(cause)}`,
        {},
        { cause },
      )
      return unreadableDelivery(this.#stream, delivery, error)
    }
  }
}

/** @param named the headers of a message, as text */
export function requestOf(named: Iterable<readonly [string, string]>, body: Uint8Array): Request {
  // Node reads each byte of a header of HTTP as a character.
  const headers = new Map(
    Array.from(named, ([name, value]) => [name.toLowerCase(), Buffer.from(value).toString('latin1')]),
  )
  // Only HTTP has the type of the data in a header of its own.
  const type = headers.get('content-type') ?? headers.get('ce-datacontenttype')
  if (type !== undefined) headers.set('content-type', type)
  return { headers: Object.fromEntries(headers), query: '', body }
}
