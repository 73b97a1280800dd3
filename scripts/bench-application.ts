/** `npm run bench:application`: the throughput of an outbox table with encrypted fields, and the time for one person's list. */
import { join, resolve } from 'node:path'
import { useNativeCode } from '../node/crypto/native.ts'
import { conclude } from './bench/conclude.ts'
import { inFolder } from './bench/folder.ts'
import { outboxRate } from './bench/outbox-rate.ts'
import { personList } from './bench/person-list.ts'
import { main, parseCommandLine, wholeNumber } from './support/command-line.ts'
import { statusLine } from './support/terminal.ts'

const HELP = `npm run bench:application -- [--rows N] [--rounds N] [--people N] [--json] [--out DIR]
npm run bench:application -- --events N [--people N] [--data DIR]

Four nodes take turns between plain events in signed groups and rows of a PostgreSQL outbox table, whose old value, new value
and patient they encrypt. PostgreSQL must be installed.

With --events, one node has a year of such events, and "qat prove" makes one person's list. A million take 2 GB of disk.

  --rows N     rows in a round, and as many plain events (20000)
  --rounds N   measured rounds (3)
  --people N   people whom the rows or events are about (10000)
  --events N   events of the year
  --data DIR   with --events: keep the ledger in DIR, and use it again
  --json       one line of JSON at the end, on standard output; other output goes to standard error
  --out DIR    keep the result in DIR, and README.md over all results there
  --port P     ports from P upwards, and from P + 1000 (18680)
`

await main(HELP, readOptions, measure)

function readOptions(args: readonly string[]) {
  const text = (fallback: string) => ({ type: 'string', default: fallback }) as const
  const values = parseCommandLine(args, {
    out: { type: 'string' },
    data: { type: 'string' },
    events: { type: 'string' },
    rows: text('20000'),
    rounds: text('3'),
    people: text('10000'),
    port: text('18680'),
  })
  const rows = wholeNumber('--rows', values.rows, 1_000, 1_000_000)
  const events = values.events === undefined ? undefined : wholeNumber('--events', values.events, 1_000, 1e8)
  return {
    ...{ ...values, rows, events },
    rounds: wholeNumber('--rounds', values.rounds, 1, 100),
    people: wholeNumber('--people', values.people, 1, events ?? rows),
    port: wholeNumber('--port', values.port, 1_024, 64_000),
  }
}

async function measure(options: ReturnType<typeof readOptions>): Promise<void> {
  useNativeCode()
  const { events, people, data, out, json } = options
  await inFolder('application', async (folder, onClose) => {
    const run = { ...options, line: statusLine(), onClose }
    const figures = events
      ? await personList({ ...run, events, dir: resolve(data ?? folder, `${events}-events-of-${people}`) })
      : await outboxRate({ ...run, dir: join(folder, 'nodes') })
    await conclude({
      name: 'bench-application',
      variant: events ? 'list' : 'outbox',
      figures,
      tables: [],
      out,
      json,
    })
  })
}
