/** Puts the figures of one run beside the project's aims. Most aims are ratios, because a machine's speed changes. */
import { round } from './figures.ts'
import { type Figure, type Figures, type Findings, printed } from './result.ts'
import { isMeasured, type Ranges } from './rounds.ts'

/** What is compared; the aim; the figure; and for a ratio, the figure that divides it and the name of the result. */
type Aim = readonly [what: string, aim: string, figure: string, beside?: string, ratio?: string]

// biome-ignore format: a table
const AIMS: readonly Aim[] = [
  ['signed entries ÷ the limit of OpenSSL', '≥ 1.2', 'entriesPerS', 'limitPerS', 'shareOfLimit'],
  ['signed entries ÷ the limit of WebAssembly', '≥ 0.6', 'entriesPerS', 'wasmLimitPerS', 'shareOfWasmLimit'],
  ['events in batches of 32 ÷ etcd', '≥ 5', 'eventsPerS32', 'etcdPutsPerS', 'batchesToEtcd'],
  ['events by token ÷ etcd, 256 clients each', '≥ 2', 'gatewayEventsPerS', 'etcdPutsPerSSameSenders', 'gatewayToEtcd'],
  ['ordered p50 ÷ etcd', '≤ 4', 'orderedP50Ms', 'etcdP50Ms', 'orderedP50ToEtcd'],
  ['final p50 ÷ etcd', '≤ 6', 'finalP50Ms', 'etcdP50Ms', 'finalP50ToEtcd'],
  ['signed entries ÷ CometBFT at its best', '≥ 1', 'entriesPerS', 'cometbftPerS', 'entriesToCometbft'],
  ['grouped events ÷ CometBFT at its best', '≥ 1.2', 'groupedPerS', 'cometbftPerS', 'groupedToCometbft'],
  ['grouped events ÷ events in batches of 32', '≥ 0.7', 'groupedPerS', 'eventsPerS32', 'groupedToBatches'],
  ['events by token ÷ CometBFT at its best', '≥ 1.5', 'gatewayEventsPerS', 'cometbftPerS', 'gatewayToCometbft'],
  ['final p99 ÷ CometBFT at its best', '≤ 1', 'finalP99Ms', 'cometbftP99Ms', 'finalP99ToCometbft'],
  ['signed entries ÷ Tessera at its best', 'none', 'entriesPerS', 'tesseraPerS', 'entriesToTessera'],
  ['events in batches of 32 ÷ Tessera at its best', '≥ 2', 'eventsPerS32', 'tesseraPerS', 'batchesToTessera'],
  ['final p99 ÷ Tessera at its best', 'none', 'finalP99Ms', 'tesseraP99Ms', 'finalP99ToTessera'],
  ['events by token, many sources and types ÷ signed entries', '≥ 1.2', 'gatewayVariedPerS', 'entriesPerS', 'gatewayVariedToEntries'],
  ['stored bytes for such an event, one node', '≤ 1,200', 'gatewayVariedStoredBytesPerEvent'],
  ['stored bytes for a grouped event, one node', '≤ 1,200', 'groupedStoredBytesPerEvent'],
  ['proof of a grouped event ÷ of a signed entry, bytes', '≤ 1.1', 'groupedProofBytes', 'entryProofBytes', 'groupedProofToEntry'],
  ['WebAssembly ÷ node:crypto, known key', '≥ 3.5', 'wasmKnownKeyPerS', 'opensslCorePerS', 'wasmKnownKeyToOpenssl'],
  ['WebAssembly ÷ node:crypto, new key', '≥ 1.2', 'wasmNewKeyPerS', 'opensslCorePerS', 'wasmNewKeyToOpenssl'],
  ['CPU of a message on a link, µs', '≤ 45', 'linkMessageCpuUs'],
  ['CPU of a message on a link ÷ TCP with AES-GCM', '≤ 2.2', 'linkMessageCpuUs', 'leastMessageCpuUs', 'linkMessageToLeast'],
  ['throughput of a link ÷ plain Noise', '≥ 1', 'linkMiBPerS', 'noiseMiBPerS', 'linkShareOfNoise'],
  ['proof under load, p50 ms', '≤ 1', 'loadedProveP50Ms'],
  ['proof under load, p99 ms', '≤ 5', 'loadedProveP99Ms'],
  ['proof under a load of groups, p99 ms', '≤ 5', 'groupedProveP99Ms'],
  ['throughput with open pages ÷ without', 'none', 'shareWithPages'],
  ['a proof verified in Chromium by WebCrypto, ms', '≤ 5', 'browserWebCryptoMs'],
  ['a proof verified in Chromium by WebAssembly, ms', '≤ 5', 'browserWasmMs'],
  ['CPU to import the client, over bare Node, ms', '≤ 60', 'clientImportCpuMs'],
  ['peak memory of a node, MiB', '≤ 250', 'rssMaxMiB'],
  ['memory of an overloaded node, MiB', '≤ 250', 'overloadRssMaxMiB'],
  ['delay of the event loop under load, p99 ms', '≤ 30', 'loopDelayP99Ms'],
  ['disk bytes for an entry, all nodes', '≤ 25,000', 'diskBytesPerEntry'],
  ['memory of an idle node, MiB', '≤ 60', 'idleRssMiB'],
  ['CPU of an idle node, % of a core', '≤ 2', 'idleCpuPercent'],
  ['new leaves of an idle ledger', '0', 'idleNewLeaves'],
]

/** The next step towards the aim, by the name of the ratio or figure. */
export const TARGETS: Readonly<Record<string, string>> = {
  entriesToCometbft: '≥ 0.6',
  batchesToTessera: '≥ 1',
  // Relative to an earlier version, with --against.
  finalP50MsRatio: '≤ 1',
  finalP99ToCometbft: '≤ 1.2',
  loadedProveP99Ms: '≤ 50',
  groupedProveP99Ms: '≤ 50',
  shareWithPages: '≥ 0.9',
  idleRssMiB: '≤ 130',
  overloadRssMaxMiB: '≤ 350',
}

/** Makes the table of aims, and the ratios that no part has reported. Leaves out what the run has not measured. */
export function besideAims(figures: Figures, ranges: Ranges = {}): Findings {
  const ratios: Record<string, Figure> = {}
  const rows: Figure[][] = []
  for (const [what, aim, figure, beside, ratio] of AIMS) {
    const [ours, theirs] = [figures[figure], beside === undefined ? undefined : figures[beside]]
    if (!isMeasured(ours)) continue
    const target = TARGETS[ratio ?? figure] ?? null
    const range = ranges[ratio ?? figure]?.map(printed).join(' to ') ?? null
    if (ratio === undefined) rows.push([what, null, null, ours, range, aim, target])
    else if (isMeasured(theirs) && theirs > 0) {
      ratios[ratio] = figures[ratio] ?? round(ours / theirs, 2)
      rows.push([what, ours, theirs, ratios[ratio], range, aim, target])
    }
  }
  const table = {
    title: 'Beside the aims',
    columns: ['figure', 'ours', 'theirs', 'result', 'range', 'aim', 'next target'],
    rows,
    note: 'A result with a range is the median of the rounds, each of which has its own ratio. The aims are for four nodes on two cores. `npm run bench:growth` measures the aim for a long ledger.',
  }
  return { figures: ratios, tables: rows.length === 0 ? [] : [table] }
}
