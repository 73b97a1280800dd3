/** `qat privacy open`: shows the sealed fields of an entry to a reader, who can then show a single one to others. */

import type { Command } from 'commander'
import type { ReaderKey } from '../../../../src/crypto/sealing-suite.ts'
import { parseExactJson } from '../../../../src/exact-json.ts'
import type { Disclosure } from '../../../../src/ledger/sealed.ts'
import { ENTRY_BYTES_MAX } from '../../../../src/limits.ts'
import { entryName } from '../../../cli/commands/get.ts'
import { writeDisclosure } from '../../../cli/disclosure-file.ts'
import { type RpcOptions, rpcOption, tokenOption } from '../../../cli/options.ts'
import { printJson, printText } from '../../../cli/output.ts'
import { passphraseFor } from '../../../cli/passphrase.ts'
import {
  fieldStates,
  policyOption,
  type ReadTarget,
  readEntry,
  sayVerified,
} from '../../../cli/read-entries.ts'
import { summarizeJson } from '../../../cli/text/entry.ts'
import { type FieldState, fieldLine } from '../../../client/erasures.ts'
import { openFields } from '../../../client/open-fields.ts'
import { pointerOf } from '../../../client/seal-rules.ts'
import { readReaderKey } from '../../../crypto/reader-key.ts'
import { OperationError } from '../../../platform/operation-error.ts'
import { printable } from '../../../platform/text.ts'

const EXAMPLES = `
Examples:
  qat privacy open 42 --reader-key privacy.key
  qat privacy open 42 --reader-key privacy.key --disclose data.email \\
    --out email.json
  qat prove 42 --out proof; qat verify proof --disclosed email.json
  qat query --type 'io.k8s.audit.*' --json | jq -r .id \\
    | xargs qat privacy open --reader-key privacy.key --json

--disclose writes one value to a file. Anyone with that file and a proof of the
entry can verify that the event contains the value, and learns nothing about its
other encrypted fields.

With a given or pinned trust policy, each entry is verified before its fields
are decrypted.
`

interface Options extends RpcOptions, ReadTarget {
  readonly readerKey: string
  readonly disclose?: string
  readonly out?: string
  readonly event?: string
}

export function addOpenCommand(program: Command): void {
  program
    .command('open')
    .argument('<id...>', 'id of an entry (64 hex digits) or its index')
    .description('decrypt the encrypted fields of entries')
    .requiredOption('--reader-key <file>', 'private key of a reader, from "qat privacy vault keygen"')
    .option('--disclose <field>', 'write only this value, such as data.email, to the file --out')
    .option('--out <file>', 'new file for --disclose')
    .option('--event <id>', 'only the event with this id, if the entry has several')
    .addOption(rpcOption())
    .addOption(tokenOption())
    .addOption(policyOption())
    .addHelpText('after', EXAMPLES)
    .action(async (ids: string[], _options, command: Command) =>
      open(ids, command.optsWithGlobals<Options>()),
    )
}

async function open(entries: readonly string[], options: Options): Promise<void> {
  const { readerKey, disclose, out } = options
  if ((disclose === undefined) !== (out === undefined))
    throw new OperationError('usage', 'Give --disclose and --out together.')
  if (out !== undefined && entries.length > 1)
    throw new OperationError('usage', 'One value can be disclosed at a time: give one entry.')
  const reader = await readReaderKey(readerKey, await passphraseFor(readerKey))
  let hasShown = false
  for (const entry of entries) {
    const fields = await fieldsIn(entry, options)
    if (fields.length === 0 && entries.length === 1) {
      const isChoice = disclose !== undefined || options.event !== undefined
      throw new OperationError(
        'not-found',
        `The entry has no ${isChoice ? 'such encrypted field' : 'encrypted fields'}.`,
      )
    }
    if (out !== undefined) chosen(fields, disclose!)
    const opened = await openUnlessErased(fields, reader, options)
    if (out !== undefined) {
      const [{ shown, why }] = opened as [Opened]
      if (!shown) throw new OperationError('refused', why)
      await writeDisclosure(out, shown)
      printText(`Written to ${out}. Check it with a proof of the entry: qat verify PROOF --disclosed ${out}`)
      return
    }
    print(opened, options)
    hasShown ||= opened.some(({ shown }) => shown)
  }
  await sayVerified(options)
  if (!hasShown) process.exitCode = 1
}

/** The sealed fields that the options choose. */
async function fieldsIn(entry: string, options: Options): Promise<readonly FieldState[]> {
  const { event, disclose } = options
  const view = await readEntry(options, entryName(entry))
  const all = await fieldStates(options, summarizeJson(view.entry).payload)
  return all.filter(
    (field) =>
      (event === undefined || field.event.id === event) &&
      (disclose === undefined || field.pointer === pointerOf(disclose)),
  )
}

/** Throws OperationError if several events have the field. */
function chosen(fields: readonly FieldState[], disclose: string): void {
  if (fields.length === 1) return
  const ids = fields.map(({ event }) => event.id).join(', ')
  const message = `${fields.length} events of this entry have ${disclose}. Choose one with --event: ${ids}`
  throw new OperationError('usage', message)
}

interface Opened {
  readonly state: FieldState
  readonly shown?: Disclosure
  /** Why it is not shown. */
  readonly why: string
}

async function openUnlessErased(
  fields: readonly FieldState[],
  reader: ReaderKey,
  options: Options,
): Promise<Opened[]> {
  const left = fields.filter(({ erasure }) => !erasure)
  const opened = await openFields(options, left, reader)
  return fields.map((state) => {
    if (state.erasure) return { state, why: fieldLine(state) }
    const { shown, why } = opened.shift()!
    return shown ? { state, shown, why: '' } : { state, why: printable(`${placeOf(state)}: ${why}`) }
  })
}

function print(opened: readonly Opened[], { json }: Options): void {
  const hasSeveral = new Set(opened.map(({ state }) => state.event.id)).size > 1
  for (const { state, shown, why } of opened) {
    const { pointer, event, erasure } = state
    if (json) {
      const value = shown && parseExactJson(shown.value, ENTRY_BYTES_MAX)
      const facts = erasure && { erased: { entry: erasure.entry.id, reason: erasure.reason } }
      printJson({ event: event.id, pointer, ...(shown && { value }), ...facts })
    } else {
      const text = shown ? printable(`${placeOf(state)}: ${shown.value}`) : why
      printText(hasSeveral ? `${printable(String(event.id))} ${text}` : text)
    }
  }
}

const placeOf = ({ pointer }: FieldState) => `data${pointer.replaceAll('/', '.')}`
