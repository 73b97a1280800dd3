/**
 * Starts the KME inside a node, if it has one, and the client for that or another KME. Reports changes of links to the
 * metrics, the ledger and callers of `qkd.status`.
 */
import { resolve } from 'node:path'
import { errorMessage } from '../../../src/errors.ts'
import { formatInstant, type JsonObject } from '../../../src/json.ts'
import { ServiceError } from '../../kernel/service.ts'
import type { KeyProvider } from '../../links/key-provider.ts'
import type { LinkPolicy } from '../../links/messages.ts'
import {
  type LinkEvent,
  type LinkSession,
  type LinkState,
  REKEY_LIMITS,
  type RekeyLimits,
} from '../../links/session.ts'
import { boundedLog } from '../../platform/bounded-log.ts'
import type { Clock } from '../../platform/clock.ts'
import { type Ending, firstEnding } from '../../platform/expiry.ts'
import type { Logger } from '../../platform/logger.ts'
import type { Meters } from '../../platform/metrics.ts'
import { singleFlight } from '../../platform/single-flight.ts'
import { TlsFiles } from '../../platform/tls-files.ts'
import { createClient014 } from './client-014.ts'
import { credentialPaths, MAX_AGED_SECONDS, type QkdConfig, readCredentials } from './config.ts'
import type { FibreStatus } from './kme/block-statistics.ts'
import { QKD_EXPIRY, readKmeConfig } from './kme/config.ts'
import type { Kme, KmeEvents } from './kme/kme.ts'
import type { LinkEventKind } from './link-event.ts'
import type { LinkChange, LinkService, LinkView } from './link-view.ts'
import { qkdMeters } from './meters.ts'

export interface NodeQkdOptions {
  readonly name: string
  /** Folder of the node. */
  readonly dir: string
  /** Undefined: ML-KEM alone keys the links, and their changes are not recorded. */
  readonly config: QkdConfig | undefined
  readonly clock: Clock
  readonly logger: Logger
  readonly meters: Meters
  /** Open links. */
  readonly sessions: () => LinkSession[]
  /** Whether a node of this name is a member. A fibre to another node keys no link. */
  readonly isMember: (name: string) => boolean
  /** Records a change of a link in the ledger. */
  readonly record: (kind: LinkEventKind, link: string, data: JsonObject) => void
}

export interface NodeQkd extends LinkService {
  readonly policy: LinkPolicy
  readonly limits: RekeyLimits
  readonly keys: KeyProvider | undefined
  readonly onEvent: (event: LinkEvent) => void
  /** What the operator should know about the end of the node's certificates. */
  ending(): Ending | undefined
  close(): Promise<void>
}

/** Limit for one status request to the KME. */
const STATUS_MS = 2_000

