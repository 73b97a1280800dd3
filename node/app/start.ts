/**
 * The composition root. Builds one node from its folder, each part after those that it needs, and stops the parts in
 * reverse order.
 */

import { randomBytes } from 'node:crypto'
import { join, resolve } from 'node:path'
import { errorCode, errorMessage, FormatError, QatError } from '../../src/errors.ts'
import type { JsonObject } from '../../src/json.ts'
import type { Evidence } from '../../src/ledger/evidence.ts'
import { verifyGenesis } from '../../src/ledger/genesis.ts'
import type { NodeMember } from '../../src/ledger/member.ts'
import type { NodeStatus } from '../api/results.ts'
import { openSuite } from '../crypto/fast-suite.ts'
import { useNativeCode } from '../crypto/native.ts'
import { openSigner } from '../crypto/open-key.ts'
import { opensslSuite } from '../crypto/openssl.ts'
import { verifyQueue } from '../crypto/verify-queue.ts'
import { FEATURES } from '../features/list.ts'
import { archiveSetting } from '../folder/archive-setting.ts'
import { type NodeSettings, SCRUB_HOURS } from '../folder/config-file.ts'
import { keepEvidence, keepReason, readEvidenceFolder } from '../folder/evidence-folder.ts'
import { recordFingerprints, refuseCorruptFiles } from '../folder/fingerprints.ts'
import {
  FILES,
  FolderError,
  type NodeConfig,
  readNodeFolder,
  readTokens,
  writeTokens,
} from '../folder/layout.ts'
import { foundingRecord } from '../folder/node-record.ts'
import { openIdentity } from '../folder/open-identity.ts'
import { STEP_TEXTS, upgradeFolder } from '../folder/upgrade.ts'
import { Followers } from '../kernel/followers.ts'
import { OpeningKernel } from '../kernel/kernel.ts'
import { Outbox } from '../kernel/outbox.ts'
import { sealingIntake } from '../kernel/sealing-intake.ts'
import type { Accusation } from '../ledger/evidence/evidence.ts'
import { LedgerNode } from '../ledger/node.ts'
import { Scrubber } from '../ledger/scrub/scrubber.ts'
import { ArchiveStart } from '../ledger/sync/import/archive-start.ts'
import { peerSources } from '../ledger/sync/peer-sources.ts'
import { rpcSource } from '../ledger/sync/rpc-source.ts'
import { REKEY_LIMITS } from '../links/session.ts'
import { noPeers } from '../net/no-peers.ts'
import { systemClock } from '../platform/clock.ts'
import { createLogger, type Logger } from '../platform/logger.ts'
import { createMeters } from '../platform/metrics.ts'
import { Notices } from '../platform/notices.ts'
import { proxiesIn } from '../platform/proxies.ts'
import { SerialQueue } from '../platform/serial-queue.ts'
import { type CertifiedKey, TlsFiles } from '../platform/tls-files.ts'
import type { Feature } from '../plugin/feature.ts'
import { isLoopback } from '../rpc/host.ts'
import { createServer } from '../rpc/server.ts'
import { openTokenFile } from '../rpc/token-file.ts'
import { tokenMethods } from '../rpc/token-methods.ts'
import { LedgerStore } from '../store/ledger-store.ts'
import { openArchive, openNodeStore } from './open-archive.ts'
import { openFeatures } from './open-features.ts'
import { keysMethod, ownKeys } from './own-keys.ts'
import { noticeChanges, openReload, reloadMethod } from './reload.ts'
import { settingsCheck } from './settings.ts'
import { followRevocations, isRevoked } from './shared-tokens.ts'

const TLS_EXPIRY = {
  use: 'tls',
  what: 'the TLS certificate of JSON-RPC',
  remedy: 'Replace the files of the certificate and its key; the node reloads them automatically',
}

/** What goes before the settings in qat.yaml. */
type OwnSettings = Partial<Pick<NodeSettings, 'logLevel' | 'verifier'>> & {
  readonly rpc?: Partial<NodeSettings['rpc']>
}

