/**
 * The connection below a link. Stock Noise sends the first frames of each side: its own handshake, and in its encrypted
 * messages those of the key agreement. All later frames are records, and Noise sees none of them. Every frame follows its
 * length as u16, in Noise too.
 */
import type { AbortOptions, MessageStream, StreamCloseEvent, StreamMessageEvent } from '@libp2p/interface'
import { AbstractMessageStream } from '@libp2p/utils'
import type { Uint8ArrayList } from 'uint8arraylist'
import { FrameReader, LENGTH_BYTES } from './frame-reader.ts'
import { QkdError } from './key-provider.ts'

/**
 * How many frames come from the peer by way of Noise: one or two of the handshake `XX`, then those of the first key
 * agreement.
 */
const NOISE_FRAMES = { initiator: 1 + 2, responder: 2 + 3 } as const

export interface Records {
  /** Takes a record without its length field. Its bytes change after the call. */
  receive(record: Uint8Array): void
  ended(error: unknown): void
}

export class Wire {
  readonly connection: MessageStream
  /** The connection as Noise sees it. */
  readonly noise: MessageStream
  #records: Records | undefined

  /** @param role of this side */
  constructor(connection: MessageStream, role: 'initiator' | 'responder') {
    this.connection = connection
    const noise = new NoiseSide(connection)
    this.noise = noise
    const reader = new FrameReader()
    let left: number = NOISE_FRAMES[role]
    const take = (frame: Uint8Array) => {
      if (left-- > 0) noise.onData(new Uint8Array(frame))
      else if (this.#records) this.#records.receive(frame.subarray(LENGTH_BYTES))
      else throw new QkdError('handshake', 'The peer sends messages without waiting for responses.')
    }
    connection.addEventListener('message', ({ data }: StreamMessageEvent) => {
      try {
        for (const chunk of data instanceof Uint8Array ? [data] : data) reader.read(chunk, take)
      } catch (error) {
        if (this.#records) this.#records.ended(error)
        else connection.abort(error instanceof Error ? error : new Error(String(error)))
      }
    })
    connection.addEventListener('close', ({ error }: StreamCloseEvent) => noise.onTransportClosed(error))
  }

  /** Call this before the peer can send records. */
  readRecords(records: Records): void {
    this.#records = records
  }
}

class NoiseSide extends AbstractMessageStream {
  readonly #connection: MessageStream

  constructor(connection: MessageStream) {
    const { log, inactivityTimeout, maxReadBufferLength, direction } = connection
    super({ log, inactivityTimeout, maxReadBufferLength, direction })
    this.#connection = connection
  }

  /** In one piece, because libp2p writes each piece to the socket. The connection keeps what the socket does not take. */
  override sendData(data: Uint8ArrayList) {
    this.#connection.send(data.subarray())
    return { sentBytes: data.byteLength, canSendMore: true }
  }

  close(options?: AbortOptions): Promise<void> {
    return this.#connection.close(options)
  }

  override sendReset(error: Error): void {
    this.#connection.abort(error)
  }

  override sendPause(): void {}
  override sendResume(): void {}
}
