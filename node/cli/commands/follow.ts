/** `qat ledger follow`: follows a ledger, trusts no server, and raises alerts. */

import { dirname } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Command } from 'commander'
import { toHex } from '../../../src/bytes.ts'
import { trustedAge } from '../../../src/light/client.ts'
import { TileSource } from '../../../src/light/tile-source.ts'
import { asOfSentence } from '../../../src/light/view-age.ts'
import { type Alert, type Checked, checkSources, type WatchState } from '../../../src/light/watch.ts'
import type { EntryFilter } from '../../api/entry-filter.ts'
import type { EntryView } from '../../api/results.ts'
import { nodeAddress } from '../../client/connection.ts'
import { logFiles, tokensOf } from '../../client/log-files.ts'
import { opensslSuite } from '../../crypto/openssl.ts'
import { counted, printable } from '../../platform/text.ts'
import { Alerts } from '../alerts.ts'
import { EXIT } from '../exit.ts'
import { firstState, ledgersOf, readNew, treeOf } from '../follow/light-rounds.ts'
import { saveWatchState } from '../follow/watch-state.ts'
import { CheckpointKeeper } from '../long-term-files.ts'
import { addFilterOptions, filterOf, type GlobalOptions, positiveSeconds, tokensOption } from '../options.ts'
import { endWithReader, printJson, printText } from '../output.ts'
import { stopRequest } from '../stop-request.ts'
import { claimLines, entryJson, summarizeJson } from '../text/entry.ts'

interface Options extends GlobalOptions, EntryFilter {
  readonly policy?: string
  readonly state?: string
  readonly checkpoints?: string
  readonly once?: true
  readonly interval: number
  readonly maxAge?: number
  readonly webhook?: string
  readonly entries?: true
  readonly token?: readonly string[]
}

const EXAMPLES = `
Examples:
  qat ledger follow https://audit.example/payments \\
    https://mirror.example/payments --policy policy --state light.state
  qat ledger follow http://10.0.0.7:8480 --once --state light.state \\
    --max-age 86400 --json
  qat ledger follow http://10.0.0.7:8480 --source //ci/build

LOCATION is the address of a node, or the URL or directory of a tiled log. The
command verifies each new checkpoint certificate, each membership change and
that the ledger is append-only, and it compares the locations with each other.
It trusts only the trust policy: get it from somebody you trust, or pin it (qat
policy pin).

Alerts: split-view (two histories, with equivocation proofs against the
validators that signed both), rollback, not-compared (a location lags, and no
other one proved that its history is consistent), invalid, stale, unreachable,
epoch-chain, members-changed. --webhook sends each alert as a CloudEvent.

With --source, --type, --subject or --entries, the command also reads all
entries added since the last check, verifies that none is missing, and prints
those that match. The first check prints none. It raises epoch-chain if the
number of an epoch repeats, or its record does not name the previous one.

--state keeps the verified state between runs. Without it, each run starts from
the trust policy and cannot detect a rollback since the last run.

--checkpoints saves the first verified checkpoint of each run, and then one a
day, as DAY-SIZE.checkpoint. Keep these files: "qat verify --checkpoint" verifies
proofs against them even after the validators' keys are stolen.

--max-age must exceed the longest idle period, because an idle ledger issues no
new certificates.

With --once, the exit code is 1 after an alert, or 3 if the only alert is an
unreachable location. members-changed does not affect it.
`

export function addFollowCommand(program: Command): void {
  const command = program
    .command('follow')
    .argument('<location...>', 'nodes, URLs or directories that serve the ledger')
    .description('follow a ledger without trusting a server, and raise alerts')
    .option('--policy <file>', "the ledger's trust policy from somebody you trust")
    .option('--state <file>', 'file that keeps the verified state between runs')
    .option('--checkpoints <dir>', 'save verified checkpoints in this directory')
    .option('--once', 'check once, for cron jobs')
    .option('--interval <seconds>', 'interval between checks', positiveSeconds, 60)
    .option('--max-age <seconds>', 'alert if the latest certificate is older than this', positiveSeconds)
    .option('--webhook <url>', 'send alerts to this address')
    .option('--entries', 'print new entries')
    .addOption(tokensOption())
  addFilterOptions(command)
    .addHelpText('after', EXAMPLES)
    .action(async (places: string[], _options, self: Command) =>
      light(places, self.optsWithGlobals<Options>()),
    )
}

