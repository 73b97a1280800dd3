/**
 * Starts one key management entity: its store, its fibres, and ETSI GS QKD 014 for its applications. It runs inside a
 * node or as a process of its own (`qat qkd kme`).
 */

import { randomBytes } from 'node:crypto'
import { mkdir, rename } from 'node:fs/promises'
import { join } from 'node:path'
import type { Server } from 'node:tls'
import { toHex, utf8 } from '../../../../src/bytes.ts'
import { errorMessage } from '../../../../src/errors.ts'
import type { JsonObject } from '../../../../src/json.ts'
import { boundedLog } from '../../../platform/bounded-log.ts'
import type { Clock } from '../../../platform/clock.ts'
import { createFile, readOrMakeSecret } from '../../../platform/durable-file.ts'
import { readTextFile } from '../../../platform/files.ts'
import { openKeyFile } from '../../../platform/key-file.ts'
import type { Logger } from '../../../platform/logger.ts'
import { TlsFiles } from '../../../platform/tls-files.ts'
import { openLevel } from '../../../store/records/api.ts'
import { createAdminApi, type Simulated } from './admin-api.ts'
import { createApi014 } from './api-014.ts'
import { type BlockMaker, BlockRunner } from './block-runner.ts'
import type { BlockOutcome, FibreStatus } from './block-statistics.ts'
import { Carrier } from './carrier.ts'
import { type KmeConfig, KmeError, type KmePlace, POOL_KEY, QKD_EXPIRY } from './config.ts'
import { FibreLink } from './fibre-link.ts'
import { Interlink } from './interlink.ts'
import { KEY_LIMITS } from './key-limits.ts'
import { KeyService } from './key-service.ts'
import type { RateLimits } from './rate-limit.ts'

/** For metrics and records of the process that runs the KME. */
export interface KmeEvents {
  block?(kmeId: string, outcome: BlockOutcome): void
  answer?(method: 'status' | 'enc_keys' | 'dec_keys', status: number): void
}

export interface KmeOptions {
  readonly config: KmeConfig
  readonly clock: Clock
  readonly logger: Logger
  readonly events?: KmeEvents
  readonly rateLimits?: RateLimits
  /** In place of the simulated physics. */
  readonly blocks?: BlockMaker
}

export interface Kme extends Simulated {
  readonly id: string
  /** Ports in use, also where the configuration says 0. */
  readonly apiPort: number
  readonly linksPort: number
  readonly adminPort: number | undefined
  /** `look` reads them again at once, not at the next minute. */
  readonly certificates: Pick<TlsFiles, 'endsAt' | 'ending' | 'look'>
  /** Applications of the KME at the other end of a fibre. */
  saesOf(kmeId: string): readonly string[]
  stop(): Promise<void>
}

