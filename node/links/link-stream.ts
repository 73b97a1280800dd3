/** A link as libp2p sees it: a byte stream, sent as the records of a LinkSession. */
import type { AbortOptions, StreamCloseEvent } from '@libp2p/interface'
import { AbstractMessageStream } from '@libp2p/utils'
import type { Uint8ArrayList } from 'uint8arraylist'
import type { Clock } from '../platform/clock.ts'
import type { PeerRate } from './peer-rate.ts'
import { RECORD_CONTENT_MAX } from './records.ts'
import type { LinkSession } from './session.ts'
import type { Wire } from './wire.ts'
import { YamuxGuard } from './yamux-guard.ts'
import { YamuxRoom } from './yamux-room.ts'

/**
 * Limits for what waits for a peer that does not read. Streams stop writing then, but yamux goes on answering its pings, and each
 * of these writes takes some hundred bytes of memory.
 */
const BLOCKED_WRITES_MAX = 16_384
const UNSENT_BYTES_MAX = 64 * 1024 * 1024
/** Bytes that a link encrypts, and that it decrypts, in one turn of the event loop. A large block must not hold up clients. */
const TURN_BYTES = 4 * RECORD_CONTENT_MAX

export class LinkStream extends AbstractMessageStream {
  readonly #wire: Wire
  readonly #clock: Pick<Clock, 'elapsed' | 'after'>
  readonly #rate: PeerRate
  readonly #room = new YamuxRoom()
  readonly #guard = new YamuxGuard()
  #session: LinkSession | undefined
  #flushing = false
  #isClosing = false
  /** Writes since the connection last took any. */
  #blockedWrites = 0
  /** Until when the peer is not read, because it has sent too much at once. Undefined while it is read. */
  #restsUntilMs: number | undefined
  /** Bytes since the link last gave way to other work. */
  #readBytes = 0

  constructor(wire: Wire, rate: PeerRate, clock: Pick<Clock, 'elapsed' | 'after'>) {
    const { log, inactivityTimeout, maxReadBufferLength, direction } = wire.connection
    super({ log, inactivityTimeout, maxReadBufferLength, direction })
    this.#wire = wire
    this.#rate = rate
    this.#clock = clock
  }

  /** Starts to read records. */
  start(session: LinkSession): void {
    this.#session = session
    const { connection } = this.#wire
    this.#wire.readRecords({
      receive: (record) => session.receive(record),
      ended: (error) => this.#end(error),
    })
    connection.addEventListener('close', (event: StreamCloseEvent) => {
      session.close()
      if (event.error === undefined) this.onTransportClosed()
      else if (event.local) this.abort(event.error)
      else this.onRemoteReset()
    })
    connection.addEventListener('drain', () => this.safeDispatchEvent('drain'))
    connection.addEventListener('remoteCloseWrite', () => this.onRemoteCloseWrite())
  }

  /** Sends a complete record of the session. */
  write(record: Uint8Array): void {
    this.#wire.connection.send(record)
  }

  /** Takes the content of a record. Throws QkdError `record`. */
  deliver(record: Uint8Array): void {
    const { content, frames } = this.#guard.check(record)
    const nowMs = this.#clock.elapsed()
    const restMs = this.#rate.spend(frames, nowMs)
    this.#readBytes += record.length
    if (restMs > 0 || this.#readBytes >= TURN_BYTES) this.#restUntil(nowMs + restMs)
    this.onData(content)
  }

  /** Collects all data of one turn of the event loop in one record, because each costs a write to the socket. */
  override send(data: Uint8Array | Uint8ArrayList): boolean {
    if (this.writeStatus !== 'writable') return super.send(data)
    const due = this.#room.due(data)
    if (!due) return !this.writableNeedsDrain
    this.writeBuffer.append(due)
    const isDeaf =
      (this.writableNeedsDrain && ++this.#blockedWrites > BLOCKED_WRITES_MAX) ||
      this.writeBufferLength + this.#wire.connection.writeBufferLength > UNSENT_BYTES_MAX
    if (isDeaf) this.abort(new Error('the peer does not read'))
    else if (!this.#flushing) {
      this.#flushing = true
      setImmediate(() => this.#flush())
    }
    return !this.writableNeedsDrain
  }

  override sendData(data: Uint8ArrayList) {
    this.#blockedWrites = 0
    const sentBytes = this.#isClosing ? data.byteLength : Math.min(data.byteLength, TURN_BYTES)
    let hasRoom = true
    for (let at = 0; at < sentBytes; at += RECORD_CONTENT_MAX) {
      const content = data.subarray(at, Math.min(at + RECORD_CONTENT_MAX, sentBytes))
      hasRoom = this.#wire.connection.send(this.#session!.seal(content))
    }
    const hasRest = sentBytes < data.byteLength
    // A connection without room reports by itself when it has drained.
    if (hasRest && hasRoom) setImmediate(() => this.safeDispatchEvent('drain'))
    return { sentBytes, canSendMore: hasRoom && !hasRest }
  }

  async close(options?: AbortOptions): Promise<void> {
    this.#isClosing = true
    this.writableNeedsDrain = false
    this.#flush()
    this.#session?.close()
    await this.#wire.connection.close(options)
  }

  override sendReset(error: Error): void {
    this.#session?.close()
    this.#wire.connection.abort(error)
  }

  override sendPause(): void {
    this.#wire.connection.pause()
  }

  override sendResume(): void {
    this.#wire.connection.resume()
  }

  /** Pauses the connection, at least until the next turn of the event loop. TCP then slows the peer down. */
  #restUntil(untilMs: number): void {
    const restsUntilMs = this.#restsUntilMs
    this.#restsUntilMs = Math.max(untilMs, restsUntilMs ?? untilMs)
    this.#readBytes = 0
    if (restsUntilMs !== undefined || this.#wire.connection.status !== 'open') return
    this.#wire.connection.pause()
    setImmediate(() => this.#resume())
  }

  #resume(): void {
    const restMs = this.#restsUntilMs! - this.#clock.elapsed()
    if (restMs > 0) return void this.#clock.after(restMs, () => this.#resume())
    this.#restsUntilMs = undefined
    try {
      this.#wire.connection.resume()
    } catch (error) {
      // The connection has closed meanwhile.
      this.#end(error)
    }
  }

  #flush(): void {
    this.#flushing = false
    if (this.writeStatus !== 'writable' || this.writeBuffer.byteLength === 0) return
    try {
      this.processSendQueue()
    } catch (error) {
      this.#end(error)
    }
  }

  #end(error: unknown): void {
    this.abort(error instanceof Error ? error : new Error(String(error)))
  }
}
