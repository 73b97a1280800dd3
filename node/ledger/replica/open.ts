/** Opens a replica from what the disk holds. Nothing runs before its `start`. */
import { DEFAULT_LIMITS } from '../../../consensus/config.ts'
import { Raft } from '../../../consensus/raft.ts'
import type { Certified, Block as RaftBlock } from '../../../consensus/types.ts'
import { toHex } from '../../../src/bytes.ts'
import { checkRules, RULES } from '../../../src/ledger/rules.ts'
import { FRAME } from '../../net/network.ts'
import { boundedLog } from '../../platform/bounded-log.ts'
import { encodeText } from '../../platform/encode-text.ts'
import { type LedgerStore, toRaftBlock } from '../../store/ledger-store.ts'
import { heldAtStart } from '../evidence/own-signatures.ts'
import { Certifier } from '../finality/certifier.ts'
import type { Finality } from '../finality/finality.ts'
import { PublishedFinality } from '../finality/published.ts'
import { ValidatorClocks } from '../finality/validator-clocks.ts'
import { Announcements } from '../gossip/announcements.ts'
import { boundBy } from '../membership/recovery.ts'
import { standingOf } from '../membership/standing.ts'
import { certifiedByLedger } from '../ordering/statements.ts'
import { configurationOf, Unapplied } from '../ordering/unapplied.ts'
import type { ReplicaPorts } from './ports.ts'
import { Replica } from './replica.ts'

/**
 * With ticks of 50 ms, an election starts after 1 to 2 s without a leader. That is five heartbeats at least, which a
 * process on a busy machine needs. If the link to the leader breaks, the election starts within 1 s.
 */
const ELECTION_TICKS = 20
const HEARTBEAT_TICKS = 4
/** Blocks that a leader may have in flight. More of them would only be smaller. */
const WINDOW_BLOCKS = 2
/** Applied blocks that Raft keeps for slow followers: some seconds of full load. One that lags more pulls them from disks. */
const MEMORY_BYTES = 16 * 1024 * 1024

/** Changes of role that are logged each minute: more than an honest cluster has. */
const ROLES_LOGGED = 10

export async function openReplica(given: ReplicaPorts): Promise<Replica> {
  const { rules = RULES } = given
  checkRules(given.store.members.newest.rules, rules)
  const roleLog = boundedLog(given.logger, given.clock.elapsed, ROLES_LOGGED)
  const ports = { ...given, logger: boundedLog(given.logger, given.clock.elapsed) }
  const { name, store, clock, suites, cosigner, metrics, network, pool, evidence, logger, onFatal } = ports
  store.onSyncedWrite = () => metrics.syncedWrites.inc()
  const own = { node: ports.nodeKey.publicKey, cosigner: cosigner.publicKey }
  // An observer signs nothing, so it does not matter what its store has forgotten.
  const recovering = ports.sources ? undefined : await boundBy(store, name, own)
  const announcements = new Announcements(clock)
  const clocks = new ValidatorClocks({
    name,
    clock,
    skewMs: store.genesis.parameters.limits.clockSkewMs,
    configuration: () => configurationOf(store.members.newest),
    announcements: () => announcements.all(),
    directAnnouncements: () => announcements.direct(),
    genesisTime: store.genesis.block.seal.time,
    newestBlockTime: () => store.state.time,
  })
  let replica: Replica | undefined
  const certifier = await Certifier.open({
    origin: store.genesis.parameters.ledger,
    name,
    signer: recovering || ports.sources ? undefined : cosigner,
    suite: suites.urgent,
    store,
    evidence,
    logger,
    now: () => clocks.now(),
    elapsed: clock.elapsed,
    clocks,
    misbehaved: (peer, code) => network.misbehaved(peer, code),
    send: (note) => {
      const bytes = encodeText(note)
      for (const peer of network.peers()) network.send(peer, FRAME.cosignature, bytes)
    },
    onCosigned: () => metrics.cosignatures.inc(),
    onForgotten: (size) => replica?.onForgotten(size),
    onFatal,
  })
  const published = await PublishedFinality.open({
    store,
    suite: suites.ordinary,
    finality: certifier.finality,
    witnesses: ports.witnesses,
    now: () => clocks.now(),
    onFinal: ports.onFinal,
  })
  const unapplied = new Unapplied(store, pool, suites, evidence, clock, rules)
  const blocks = await readLog(store, unapplied)
  const hardState = await store.log.hardState()
  const raft = new Raft({
    id: name,
    configuration: configurationOf(store.members.newest),
    electionTicks: ELECTION_TICKS,
    heartbeatTicks: HEARTBEAT_TICKS,
    random: ports.random,
    hardState,
    log: { blocks, commit: store.tip.height },
    certified: await highestCertified(store, certifier.finality),
    limits: { ...DEFAULT_LIMITS, windowBlocks: WINDOW_BLOCKS, memoryBytes: MEMORY_BYTES },
  })
  replica = new Replica(ports, roleLog, {
    raft,
    hardState,
    unapplied,
    certifier,
    published,
    logEnd: blocks.at(-1)!.height,
    held: heldAtStart(store.chain, blocks),
    recovering,
    announcements,
    clocks,
    standing: ports.sources
      ? 'observer'
      : standingOf(store.members.at(certifier.finality.size + 1), name, own),
  })
  await replica.restorePool()
  return replica
}

/**
 * The end of the log as Raft keeps it in memory. Blocks that are not applied are checked again. Raft sends others what it
 * has in memory, so that begins after the last block from which entries were pruned.
 */
async function readLog(store: LedgerStore, unapplied: Unapplied): Promise<RaftBlock[]> {
  const { height: tip } = store.tip
  const end = await store.log.blocksFrom(Math.max(0, tip - DEFAULT_LIMITS.memoryBlocks), MEMORY_BYTES)
  const first = 1 + end.findLastIndex(({ seal, holes }) => holes !== undefined && seal.height < tip)
  const blocks: RaftBlock[] = []
  for (const block of end.slice(first)) {
    const { height, previous } = block.seal
    const raftBlock = toRaftBlock(block)
    if (height <= store.tip.height) blocks.push(raftBlock)
    else blocks.push(...(await unapplied.check(toHex(previous), [raftBlock], Number.POSITIVE_INFINITY)))
  }
  return blocks
}

/**
 * The lock on the disk, or the newest certificate of the ledger if its block is higher. A store that comes from a
 * backup or a repair has no lock. Comparing heights is enough: what the ledger certifies is decided, so every certified
 * block of a later term contains it.
 */
async function highestCertified(store: LedgerStore, { note, size }: Finality): Promise<Certified> {
  const lock = await store.log.certified()
  const covered = await certifiedByLedger(store, note, size)
  if (!covered || covered.block.height <= lock.block.height) return lock
  // The node tells others what it is locked on, so that must be durable. The certificate alone might not be.
  await store.log.put({ certified: covered })
  return covered
}
