/** The options with which a reader selects one person's events, and decrypts them. */
import { type Command, Option } from 'commander'
import type { ReaderKey } from '../../src/crypto/sealing-suite.ts'
import type { JsonObject } from '../../src/json.ts'
import { type Disclosure, sealedFields } from '../../src/ledger/sealed.ts'
import { batchingSend } from '../client/batching-send.ts'
import { openFields } from '../client/open-fields.ts'
import { pseudonymsOf } from '../client/pseudonyms.ts'
import type { Target } from '../client/rpc.ts'
import { readReaderKey } from '../crypto/reader-key.ts'
import { httpRequest } from '../platform/http-request.ts'
import { OperationError } from '../platform/operation-error.ts'
import { counted, printable } from '../platform/text.ts'
import { printWarning } from './output.ts'
import { passphraseFor } from './passphrase.ts'
import { isAbout, type Person } from './text/person.ts'

export interface PersonOptions {
  readonly dataSubject?: string
  readonly readerKey?: string
}

export interface FoundPerson extends Person {
  readonly salts: readonly string[]
  readonly reader: ReaderKey
}

export function addPersonOptions(command: Command, description: string): Command {
  return command
    .addOption(new Option('--data-subject <id>', description).conflicts('subject'))
    .option('--reader-key <file>', 'with --data-subject: private key of a reader of encrypted fields')
}

/** A person's list takes several calls for each event, which then share requests. */
export function batchedForPerson<Options extends PersonOptions & Target>(options: Options): Options {
  return options.dataSubject === undefined ? options : { ...options, send: batchingSend(httpRequest) }
}

/** Undefined without the options. Throws OperationError `not-found` if the person has no pseudonym. */
export async function findPerson(options: PersonOptions & Target): Promise<FoundPerson | undefined> {
  const { dataSubject: id, readerKey } = options
  if (id === undefined && readerKey === undefined) return undefined
  if (!id || !readerKey) {
    const message =
      "Give --data-subject and --reader-key together: only a reader can find a person's pseudonyms."
    throw new OperationError('usage', message)
  }
  const reader = await readReaderKey(readerKey, await passphraseFor(readerKey))
  const found = await pseudonymsOf(options, id, reader)
  if (found.length === 0) {
    const message =
      'The key holders know no pseudonym of this person. The id may be misspelled or erased, or no rule with "pseudonym" has applied to it. That does not show that there are no events.'
    throw new OperationError('not-found', message)
  }
  return {
    id,
    reader,
    pseudonyms: found.map(({ pseudonym }) => pseudonym),
    salts: found.map(({ salt }) => salt),
  }
}

/** Decrypts only the person's own events, because a batch may hold those of others. Warns of values that stay encrypted. */
export async function valuesOf(
  person: FoundPerson,
  events: readonly JsonObject[],
  target: Target,
): Promise<Disclosure[]> {
  const fields = events
    .filter((event) => isAbout(person, event))
    .flatMap((event) => sealedFields(event).map((placed) => ({ ...placed, event })))
  const opened = await openFields(target, fields, person.reader)
  const reasons = opened.flatMap(({ why }) => why ?? [])
  if (reasons.length > 0)
    printWarning(
      `${counted(reasons.length, 'value')} could not be decrypted. The first: ${printable(reasons[0]!)}`,
    )
  return opened.flatMap(({ shown }) => shown ?? [])
}