export interface StartOptions extends OwnSettings {
  /** Features of the node; by default those of features/list.ts. */
  readonly features?: readonly Feature[]
  /** What goes before the settings of features, by feature name. */
  readonly given?: Readonly<Record<string, JsonObject>>
  /** Makes the node an observer, which follows the ledger by these nodes, and not as a member. */
  readonly sources?: readonly { readonly rpc: string; readonly token?: string }[]
  /** An archive from which a node without blocks imports the ledger. */
  readonly fromArchive?: string
  /** The file of tokens, if it is not that in the node's folder. */
  readonly tokens?: string
  /** Decrypts key files. */
  readonly passphrase?: string
  /** Called after the node has stopped because of a fatal error, such as a broken invariant or an unusable disk. */
  readonly onFatal?: (error: unknown) => void
  /** Called after the node has stopped because it was removed from the ledger. */
  readonly onRemoved?: () => void
}

export interface RunningNode {
  readonly rpcUrl: string
  status(): NodeStatus
  /**
   * Reads the settings, the tokens and the TLS certificate again. What cannot be used stays as it was, and the log says
   * why. The node notices changed tokens and certificates by itself within a minute.
   */
  reload(): Promise<void>
  /** Hands over leadership, completes pending writes, and closes all parts. */
  stop(): Promise<void>
}

/**
 * Starts the node in the folder `dir`. Throws a QatError that says what is wrong and what to do. When the membership
 * names the keys that wait in `next/`, the node restarts itself with them.
 */
export async function startNode(dir: string, options: StartOptions = {}): Promise<RunningNode> {
  let stopped = false
  let node: RunningNode
  const start = (replaced: boolean) =>
    startOnce(dir, options, replaced, (why) => {
      if (why === 'removed') options.onRemoved?.()
      else if (!stopped) restarted = restart()
    })
  const restart = async () => {
    try {
      node = await start(true)
    } catch (error) {
      options.onFatal?.(error)
    }
  }
  let restarted = Promise.resolve()
  node = await start(false)
  return {
    rpcUrl: node.rpcUrl,
    status: () => node.status(),
    reload: () => node.reload(),
    async stop() {
      stopped = true
      await restarted
      await node.stop()
    },
  }
}

