/** The keys of a person, for an admin who signs their destruction. A faulty holder could name those of somebody else. */

import { array, formatInstant, instant, type Json, object, text } from '../../../../src/json.ts'
import { type KeyRecord, keyRecordId } from '../../../../src/ledger/key-record.ts'
import { readSalt } from '../../../../src/ledger/pseudonym.ts'
import type { ErasedPerson } from '../../../../src/ledger/vault-decisions.ts'
import { ATTRIBUTE_BYTES_MAX } from '../../../../src/limits.ts'
import { printWarning } from '../../../cli/output.ts'
import type { Asked } from '../../../client/membership/api.ts'
import { readReply, shortText } from '../../../client/replies.ts'
import { ask } from '../../../client/rpc.ts'
import { wrappedKeys } from '../../../client/wrapped-keys.ts'
import { OperationError } from '../../../platform/operation-error.ts'
import { counted } from '../../../platform/text.ts'
import { fitsAnyTime, timesOfFirstUse } from './key-times.ts'

type Limited = Asked & { readonly timeout: number }

/** What the admin lacks of a key's record. */
type Rest = Omit<KeyRecord, 'subject' | 'readers'>

interface Found {
  readonly keys: readonly string[]
  /** By key. Undefined if the node is of an earlier release. */
  readonly records: ReadonlyMap<string, Rest> | undefined
}

/**
 * The id of a key is the hash of its record, which names the person. A key that cannot be verified is left out; holders destroy
 * all keys of the person anyway.
 */
export async function keysOfPerson(person: ErasedPerson, asked: Limited): Promise<readonly string[]> {
  const { keys, records } = readReply(await ask(asked, 'vault.find', { ...person }), foundIn)
  if (asked.trustNode || keys.length === 0) return keys
  if (!records) return provenWithoutTimes(person, keys, asked)
  const readable = keys.filter((key) => records.has(key))
  const wrapped = await wrappedKeys(asked, readable)
  for (const key of readable) {
    const record = { subject: person.subject, ...records.get(key)!, readers: wrapped.get(key) ?? [] }
    if (keyRecordId(record) === key) continue
    const message = `${asked.rpc} names a key that it cannot prove to be this person's. Nothing was signed. Ask another holder.`
    throw new OperationError('verification-failed', message, { key })
  }
  return readable
}

async function provenWithoutTimes(
  { subject }: ErasedPerson,
  keys: readonly string[],
  asked: Limited,
): Promise<readonly string[]> {
  const wrapped = await wrappedKeys(asked, keys)
  const endMs = performance.now() + 1_000 * asked.timeout
  const starts = new Map<string, number[]>()
  for (const key of wrapped.keys()) starts.set(key, await timesOfFirstUse(asked, key, endMs))
  const proven = keys.filter((key) =>
    fitsAnyTime(key, { subject, readers: wrapped.get(key) ?? [] }, starts.get(key) ?? []),
  )
  if (proven.length === keys.length) return proven
  const unproven = `${asked.rpc} runs an earlier release, and has not proved that ${keys.length - proven.length} of ${counted(keys.length, 'key')} are this person's.`
  const advice = 'ask an upgraded holder, or add --trust-node if you trust this one.'
  if (proven.length === 0)
    throw new OperationError('verification-failed', `${unproven} Nothing was signed: ${advice}`)
  printWarning(
    `${unproven} Holders destroy all keys of the person, but only the fields of the proven ones will be shown as erased. To name all, ${advice}`,
  )
  return proven
}

function foundIn(value: Json): Found {
  const { keys, times, salted = {} } = object(value, 'The response')
  const timeOf = (time: Json | undefined) => formatInstant(instant(time, 'A time'))
  const records = new Map<string, Rest>()
  for (const [key, time] of Object.entries(object(times ?? {}, '"times"')))
    records.set(key, { time: timeOf(time) })
  for (const [key, record] of Object.entries(object(salted, '"salted"'))) {
    const { time, source, salt } = object(record, 'A key')
    records.set(key, {
      time: timeOf(time),
      source: text(source, '"source"', ATTRIBUTE_BYTES_MAX),
      salt: readSalt(salt),
    })
  }
  return {
    keys: array(keys, '"keys"', 0, Number.MAX_SAFE_INTEGER).map((key) => shortText(key, 'A key')),
    records: times === undefined ? undefined : records,
  }
}