/** Rejects with QatError if the configuration of the KME or its certificates cannot be used. */
export async function openNodeQkd(options: NodeQkdOptions): Promise<NodeQkd> {
  const { name, dir, config, clock } = options
  const meters = qkdMeters(options.meters)
  const logger = boundedLog(options.logger, clock.elapsed)
  const record: typeof options.record = (...given) => {
    if (config) options.record(...given)
  }
  const linkOf = (peer: string) => [name, peer].toSorted().join('-')
  const peerOf = (kmeId: string) => kme?.saesOf(kmeId)[0] ?? kmeId

  const events: KmeEvents = {
    block(kmeId, { result, report, healthBefore: from, health: to }) {
      const peer = peerOf(kmeId)
      const link = linkOf(peer)
      meters.blocks.inc({ link, result })
      if (report) {
        meters.leaked.inc({ link }, report.leakedBits / 8)
        meters.leakedInBits.inc({ link }, report.leakedBits)
      }
      // Both KMEs see the same block. The node whose name comes first records a change.
      if (from !== to && name < peer)
        record('qber', link, { peer, from, to, ...(report && { qber: report.qber }) })
    },
    answer: (method, status) => {
      if (method === 'enc_keys') meters.encKeys.inc({ code: String(status) })
      if (method === 'dec_keys') meters.decKeys.inc({ code: String(status) })
    },
  }
  /** The last recorded state by peer. A new connection in the same state is no change. */
  const states = new Map<string, LinkState>()
  const became = ({ peer, dialled }: LinkEvent, to: LinkState, facts: JsonObject) => {
    if (states.get(peer) === to) return
    states.set(peer, to)
    // Both ends see the same change. The one that dialled records it, and the other may dial the next connection.
    if (dialled) record('state', linkOf(peer), { peer, to, ...facts })
  }
  let kme: Kme | undefined
  let files: TlsFiles | undefined
  if (config?.kme !== undefined) {
    const kmeConfig = await readKmeConfig(resolve(dir, config.kme))
    const { startKme } = await import('./kme/kme.ts')
    kme = await startKme({ config: kmeConfig, clock, logger, events })
  }
  try {
    const credentials = config && (await readCredentials(dir, config))
    const client = credentials && createClient014({ ...credentials, clock, random: Math.random })
    if (config && client) {
      files = await TlsFiles.open({ paths: credentialPaths(dir, config), clock, logger, expiry: QKD_EXPIRY })
      files.onChange((identity) => client.renew(identity))
    }
    const keys = client && notingProblems(client)
    const certificateEndsAt = () => {
      const ends = [files?.endsAt, kme?.certificates.endsAt].filter((end) => end !== undefined)
      return ends.length > 0 ? Math.min(...ends) : undefined
    }
    /** Why this node gets no QKD key for a link. */
    const problemOf = (peer: string, fibre: FibreStatus | undefined) => {
      if (!keys) return undefined
      const endsAt = certificateEndsAt()
      if (endsAt !== undefined && endsAt <= clock.now()) {
        return `A certificate of this node for QKD keys expired at ${formatInstant(endsAt)}. Renew it: qat qkd kme renew`
      }
      if (fibre?.failure !== undefined) return `${fibre.kme} cannot be reached: ${fibre.failure}`
      if (fibre && fibre.health !== 'OK' && fibre.health !== 'WARN') {
        return `The fibre to ${peer} gives no keys: it is in the state ${fibre.health}.`
      }
      return keys.problems.get(peer)
    }
    const views = singleFlight(() =>
      viewsOf(name, options.sessions(), kme, client, options.isMember, problemOf),
    )
    // Links that have ended must not keep their last value.
    const perLink = [
      meters.qber,
      meters.rate,
      meters.rateInBits,
      meters.poolKeys,
      meters.linkState,
      meters.keyAge,
      meters.efficiency,
      meters.simulated,
    ]
    options.meters.onCollect(async () => {
      logger.flush()
      const endsAt = certificateEndsAt()
      if (endsAt !== undefined) meters.certificateEnd.set(endsAt / 1_000)
      const shown = await views()
      for (const gauge of perLink) gauge.reset()
      for (const view of shown) {
        const labels = { link: view.link }
        meters.qber.set(labels, view.qber ?? 0)
        meters.rate.set(labels, view.secretKeyRate / 8)
        meters.rateInBits.set(labels, view.secretKeyRate)
        meters.poolKeys.set(labels, view.keysStored)
        meters.linkState.set(labels, STATE_NUMBERS[view.state])
        meters.keyAge.set(labels, view.keyAgeSeconds ?? 0)
        meters.simulated.set(labels, view.simulated ? 1 : 0)
        if (view.efficiency !== undefined) meters.efficiency.set(labels, view.efficiency)
      }
    })
    return {
      policy: config?.mode ?? 'prefer',
      limits: { ...REKEY_LIMITS, agedMs: 1_000 * (config?.maxAgedSeconds ?? MAX_AGED_SECONDS) },
      keys,
      onEvent(event) {
        const { peer } = event
        if (event.kind === 'refused') {
          meters.refusals.inc({ code: event.code })
          logger.warn({ peer, code: event.code }, 'a link to a peer was refused or abandoned')
        }
        if (event.kind === 'opened') {
          meters.handshake.observe(event.ms / 1_000)
          if (keys && event.state !== 'FRESH')
            logger.warn({ peer, problem: keys.problems.get(peer) }, 'a link has opened without a QKD key')
        }
        if (event.kind === 'rekeyed') meters.rekeys.inc({ kind: event.qkd ? 'qkd' : 'mlkem_only' })
        if (event.kind === 'state')
          logger.warn(
            { peer, from: event.from, to: event.to, reason: event.reason, problem: keys?.problems.get(peer) },
            'a link has changed its state',
          )
        if (event.kind === 'opened') became(event, event.state, { reason: 'opened' })
        if (event.kind === 'state') became(event, event.to, { from: event.from, reason: event.reason })
      },
      ending: () => firstEnding([files?.ending, kme?.certificates.ending]),
      links: views,
      disturb(link, change) {
        if (!kme) {
          throw new ServiceError(
            'not-found',
            'This node has no simulated fibre: no KME runs inside it. Ask a node of a ledger that was ' +
              'created with QKD, such as a "qat devnet".',
          )
        }
        const kmeId = kme.links().find(({ kme: id }) => [linkOf(peerOf(id)), peerOf(id)].includes(link))?.kme
        if (kmeId === undefined) {
          throw new ServiceError(
            'not-found',
            `This node has no fibre "${link}"; "qat qkd status" lists them.`,
          )
        }
        const peer = peerOf(kmeId)
        if (!options.isMember(peer)) {
          throw new ServiceError(
            'not-found',
            `${peer} is not a member of the ledger, so no link uses its fibre.`,
          )
        }
        const told = change === 'restore' ? kme.restore(kmeId) : kme.disturb(kmeId, channelOf(change))
        if (!told)
          throw new ServiceError('unavailable', 'The KME that hosts this fibre cannot be reached just now.')
      },
      async close() {
        files?.close()
        client?.close()
        await kme?.stop()
      },
    }
  } catch (error) {
    logger.error({ error: errorMessage(error) }, 'the KME cannot be used')
    files?.close()
    await kme?.stop()
    throw error
  }
}