export async function startKme({
  config,
  clock,
  logger: given,
  events,
  rateLimits,
  blocks,
}: KmeOptions): Promise<Kme> {
  const logger = boundedLog(given, clock.elapsed)
  const closers: (() => Promise<void> | void)[] = []
  const stop = async () => {
    for (let close = closers.pop(); close; close = closers.pop()) await close()
  }
  try {
    await mkdir(config.store, { recursive: true, mode: 0o700 })
    const sealKey = await readOrMakeSecret(join(config.store, POOL_KEY), 32)
    closers.push(() => void sealKey.fill(0))
    const kv = await openLevel(join(config.store, 'pool'))
    closers.push(() => kv.close())
    const { ca, cert, key } = config
    const files = await TlsFiles.open({ paths: { ca, cert, key }, clock, logger, expiry: QKD_EXPIRY })
    closers.push(() => files.close())
    const tls = files.identity
    const runner = new BlockRunner(clock)
    closers.push(() => runner.close())

    const links = new Map<string, FibreLink>()
    const carrier = new Carrier({ links, clock, deliver: (key) => service.hold(key) })
    const service: KeyService = new KeyService({
      kmeId: config.id,
      kmeOfSae: saesOf(config),
      links,
      routes: routesOf(config),
      random: (bytes) => new Uint8Array(randomBytes(bytes)),
      peers: {
        notify: (kmeId, notices) => void links.get(kmeId)?.tell({ kind: 'notices', notices }),
        carry: (route, key) => carrier.carry(route, key),
      },
      clock,
      logger,
      limits: { ...KEY_LIMITS, keysMax: config.keysMax, unclaimedMs: 1_000 * config.unclaimedSeconds },
    })
    closers.push(() => service.close())
    for (const { id: peer, profile, pulsesPerSecond } of config.peers) {
      const keys = join(config.store, `keys-${encodeURIComponent(peer)}`)
      const link = await FibreLink.open({
        kmeId: config.id,
        peer,
        profile,
        pulsesPerSecond,
        kv,
        sealKey,
        openSlots: () => openKeyFile(keys),
        setAside: async () => {
          await rename(keys, `${keys}.damaged`)
          return `${keys}.damaged`
        },
        keysMax: config.keysMax,
        blocks: blocks ?? runner,
        clock,
        logger,
        expected: () => service.expected,
        onControl(message) {
          if (message.kind === 'notices') service.addNotices(peer, message.notices)
          else if (message.kind === 'carried') carrier.receiveAnswer(message)
          else if (message.kind === 'carry') {
            carrier.receive(peer, message).catch((error: unknown) => {
              logger.error({ kme: peer, error: errorMessage(error) }, 'a key could not be taken over')
            })
          }
        },
        onBlock(outcome) {
          logOutcome(logger, peer, outcome)
          events?.block?.(peer, outcome)
        },
      })
      links.set(peer, link)
      closers.push(() => link.close())
    }
    const interlink = await Interlink.start({
      kmeId: config.id,
      tls,
      listen: config.links,
      peers: config.peers.map(({ id, host, port }) => ({ kmeId: id, host, port })),
      handlers: {
        connected: (kmeId, connection) => links.get(kmeId)!.connected(connection),
        disconnected: (kmeId) => links.get(kmeId)!.disconnected(),
        receive: (kmeId, frame) => links.get(kmeId)!.receive(frame),
      },
      clock,
      logger,
    }).catch((error: unknown) => {
      throw portError('links', config.links, error)
    })
    closers.push(() => interlink.close())

    const api = createApi014({
      service,
      tls,
      saeId: config.saeId,
      extensionOf: (kmeId) => extension(links.get(kmeId)?.status()),
      kmeId: config.id,
      clock,
      logger,
      ...(rateLimits && { rateLimits }),
      onAnswer: (method, status) => events?.answer?.(method, status),
    })
    files.onChange((identity) => {
      interlink.renew(identity)
      // It is an HTTPS server, which fastify's type does not say.
      ;(api.server as unknown as Server).setSecureContext({ ...identity, minVersion: 'TLSv1.2' })
    })
    const apiPort = await listen(api, 'api', config.api)
    closers.push(() => api.close())

    const kme: Kme = {
      id: config.id,
      apiPort,
      linksPort: interlink.port,
      adminPort: undefined,
      certificates: files,
      links: () =>
        [...links].map(([kmeId, link]) => {
          const failure = interlink.failure(kmeId)
          return { ...link.status(), ...(failure !== undefined && { failure }) }
        }),
      saesOf: (kmeId) => config.peers.find(({ id }) => id === kmeId)?.saes ?? [],
      disturb: (kmeId, change) => links.get(kmeId)?.disturb(change) ?? false,
      restore: (kmeId) => links.get(kmeId)?.restore() ?? false,
      stop,
    }
    if (!config.admin) return kme
    const tokenFile = join(config.store, 'admin.token')
    await createFile(tokenFile, utf8(`${toHex(new Uint8Array(randomBytes(24)))}\n`), 0o600)
    const admin = createAdminApi(kme, (await readTextFile(tokenFile)).trim())
    const adminPort = await listen(admin, 'admin', config.admin)
    closers.push(() => admin.close())
    return { ...kme, adminPort }
  } catch (error) {
    await stop()
    throw error
  }
}

interface Listens {
  listen(place: KmePlace): Promise<string>
  readonly server: { address(): unknown }
}

async function listen(app: Listens, what: string, place: KmePlace): Promise<number> {
  await app.listen({ host: place.host, port: place.port }).catch((error: unknown) => {
    throw portError(what, place, error)
  })
  return (app.server.address() as { port: number }).port
}

function portError(what: string, { host, port }: KmePlace, cause: unknown): KmeError {
  const message = `The KME cannot listen at ${host}:${port} ("${what}"): ${errorMessage(cause)}`
  return new KmeError('kme-port', message, {}, { cause })
}

function saesOf({ id, saes, peers, routes }: KmeConfig): Map<string, string> {
  const others = [...peers, ...routes].flatMap((kme) => kme.saes.map((sae) => [sae, kme.id] as const))
  return new Map([...others, ...saes.map((sae) => [sae, id] as const)])
}

/** Routes by the KME at their end. */
function routesOf({ routes }: KmeConfig): Map<string, string[][]> {
  const byKme = Map.groupBy(routes, ({ id }) => id)
  return new Map([...byKme].map(([id, of]) => [id, of.map(({ via }) => [...via, id])]))
}

function logOutcome(logger: Logger, kme: string, { result, report, healthBefore, health }: BlockOutcome) {
  const facts = { kme, result, qber: report?.qber, secretBits: report?.secretBits }
  logger.debug(facts, 'a block is done')
  if (health === healthBefore) return
  const level = health === 'OK' ? 'info' : 'warn'
  logger[level]({ ...facts, from: healthBefore, to: health }, 'the state of a QKD link has changed')
}

/** Members of `status_extension`. Real devices have none of them. */
function extension(status: FibreStatus | undefined): JsonObject {
  if (!status) return { qat_simulated: true }
  return {
    qat_link_state: status.health,
    ...(status.qber !== undefined && { qat_qber: status.qber }),
    qat_skr_bps: status.secretKeyRate,
    ...(status.lastBlockAt !== undefined && { qat_last_block_at: status.lastBlockAt }),
    qat_simulated: true,
  }
}