/** @param replaced true if the node restarts because its chain names other keys. The folder must then have them. */
async function startOnce(
  dir: string,
  options: StartOptions,
  replaced: boolean,
  onOut: (why: 'removed' | 'keys-replaced') => void,
): Promise<RunningNode> {
  useNativeCode()
  // A corrupt secret disables only its webhook. A reload refuses it, and so keeps the intact one in memory.
  await refuseCorruptFiles(dir, 'secrets')
  const repairedFiles = new Notices<string>()
  const upgraded = await upgradeFolder(dir, repairedFiles.add)
  const { file, config, genesis } = await readNodeFolder(dir)
  const features = options.features ?? FEATURES
  const checkSettings = settingsCheck(dir, features)
  await checkSettings(file)
  await verifyGenesis(opensslSuite, genesis)
  const { name, peers = [] } = config
  const { logLevel = 'info', verifier } = { ...config, ...options }
  const logger = createLogger(name, logLevel)
  for (const step of upgraded.steps) logger.warn({ step }, `upgraded: ${STEP_TEXTS[step]}`)
  if (upgraded.note !== undefined) logger.warn(upgraded.note)
  const meters = createMeters({ node: name, ledger: genesis.parameters.ledger })
  const closers: (() => Promise<void>)[] = []
  let stopping: Promise<void> | undefined
  const closeAll = async () => {
    for (let close = closers.pop(); close; close = closers.pop()) {
      await close().catch((error: unknown) => logger.error({ error: errorMessage(error) }, 'stopping'))
    }
  }
  const fingerprint = () =>
    recordFingerprints(dir).catch((error: unknown) =>
      logger.warn({ error: errorMessage(error) }, `${FILES.fingerprints} could not be written`),
    )
  let isUp = false
  const closeInOrder = async () => {
    // A node that did not start logs no stop; the error explains it.
    if (!isUp) return closeAll()
    logger.info('the node is stopping')
    await closeAll()
    await fingerprint()
    logger.info('the node has stopped')
  }
  // Later calls wait for the same stop, such as that of an operator after a fatal error.
  const stop = () => {
    stopping ??= closeInOrder()
    return stopping
  }
  const evidenceDir = join(dir, FILES.evidence)
  const onFatal = async (error: unknown) => {
    const facts = error instanceof QatError ? error.facts : {}
    // Writes the reason first, so that the operator finds it even if stopping fails.
    const kept = await keepReason(evidenceDir, error, systemClock.now()).catch(errorMessage)
    const reason = `fatal error, the node is stopping: ${errorMessage(error)}`
    logger.fatal({ err: error, code: errorCode(error), facts, kept }, reason)
    await stop()
    options.onFatal?.(error)
  }
  const suite = await openSuite(verifier, { onFault: (error) => void onFatal(error) })
  const onEvidence = async (accusation: Accusation) => {
    const { evidence, accused, hash } = accusation
    const found = { accused, kind: evidence.kind, hash }
    logger.error(
      found,
      `${accused} signed two contradicting statements; the node keeps them as an equivocation proof`,
    )
    const file = await keepEvidence(evidenceDir, accusation)
    logger.error(
      { ...found, file },
      'check it with "qat ledger evidence verify", and show it to the other teams',
    )
  }
  try {
    const archive = archiveSetting(dir, config)
    // `upgradeFolder` has opened the store, if there is one.
    const opening = { wasOpen: true, onRepaired: repairedFiles.add, archive: archive?.address }
    const parts = await openNodeStore(join(dir, FILES.store), opening, logger)
    closers.push(() => parts.close())
    const store = await LedgerStore.open(parts, genesis)
    const { statements, values } = await store.completeIndexes()
    if (statements > 0) logger.info({ statements }, 'in-toto statements were added to the index of events')
    if (values > 0)
      logger.info({ values }, 'sources and types were listed, so that searches can complete them')
    const { keys, keyRing, record, isLinkNew } = await openIdentity({
      dir,
      config,
      genesis,
      store,
      replaced,
      passphrase: options.passphrase,
      logger,
      clock: systemClock,
    })
    if (record && options.sources) {
      const message =
        `${name} is a member of this ledger, and cannot be an observer. Start it without --observer. If ` +
        'it was removed, it will detect that and stop.'
      throw new FolderError('still-member', message, { dir })
    }
    const outbox = await Outbox.open({
      kv: store.records,
      gateway: keys.gateway,
      clock: systemClock,
      random: Math.random,
      logger,
      // The outbox calls these only after `outbox.start`, when the kernel is bound.
      ledger: {
        submit: (...given) => kernel.intake.submit(...given),
        submission: (...given) => kernel.intake.submission(...given),
        entry: (...given) => kernel.reader.entry(...given),
        query: (...given) => kernel.reader.query(...given),
      },
    })
    closers.push(async () => outbox.stop())
    const ground = {
      name,
      ledger: genesis.parameters.ledger,
      dir,
      clock: systemClock,
      logger,
      meters,
      outbox,
      openSigner: (path: string) => openSigner(path, options.passphrase),
    }
    const kernel: OpeningKernel = new OpeningKernel(ground, {
      policy: 'prefer',
      keys: undefined,
      limits: REKEY_LIMITS,
      onEvent: () => {},
    })
    const opened = await openFeatures(features, kernel, config.features, options.given, closers)
    const sources = options.sources?.map(({ rpc, token }) => rpcSource(rpc, name, token))
    kernel.sources = sources?.map(({ call }) => call) ?? []
    // An observer does not load libp2p.
    const network = sources
      ? { ...noPeers, links: () => [] }
      : await (await import('../net/libp2p-network.ts')).createNetwork({
          self: name,
          genesisId: genesis.block.id,
          peerSeed: keys.link.peerSeed,
          listen: config.listen,
          logger,
          meters,
          links: {
            signer: keys.link.signer,
            verify: suite.verify,
            ...kernel.linkKeys,
            clock: systemClock,
            random: (bytes) => new Uint8Array(randomBytes(bytes)),
          },
        })
    const otherNodes = () => sources ?? peerSources(network, store)
    const upkeep = { store, sources: otherNodes, clock: systemClock, logger, meters }
    const keeper = await openArchive(archive, upkeep)
    const scrubber = new Scrubber({
      ...upkeep,
      repairedFiles,
      featureStores: kernel.stores,
      periodMs: (config.scrubHours ?? SCRUB_HOURS) * 3_600_000,
      onFatal: (error) => void onFatal(error),
    })
    const suites = verifyQueue(suite)
    const archiveStart = await ArchiveStart.open(
      { name, store, suite: suites.past, sources: otherNodes, clock: systemClock, logger, meters },
      options.fromArchive,
    )
    const node = await LedgerNode.open({
      name,
      store,
      network,
      clock: systemClock,
      random: Math.random,
      suites,
      nodeKey: keys.node,
      cosigner: keys.cosigner,
      gateway: keys.gateway,
      logger,
      meters,
      knownEvidence: await readKnownEvidence(evidenceDir, logger),
      onEvidence,
      onFatal: (error) => void onFatal(error),
      sources,
      keyRing,
      isLinkNew,
      outbox,
      witnesses: kernel.witnesses,
      steps: kernel.steps,
      endings: () => kernel.endings(),
      warnings: () => kernel.warnings(),
      scrubbed: () => ({ ...scrubber.status, ...(keeper && { archive: keeper.status }) }),
      archiveStart: () => archiveStart.status,
      hints: peers,
      onOut: (why) => void stop().then(() => onOut(why)),
      onQuestion: async (from, { feature, question }) => {
        const answer = opened.find(({ name }) => name === feature)?.answerPeer
        if (!answer)
          throw new FormatError(
            'unknown-field',
            `This node has no feature ${feature} that handles peer requests.`,
          )
        return answer(from, question)
      },
    })
    kernel.bind(
      node,
      () => network.links(),
      (...question) => node.askFeature(...question),
    )
    closers.push(() => node.stop())
    closers.push(() => archiveStart.stop())
    archiveStart.start((why, work) => node.hold(why, work))
    await node.start()
    closers.push(() => scrubber.stop())
    closers.push(async () => keeper?.stop())
    scrubber.start()
    keeper?.start()
    outbox.start()
    const stopWork = new AbortController()
    closers.push(async () => stopWork.abort())
    for (const { start } of opened) await start?.(stopWork.signal)
    const { follow } = kernel
    const size = () => store.tip.size
    const followers = new Followers({ kv: store.records, clock: systemClock, logger, follow, size })
    closers.push(() => followers.stop())
    const runFollowers = () =>
      followers.run(
        new Map(opened.flatMap((each) => (each.followers?.() ?? []).map((one) => [one, each.name] as const))),
      )
    await runFollowers()
    const { tokens = join(dir, FILES.tokens) } = options
    const tokenFile = await openTokenFile({
      path: tokens,
      read: () => readTokens(tokens),
      write: (records) => writeTokens(tokens, records),
      logger,
    })
    closers.push(async () => tokenFile.close())
    closers.push(followRevocations(tokenFile, kernel, size))
    const rpc = { ...config.rpc, ...options.rpc }
    const tls = rpc.tls && (await openCertificate(dir, rpc.tls, logger))
    kernel.warnOf(() => tls?.ending)
    closers.push(async () => tls?.close())
    const openReads = rpc.openReads ?? false
    if (openReads && !isLoopback(rpc.host)) {
      logger.warn(
        { host: rpc.host },
        'reads are open: everybody who can connect to this address can read the ledger',
      )
    }
    const reloadSettings = openReload({
      dir,
      checkSettings,
      file,
      features: opened,
      ...(options.logLevel === undefined && {
        setLogLevel(level = 'info') {
          logger.level = level
        },
      }),
    })
    const changedFiles = noticeChanges(() => ({
      tokens: tokenFile.inForce(),
      'TLS certificate': tls?.identity,
    }))
    const reloads = new SerialQueue()
    const reload = () =>
      reloads.run(async () => {
        await refuseCorruptFiles(dir)
        await fingerprint()
        const problems = await Promise.all([tokenFile.reload(), tls?.look()])
        const reloaded = await reloadSettings()
        await runFollowers()
        logger.info(reloaded, 'the settings were reloaded')
        const problem = problems.filter((found) => found !== undefined).join(' ')
        if (problem !== '') throw new FolderError('folder-damaged', problem)
        return { ...reloaded, changed: [...reloaded.changed, ...changedFiles()] }
      })
    const server = await createServer({
      service: node,
      intake: sealingIntake(kernel),
      methods: [
        ...tokenMethods(tokenFile, { clock: systemClock, logger }, (sha256) => isRevoked(kernel, sha256)),
        reloadMethod(reload),
        keysMethod(() => ownKeys(dir, { ...config, rpc }, features)),
        ...opened.flatMap(({ methods = [] }) => methods),
      ],
      routes: opened.flatMap(({ routes }) => routes ?? []),
      files: opened.flatMap(({ files }) => files ?? []),
      onShow: opened.flatMap(({ onShow }) => onShow ?? []),
      onReader: opened.flatMap(({ onReader }) => onReader ?? []),
      // The store reports only wrong checksums, and not what is missing.
      onCorruption: () => scrubber.scrubNow(),
      tokens: tokenFile.tokens,
      recognize: opened.flatMap(({ recognize }) => recognize ?? []),
      openReads,
      names: [...(rpc.names ?? []), ...hostsOf(record ?? (await foundingRecord(dir)), config)],
      ...(tls && { tls, acceptsTls12: rpc.tls12ForWebhooks ?? false }),
      isProxy: proxiesIn(rpc.trustProxy ?? []),
      meters,
      logger,
    })
    closers.push(() => server.close())
    const rpcUrl = await server.listen(rpc)
    if (stopping) {
      // A fatal error stopped the node during its start, so close the parts that were opened since.
      await stopping
      await closeAll()
    }
    await fingerprint()
    isUp = true
    const facts = {
      rpcUrl,
      height: store.tip.height,
      genesis: genesis.block.id,
      verifier: verifier ?? 'wasm',
    }
    logger.info(facts, 'the node is up')
    return {
      rpcUrl,
      status: () => node.view().status,
      async reload() {
        await reload().catch((error: unknown) =>
          logger.error(
            { error: errorMessage(error) },
            'invalid settings were ignored; the previous values stay in effect',
          ),
        )
      },
      stop,
    }
  } catch (error) {
    await stop()
    throw error
  }
}

/** The certificate of the JSON-RPC server. Paths are relative to the node's folder. Throws TlsFileError. */
function openCertificate(dir: string, { cert, key }: CertifiedKey, logger: Logger) {
  return TlsFiles.open<CertifiedKey>({
    paths: { cert: resolve(dir, cert), key: resolve(dir, key) },
    clock: systemClock,
    logger,
    expiry: TLS_EXPIRY,
  })
}

/** Returns the host names and addresses in the node's member record, and the address that it binds. */
function hostsOf({ url, addresses }: NodeMember, { rpc }: NodeConfig): string[] {
  const hosts = addresses.map((address) => address.split('/')[2] ?? '')
  if (URL.canParse(url)) hosts.push(new URL(url).hostname.replace(/^\[|\]$/g, ''))
  return [rpc.host, ...hosts].filter((host) => host !== '' && host !== '0.0.0.0' && host !== '::')
}

async function readKnownEvidence(dir: string, logger: Logger): Promise<Evidence[]> {
  const files = await readEvidenceFolder(dir)
  for (const { path, evidence } of files)
    if (!evidence) logger.error({ path }, 'this file holds no valid equivocation proof')
  return files.flatMap(({ evidence }) => (evidence ? [evidence] : []))
}