/** Remembers, by peer, why the KME gave no key the last time. */
function notingProblems(keys: KeyProvider): KeyProvider & { readonly problems: ReadonlyMap<string, string> } {
  const problems = new Map<string, string>()
  const noting = async <T>(peer: string, asked: Promise<T>): Promise<T> => {
    try {
      const key = await asked
      problems.delete(peer)
      return key
    } catch (error) {
      problems.set(peer, errorMessage(error))
      throw error
    }
  }
  return {
    problems,
    status: (peer, signal) => keys.status(peer, signal),
    getKey: (peer, bits, signal) => noting(peer, keys.getKey(peer, bits, signal)),
    getKeyById: (peer, id, bits, signal) => noting(peer, keys.getKeyById(peer, id, bits, signal)),
  }
}

const STATE_NUMBERS = { NONE: 0, AGED: 1, FRESH: 2 } as const

function channelOf(change: Exclude<LinkChange, 'restore'>) {
  if ('eve' in change) return { eavesdropped: change.eve }
  return 'attenuation' in change ? { extraLossDb: change.attenuation } : { cut: true }
}

/** The links to all connected peers, and to all members with a fibre. */
async function viewsOf(
  name: string,
  sessions: readonly LinkSession[],
  kme: Kme | undefined,
  keys: KeyProvider | undefined,
  isMember: (name: string) => boolean,
  problemOf: (peer: string, fibre: FibreStatus | undefined) => string | undefined,
): Promise<LinkView[]> {
  // If there are two connections to one peer, the newer one counts.
  const byPeer = new Map(sessions.map((session) => [session.peerName, session]))
  const fibres = new Map(kme?.links().map((fibre) => [kme.saesOf(fibre.kme)[0] ?? fibre.kme, fibre]))
  const peers = [...new Set([...byPeer.keys(), ...[...fibres.keys()].filter(isMember)])].toSorted()
  return Promise.all(
    peers.map(async (peer) => {
      const session = byPeer.get(peer)
      const fibre = fibres.get(peer)
      const told =
        fibre || !keys
          ? undefined
          : await keys.status(peer, AbortSignal.timeout(STATUS_MS)).catch(() => undefined)
      const qber = fibre?.qber ?? told?.qber
      const elsewhere =
        session && keys ? `${peer} gets no key from a KME: see "qat qkd status" of that node.` : undefined
      const problem = session?.state === 'FRESH' ? undefined : (problemOf(peer, fibre) ?? elsewhere)
      return {
        link: [name, peer].toSorted().join('-'),
        peer,
        connected: session !== undefined,
        state: session?.state ?? 'NONE',
        ...(problem !== undefined && { problem }),
        ...(session && { keyAgeSeconds: Math.round(session.keyAgeMs / 1_000) }),
        ...(qber !== undefined && { qber }),
        secretKeyRate: fibre?.secretKeyRate ?? told?.secretKeyRate ?? 0,
        keysStored: fibre?.keysStored ?? told?.storedKeys ?? 0,
        keysMax: fibre?.keysMax ?? told?.maxKeys ?? 0,
        fibre: fibre?.health ?? told?.linkState ?? 'NONE',
        ...(fibre && { lengthKm: fibre.lengthKm, blocks: fibre.blocks, leakedBits: fibre.leakedBits }),
        ...(fibre?.efficiency !== undefined && { efficiency: fibre.efficiency }),
        ...(fibre?.lastBlockAt !== undefined && { lastBlock: new Date(fibre.lastBlockAt).toISOString() }),
        simulated: fibre?.simulated ?? told?.simulated ?? false,
      }
    }),
  )
}
