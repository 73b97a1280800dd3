/** Signs entries on the submitter's machine. The private key is never sent. */

import { randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { basename, join } from 'node:path'
import { utf8 } from '../../src/bytes.ts'
import type { Signer } from '../../src/crypto/suite.ts'
import { formatInstant, type JsonObject, parseJson } from '../../src/json.ts'
import { inRuns } from '../../src/ledger/batches.ts'
import { type Entry, signEntry } from '../../src/ledger/entry.ts'
import { fillIn, unfill } from '../../src/ledger/filled-in.ts'
import { leavesOf, signGroup } from '../../src/ledger/group.ts'
import { PAYLOAD_TYPES } from '../../src/ledger/payload-types.ts'
import { ENTRY_BYTES_MAX } from '../../src/limits.ts'
import { givenPassphrase } from '../crypto/given-passphrase.ts'
import type { Passphrase } from '../crypto/keyfile.ts'
import { openSigner as openKeyFile } from '../crypto/open-key.ts'
import { verifierSuite } from '../crypto/verifier-suite.ts'
import { configFolder } from '../platform/files.ts'
import { OperationError } from '../platform/operation-error.ts'
import { shellWord } from '../platform/text.ts'
import type { Submittable } from '../spool/record.ts'

/**
 * Opens a private key: a file, a pipe, or the name of a key in the user's directory of keys.
 * @param passphraseFor by default it reads the environment
 */
export async function openNamedKey(
  name: string,
  passphraseFor: (path: string) => Promise<Passphrase | undefined> = givenPassphrase,
): Promise<Signer> {
  const path = keyPath(name)
  return openKeyFile(path, await passphraseFor(path), verifierSuite())
}

/**
 * Signs one event, or several as one batch entry. Each event names the ledger, so that nobody can submit it to another
 * ledger. An event without a time gets the present one.
 */
export function signEvents(events: readonly JsonObject[], ledger: string, signer: Signer): Promise<Entry> {
  const bound = boundTo(ledger, events)
  const [only] = bound
  return bound.length === 1 && only !== undefined
    ? signEntry(PAYLOAD_TYPES.event, utf8(JSON.stringify(only)), signer)
    : signEntry(PAYLOAD_TYPES.batch, utf8(JSON.stringify(bound)), signer)
}

/**
 * Signs events in their order, with as few signatures as the ledger allows.
 * @param hasGroups undefined if that is unknown. Each event is then signed alone, which every ledger takes, and which lets no
 * proof disclose another event.
 */
export function signAll(
  events: readonly JsonObject[],
  ledger: string,
  signer: Signer,
  hasGroups: boolean | undefined,
): Promise<Entry[]> {
  const bound = boundTo(ledger, events)
  const runs = hasGroups === undefined ? bound.map((event) => [event]) : inRuns(bound, hasGroups)
  const sign = (run: readonly JsonObject[]): Promise<Entry> => {
    if (!hasGroups || run.length === 1) return signEvents(run, ledger, signer)
    const payloads = run.map((event) => utf8(JSON.stringify(event)))
    return signGroup(payloads, ledger, signer, randomBytes)
  }
  return Promise.all(runs.map(sign))
}

/** An event may have been signed for another ledger before. */
function boundTo(ledger: string, events: readonly JsonObject[]): JsonObject[] {
  const time = formatInstant(Date.now())
  return events.map((event) => fillIn(unfill(event, 'ledger'), { time, ledger }))
}

/** Signs an in-toto statement without changing its bytes. */
export function signStatement(statement: Uint8Array, signer: Signer): Promise<Entry> {
  return signEntry(PAYLOAD_TYPES.inToto, statement, signer)
}

/** A file in the present folder comes before a key of that name. */
function keyPath(name: string): string {
  if (name !== basename(name) || existsSync(name)) return name
  const folder = join(configFolder(), 'keys')
  const path = [name, `${name}.key`].map((file) => join(folder, file)).find((file) => existsSync(file))
  if (path !== undefined) return path
  const message = `There is no key ${name} in this directory or in ${folder}. To create one, run: qat keys generate --out ${shellWord(name)}`
  throw new OperationError('file', message)
}

export function submittable(entryOrGroup: Entry): Submittable {
  const events = leavesOf(entryOrGroup).map(envelopeJson)
  return { entry: events.pop()!, ...(events.length > 0 && { events }) }
}

/** The parameter of `entry.submit`. */
export function envelopeJson(entry: Entry): JsonObject {
  return parseJson(entry.bytes, ENTRY_BYTES_MAX) as JsonObject
}