async function light(places: readonly string[], options: Options): Promise<void> {
  const { state: path, once, interval, json, webhook, maxAge } = options
  const tokenOf = tokensOf(places, options.token)
  const sources = [...new Set(places)].map((name) => {
    return { name, source: new TileSource(logFiles(name, tokenOf(name))) }
  })
  let state = await firstState(sources, options)
  const [ledger] = ledgersOf(state)
  const alerts = new Alerts({
    ledger: ledger!,
    json: json === true,
    webhook: webhook === undefined ? undefined : nodeAddress('--webhook')(webhook),
    folder: path === undefined ? '.' : dirname(path),
    unsent: state.unsent,
  })
  const maxAgeMs = maxAge === undefined ? undefined : 1_000 * maxAge
  const filter = filterOf(options)
  const isWanted = options.entries || Object.keys(filter).length > 0
  const keeper = options.checkpoints === undefined ? undefined : new CheckpointKeeper(options.checkpoints)
  if (!once) endWithReader()
  const stopped = stopRequest()
  for (;;) {
    alerts.startRound()
    const checked = await checkSources(opensslSuite, state, sources, Date.now(), maxAgeMs)
    // Reading entries may take long.
    await alerts.report(checked.alerts, Date.now())
    const read = isWanted
      ? await readNew(sources, state, checked, filter, (view) => printEntry(view, json === true))
      : { state: checked.state, alerts: [] }
    await alerts.report(read.alerts, Date.now())
    if (once || treeOf(read.state)?.size !== treeOf(state)?.size) {
      printRound(ledger!, read.state, checked, json === true)
    }
    state = { ...read.state, unsent: alerts.unsent }
    if (path !== undefined) await saveWatchState(path, state)
    const { certificate } = state.trusted
    const kept = certificate === undefined ? undefined : await keeper?.keep(certificate, Date.now())
    if (kept !== undefined && !json) printText(printable(`  saved as ${kept}`))
    if (once) {
      process.exitCode = exitOf([...checked.alerts, ...read.alerts])
      return
    }
    const pause = new AbortController()
    const pausing = sleep(1_000 * interval, undefined, { signal: pause.signal }).catch(() => undefined)
    const reason = await Promise.race([stopped, pausing])
    pause.abort()
    if (reason !== undefined) return
  }
}

function printRound(ledger: string, state: WatchState, { steps }: Checked, json: boolean): void {
  const tree = treeOf(state)
  if (!tree) return
  const time = new Date().toISOString()
  const asOf = trustedAge(state.trusted, Date.now())!
  const behind = [...steps].flatMap(([name, { outcome, certificate }]) =>
    outcome === 'behind' ? [{ source: name, size: certificate.checkpoint.size }] : [],
  )
  if (json) {
    printJson({ time, ledger, size: tree.size, root: toHex(tree.root), behind, asOf })
    return
  }
  const leaves = (size: number) => counted(size, 'leaf', 'leaves')
  printText(printable(`${time}  ${ledger}: the certificate for ${leaves(tree.size)} is valid`))
  printText(`  ${asOfSentence(asOf)}`)
  for (const { source, size } of behind) printText(printable(`  ${source} is behind: ${leaves(size)}`))
}

function printEntry(view: EntryView, json: boolean): void {
  const { index, entry, id } = view
  if (json) printJson(entryJson(view))
  else printText(printable(`${index}  ${claimLines(summarizeJson(entry), 1).join(', ')}  ${id}`))
}

function exitOf(alerts: readonly Alert[]): number {
  const kinds = new Set(alerts.map(({ kind }) => kind))
  kinds.delete('members-changed')
  if (kinds.size === 0) return EXIT.ok
  return kinds.size === 1 && kinds.has('unreachable') ? EXIT.unreachable : EXIT.refused
}
