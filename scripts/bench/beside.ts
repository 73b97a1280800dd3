/** Measures, in the same run, what to compare the ledger with: the machine's limits, and other software. */
import type { Line } from '../support/terminal.ts'
import { etcdVersion, startEtcd } from './etcd.ts'
import { round } from './figures.ts'
import { fsyncLatency } from './fsync.ts'
import { SENDERS } from './gateway.ts'
import { buildWithGo, type GoRival } from './go-build.ts'
import { hypercoreVersion, loadHypercore, measureHypercore } from './hypercore.ts'
import type { Figures, Findings } from './result.ts'
import { bestOf, DEFAULTS, figuresOf, type Run, runSetups, type Site, tableOf } from './rival.ts'
import { compareVerifiers, wasmVerifyRate } from './verifiers.ts'
import { verifyRate } from './verify-rate.ts'

/** Measures verification and fsync. On one machine, n nodes verify each entry n times, so their limit is V ÷ n. */
export async function measureLimits(
  line: Line,
  dir: string,
  nodes: number,
  seconds: { readonly verify: number; readonly fsync: number },
): Promise<Findings & { readonly verifyPerS: number }> {
  line.update('measuring ML-DSA-65 verifications …')
  const verifyPerS = await verifyRate(seconds.verify)
  const wasmPerS = await wasmVerifyRate(seconds.verify / 2)
  const verifiers = await compareVerifiers(seconds.verify)
  const fsync = await fsyncLatency(dir, seconds.fsync)
  line.done(
    `raw ML-DSA-65 verification, all cores: ${round(verifyPerS)}/s, in WebAssembly ${round(wasmPerS)}/s; fsync p50 ${round(fsync.p50, 2)} ms`,
  )
  return {
    verifyPerS,
    figures: {
      verifyPerS: round(verifyPerS),
      limitPerS: round(verifyPerS / nodes),
      wasmVerifyPerS: round(wasmPerS),
      wasmLimitPerS: round(wasmPerS / nodes),
      ...verifiers,
      fsyncP50Ms: round(fsync.p50, 2),
      fsyncP99Ms: round(fsync.p99, 2),
    },
  }
}

/** Measures etcd with several numbers of clients and reports the best, since ours may not suit it. */
const ETCD_CLIENTS = [64, SENDERS.few]

export async function measureEtcd(site: Site, ourClients: number): Promise<Findings> {
  const version = await etcdVersion()
  if (version === undefined) {
    site.line.done('etcd is not installed, so it is skipped. On Debian: "apt-get install etcd-server".')
    return { figures: etcdFigures([], ourClients), latenciesMs: { etcd: [] } }
  }
  const clients = [...new Set([1, ...ETCD_CLIENTS, ourClients])]
  const runs = await runSetups(site, 'etcd', [{ name: DEFAULTS, clients, start: startEtcd }])
  const figures = etcdFigures(runs, ourClients)
  site.line.done(`etcd ${version}: ${figures.etcdPutsPerS} puts/s`)
  return {
    versions: { etcd: version },
    figures,
    latenciesMs: { etcd: bestOf(runs).latenciesMs },
    tables: [tableOf('etcd, three nodes, puts of 1 KB', 'puts', runs)],
  }
}

function etcdFigures(runs: readonly Run[], ourClients: number): Figures {
  const { perS, p50Ms } = bestOf(runs)
  const perSWith = (wanted: number) => bestOf(runs.filter(({ clients }) => clients === wanted)).perS
  return {
    etcdPutsPerS: perS,
    etcdPutsPerSSameClients: perSWith(ourClients),
    etcdPutsPerSSameSenders: perSWith(SENDERS.few),
    etcdP50Ms: p50Ms,
  }
}

/**
 * A rival that the bench builds itself.
 * @param first the figures of the first round. Later rounds repeat the defaults only if they had the best throughput.
 */
export async function measureGoRival(site: Site, rival: GoRival, first?: Figures): Promise<Findings> {
  const { name, main, title, unit, setups } = rival
  const key = name.toLowerCase()
  const program = await buildWithGo(site, name, main)
  if (!program) return { figures: figuresOf(key, []), latenciesMs: { [key]: [] } }
  const withDefaults = !first || first[`${key}DefaultPerS`] === first[`${key}PerS`]
  const chosen = setups(program.path).filter((setup) => withDefaults || setup.name !== DEFAULTS)
  const runs = await runSetups(site, name, chosen)
  const { perS, p50Ms, latenciesMs } = bestOf(runs)
  site.line.done(`${name} ${program.version} at its best: ${perS} ${unit}/s; one client p50 ${p50Ms} ms`)
  return {
    versions: { [key]: program.version },
    figures: figuresOf(key, runs),
    latenciesMs: { [key]: latenciesMs },
    tables: [tableOf(title, unit, runs)],
  }
}

/** The newest version that the bench was tested with. It takes 200 MB, so it is no dependency of the project. */
const HYPERCORE_INSTALL = 'npm install --no-save hypercore@11.37.1'

export async function measureHypercoreHere(
  line: Line,
  dir: string,
  seconds: number,
  name = 'hypercore',
): Promise<Findings> {
  const Core = await loadHypercore(name)
  if (!Core) {
    line.done(`hypercore is not installed and left out: "${HYPERCORE_INSTALL}".`)
    return { figures: { hypercoreAppendsPerS: null } }
  }
  line.update('appending to a hypercore …')
  const version = await hypercoreVersion()
  const { perS, inFlight } = await measureHypercore(Core, dir, seconds)
  line.done(`hypercore ${version}: ${round(perS)} appends/s verified by a replica, ${inFlight} under way`)
  return { versions: { hypercore: version }, figures: { hypercoreAppendsPerS: round(perS) } }
}
