/** `qat privacy erase`: destroys the keys of a person's sealed fields, and shows which nodes have done so. */

import { randomBytes } from 'node:crypto'
import type { Command } from 'commander'
import { array, type JsonObject, object } from '../../../../src/json.ts'
import { envelopeFromJson } from '../../../../src/ledger/dsse.ts'
import {
  decisionIn,
  ERASED_KEYS_MAX,
  ERASURE_DECISION,
  ERASURE_SALT_BYTES,
  erasureId,
  readErasure,
} from '../../../../src/ledger/vault-decisions.ts'
import {
  type DecisionOptions,
  decide,
  printDecided,
  withDecisionOptions,
} from '../../../cli/decision/decide.ts'
import { type RpcOptions, rpcOption, tokenOption } from '../../../cli/options.ts'
import { printJson, printText, printWarning } from '../../../cli/output.ts'
import { printAge } from '../../../cli/print-age.ts'
import { readEntries } from '../../../cli/read-entries.ts'
import { beforeSearch } from '../../../cli/search-check.ts'
import { readReply, shortText } from '../../../client/replies.ts'
import { ask } from '../../../client/rpc.ts'
import { OperationError } from '../../../platform/operation-error.ts'
import { counted, table } from '../../../platform/text.ts'
import { keysOfPerson } from './person-keys.ts'

const EXAMPLES = `
Examples:
  qat privacy erase --data-subject customer-4711 \\
    --reason "Request of the person, case 12" --admin-key admin.key --token ...
  qat privacy erase person --data-subject customer-4711 --reason "Case 12" \\
    --admin-key admin.key --out erasure.json
  qat privacy erase status --rpc http://10.0.0.7:8480

Identify the person as in "qat log --data-subject". The ledger records the
reason and the key ids but not the person, so leave names out of the reason. The
command needs an admin token and the signatures of the admin quorum.

Erasure is crypto-shredding: events and proofs stay valid, but the erased values
can no longer be decrypted. Copies that readers have made are not affected. See
docs/operations/erasure.md.
`

interface Options extends DecisionOptions {
  readonly dataSubject: string
  readonly reason: string
}

export function addEraseCommand(program: Command): void {
  const erase = program
    .command('erase')
    .usage('--data-subject <id> --reason <text> --admin-key <file...> [options]')
    .description("destroy the keys of a person's encrypted fields")
    .helpCommand(false)
    .addHelpText('after', EXAMPLES)
  const person = erase
    .command('person', { isDefault: true })
    .description('erase a person\'s data; the word "person" is optional')
    .requiredOption('--data-subject <id>', 'person whose data is erased')
    .requiredOption('--reason <text>', 'reason, visible to every reader of the ledger')
  withDecisionOptions(person)
    .addHelpText('after', EXAMPLES)
    .action(async (_options, command: Command) => erasePerson(command.optsWithGlobals<Options>()))
  erase
    .command('status')
    .description('show the erasures, and which nodes have not destroyed the keys yet')
    .addOption(rpcOption())
    .addOption(tokenOption())
    .addHelpText('after', EXAMPLES)
    .action(async (_options, command: Command) => status(command.optsWithGlobals<RpcOptions>()))
}

async function erasePerson(options: Options): Promise<void> {
  const { dataSubject, reason, out, json } = options
  const person = { subject: dataSubject, salt: randomBytes(ERASURE_SALT_BYTES).toString('hex') }
  const erasure = erasureId(person)
  const keys = await keysOfPerson(person, options)
  if (keys.length === 0 && !options.yes) {
    const message =
      `No key belongs to ${JSON.stringify(dataSubject)}: give the name exactly as the senders do, or as ` +
      'it appears in the log field that the setting "eraseBy" names. With --yes, the decision is ' +
      'recorded anyway, and applies to keys that arrive later.'
    throw new OperationError('not-found', message)
  }
  // A person without keys can be erased, too: their late events will not be readable.
  if (keys.length === 0)
    printWarning(
      `No key belongs to ${JSON.stringify(dataSubject)}, so no recorded event is erased. Check the spelling and the letter case.`,
    )
  const parts = Math.max(1, Math.ceil(keys.length / ERASED_KEYS_MAX))
  for (let part = 0; part < parts; part++) {
    const some = keys.slice(part * ERASED_KEYS_MAX, (part + 1) * ERASED_KEYS_MAX)
    const data = { keys: some, reason }
    readErasure({ subject: erasure, data })
    const what =
      `This permanently destroys ${counted(some.length, 'key')} of ${dataSubject}. The ledger will ` +
      `record the reason: ${reason}`
    const file = out !== undefined && part > 0 ? { out: `${out}.${part + 1}` } : {}
    const decision = { type: ERASURE_DECISION, subject: erasure, data }
    printDecided(await decide(decision, what, { ...options, ...file }), json)
  }
}

async function status(options: RpcOptions): Promise<void> {
  const rows: string[][] = []
  const seen = new Set<string>()
  const check = await beforeSearch(options)
  const pages = await Array.fromAsync(readEntries(options, { type: ERASURE_DECISION }))
  const found = new Set(pages.flat().map(({ index }) => index))
  const checked = await check({
    ...{ from: 0, fromMs: 0, question: { type: ERASURE_DECISION } },
    accepts: ({ index, envelope }) =>
      !found.has(index) && decisionIn(envelope, ERASURE_DECISION) !== undefined,
  })
  for (const { entry, recorded, submitter } of pages.flat()) {
    const decision = decisionIn(envelopeFromJson(entry), ERASURE_DECISION)
    if (!decision) continue
    const { id, reason } = readErasure(decision)
    if (seen.has(id)) continue
    seen.add(id)
    const { done, pending } = readReply(await ask(options, 'vault.progress', { erasure: id }), progressOf)
    if (options.json) printJson({ erasure: id, recorded, by: submitter, reason, done, pending, ...checked })
    const when = recorded?.slice(0, 19).replace('T', ' ') ?? '-'
    rows.push([when, submitter ?? '-', done.join(', ') || '-', pending.join(', ') || '-', reason])
  }
  const heading = ['DECIDED (UTC)', 'BY', 'DESTROYED ON', 'NOT YET ON', 'REASON']
  if (!options.json) printText(rows.length === 0 ? 'Nobody has been erased.' : table(heading, rows))
  if (checked.asOf) printAge(checked.asOf, rows.length, options.json)
}

function progressOf(value: JsonObject[string]) {
  const { done, pending } = object(value, 'The response')
  const names = (list: JsonObject[string] | undefined) =>
    array(list, 'The nodes', 0, 1_000).map((name) => shortText(name, 'A node'))
  return { done: names(done), pending: names(pending) }
}
