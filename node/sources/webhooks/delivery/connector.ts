/** What a connector is: how one kind of sender proves itself, and which events its deliveries become. */
import type { Declaration } from '../../../capture/declaration.ts'
import type { Mapping } from '../../common/mapping.ts'
import type { Mapped } from './records.ts'
import type { Request, Scheme } from './schemes.ts'

export interface Connector {
  /** The sender's name, for people. */
  readonly title: string
  /** One of these must hold before anything reads the body. */
  readonly verify: readonly Scheme[]
  /** The sender writes the content of the events itself, and it is passed on as it is. */
  readonly isVerbatim?: true
  /** A mapping makes the events, so the sender chooses their types and actors. */
  readonly mapping?: Mapping
  /** What its events are evidence of. Only senders whose types are chosen by the user have none. */
  readonly evidence?: Declaration
  /**
   * Returns the CloudEvents of a verified delivery. The same bytes must always give the same events, so
   * that the ledger recognises repeated deliveries. A body for which it throws FormatError, and each BadRecord,
   * becomes an unreadable event.
   */
  readonly map: (delivery: Delivery) => readonly Mapped[]
  /** For senders that expect other responses than the node's own. */
  readonly protocol?: Protocol
}

export interface Protocol {
  /** What senders append to the address of the webhook. */
  readonly path: string
  /** @param errors the message for each record of which only the digest is recorded */
  readonly accept: (
    contentType: string | undefined,
    errors: readonly string[],
  ) => Response & { status: number }
  readonly refuse: (contentType: string | undefined, message: string) => Response
}

interface Response {
  readonly type: string
  readonly body: Uint8Array | string
}

/** A request whose sender has been verified, with its body decompressed. */
export interface Delivery extends Request {
  /** What an HMAC covers. Empty if the sender has proved itself by the secret, which vouches for the whole request. */
  readonly covers: readonly string[]
  /** SHA-256 of the body, in hex. */
  readonly digest: string
  /** For messages that name no source: the one in qat.yaml, without stars. */
  readonly source: string
  /** The fields that qat.yaml allows of senders whose messages have no known form. */
  readonly fields: readonly string[]
}
