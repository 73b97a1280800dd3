/** Commands that show or prove entries, with a policy. */
import { readFile, writeFile } from 'node:fs/promises'
import { isDeepStrictEqual } from 'node:util'
import type { JsonObject } from '../../src/json.ts'
import { fingerprintDigits } from '../../src/notes/fingerprint.ts'
import { startCluster } from '../support/cluster.ts'
import { runHere } from '../support/run-here.ts'
import { type Case, members } from './case.ts'

type Updated = { readonly changes: readonly unknown[]; readonly incomplete?: string }

const ENTRY = members('id', 'index', 'recorded', 'submitter', 'payload')

/** What the command has written must also verify offline. */
const prove = (options: string, honest: RegExp): Case => ({
  line: `prove ${options} --out NEW`,
  honest: [0, new RegExp(`"verifies":true.*${honest.source}`)],
  async result([line], ledger) {
    const { code } = await runHere(['verify', ledger.words.NEW!, '--policy', ledger.path('policy')])
    const { id, ids, complete } = line!
    // The ids of a proof of completeness include that of its last epoch.
    return { verifies: code === 0, proves: complete ? (complete as JsonObject).list : (ids ?? [id]) }
  },
})

export const READING_CASES: readonly Case[] = [
  { line: 'get PAID', honest: [0, /"amount":100/], result: ENTRY, isThorough: true },
  {
    line: 'query --source /pay',
    ...{ honest: [0, /"amount":200.*"amount":100/], result: ENTRY },
    // It says that it cannot verify whether entries are left out.
    admits: (shown: JsonObject[], all: JsonObject[]) =>
      JSON.stringify(shown) === JSON.stringify(all.filter(({ id }) => shown.some((each) => each.id === id))),
  },
  prove('PAID', /\["\w{64}"\]/),
  prove('--blocks PAID_BLOCK', /\["\w{64}"/),
  {
    ...prove('--complete --type deploy --from EARLY --to LATE', /(?:"index".*){3}/),
    writes: true,
  },
  { ...prove('--complete --source /pay --from EARLY', /(?:"index".*){2}/), writes: true, mayBeOld: true },
  {
    ...prove('--complete --data-subject dora --reader-key READER_KEY --from EARLY --to LATE', /"index"/),
    writes: true,
  },
  {
    line: 'privacy open SEALED --reader-key READER_KEY',
    ...{ honest: [0, /"value":"anna"/], result: members('pointer', 'value', 'erased') },
    // A node can always keep a key back. It must not pass that off as an erasure.
    admits: (fields: JsonObject[], _honest, code) =>
      code !== 0 && fields.every((field) => !('value' in field || 'erased' in field)),
  },
  {
    line: 'privacy vault show',
    honest: [0, /"second"/],
    result: members('entry', 'readers', 'holders'),
    mayBeOld: true,
  },
  {
    line: 'privacy erase status',
    // The ledger has no proof of what a node has destroyed.
    ...{ honest: [0, /Asked/], mayBeOld: true, token: 'ADMIN' },
    result: (lines) => members('erasure', 'recorded', 'by', 'reason')(lines.filter((line) => line.erasure)),
  },
  {
    line: 'policy update --policy HOME/renamed.policy --out NEW',
    ...{
      honest: [0, /forks.*robot/],
      mayBeOld: true,
      result: ([line]) => members('changes', 'incomplete')([line!])[0],
    },
    // An earlier policy is still genuine, and the next update continues from it.
    admits: ({ changes, incomplete }: Updated, honest: Updated) =>
      incomplete !== undefined && isDeepStrictEqual(changes, honest.changes.slice(0, changes.length)),
  },
  {
    line: 'policy pin other FOREIGN_POLICY --fingerprint FINGERPRINT',
    ...{ honest: [1, /has never had this policy/], result: members('name') },
    async before(ledger) {
      const other = await startCluster({ start: false })
      await writeFile(ledger.path('FOREIGN_POLICY'), other.policy).finally(() => other.close())
      ledger.words.FINGERPRINT = fingerprintDigits(await readFile(ledger.path('policy')))
    },
  },
  {
    line: 'ledger member list',
    ...{ honest: [0, /"sequence":4.*forks.*robot/], mayBeOld: true },
    result: members('sequence', 'cosigners', 'adminQuorum', 'members'),
  },
]
