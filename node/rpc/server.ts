/** The node's server: JSON-RPC over HTTP and WebSocket, and the probes for operators. */

import { randomUUID } from 'node:crypto'
import type { Socket } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'
import { fastify } from 'fastify'
import { errorCode, errorMessage, QatError } from '../../src/errors.ts'
import type { ClientIntake } from '../kernel/sealing-intake.ts'
import type { LedgerService } from '../kernel/service.ts'
import { boundedLog } from '../platform/bounded-log.ts'
import { systemClock } from '../platform/clock.ts'
import type { Logger } from '../platform/logger.ts'
import type { Meters } from '../platform/metrics.ts'
import type { IsProxy } from '../platform/proxies.ts'
import { systemCode } from '../platform/system-code.ts'
import {
  type CertifiedKey,
  keepRenewed,
  logRefusedHandshakes,
  serverOptions,
  type TlsFiles,
} from '../platform/tls-files.ts'
import { Access } from './access.ts'
import { Connections } from './connections.ts'
import { contentFor, type OnShow } from './content.ts'
import { createDispatch } from './dispatch.ts'
import type { Files } from './files.ts'
import { addRoutes, type FeatureRoutes } from './http.ts'
import { IssuedTokens, type Recognize } from './issued-tokens.ts'
import { RPC_LIMITS, type RpcLimits } from './limits.ts'
import { Load } from './load.ts'
import { rpcMeters } from './meters.ts'
import type { Method } from './method.ts'
import { ledgerMethods } from './methods.ts'
import { NotificationQuota } from './notification-quota.ts'
import { withDiscovery } from './openrpc.ts'
import type { OnReader } from './readers.ts'
import type { Need, Visitor } from './roles.ts'
import { Sessions } from './sessions.ts'
import { createHub } from './subscriptions.ts'
import type { TokenStore } from './tokens.ts'

export class ListenError extends QatError<'port-taken' | 'cannot-listen'> {}

export interface ServerOptions {
  readonly service: LedgerService
  /** Takes what clients submit. By default, the service does. */
  readonly intake?: ClientIntake
  /** Methods that features add to those of the ledger. */
  readonly methods?: readonly Method[]
  readonly routes?: readonly FeatureRoutes[]
  readonly files?: readonly Files[]
  /** Told of the entries that callers get. */
  readonly onShow?: readonly OnShow[]
  /** Told of everybody who reads or counts entries. */
  readonly onReader?: readonly OnReader[]
  /** Told that a call has failed on a corrupt or missing record. */
  readonly onCorruption?: () => void
  readonly tokens: TokenStore
  /** Recognize bearer tokens that others have issued. */
  readonly recognize?: readonly Recognize[]
  /** Whether everybody who can connect may read everything. */
  readonly openReads?: boolean
  /** The node's host names and addresses. Loopback and the local address of each connection are always accepted. */
  readonly names: readonly string[]
  /** The certificate and its key. Without them, the server speaks plain HTTP. */
  readonly tls?: TlsFiles<CertifiedKey>
  /** Accepts connections with TLS 1.2, for the routes that declare `acceptsTls12`. */
  readonly acceptsTls12?: boolean
  /** The reverse proxies in front of the server; by default none. */
  readonly isProxy?: IsProxy
  /** Where the server declares its metrics, and what `/metrics` answers. */
  readonly meters: Meters
  readonly logger: Logger
  readonly limits?: Partial<RpcLimits>
}

export interface Server {
  /** Port 0 picks a free port. Returns the base URL. Throws ListenError. */
  listen(address: { readonly host: string; readonly port: number }): Promise<string>
  /** Stops taking calls, waits up to `closeGraceMs` for running ones, then closes every connection. */
  close(): Promise<void>
}

/** For each kind of failed call, this many per minute are logged in full. */
const FAILURES_LOGGED = 10

/** Replaces Fastify's schema compilers, which it would load although no route has a schema. */
const noSchemas = (): never => {
  throw new Error('Routes cannot have schemas.')
}

export async function createServer(options: ServerOptions): Promise<Server> {
  const { service, meters, tls, acceptsTls12, isProxy = () => false } = options
  const { requests, heldBytes, certificateEnd } = rpcMeters(meters)
  const logger = boundedLog(options.logger, () => performance.now(), FAILURES_LOGGED)
  const limits = { ...RPC_LIMITS, ...options.limits }

  const onCall = (method: string, outcome: string) => requests.inc({ method, outcome })
  const onInternalError = (method: string, error: unknown) => {
    if (errorCode(error) === 'store-damaged') options.onCorruption?.()
    const reference = randomUUID()
    logger.error({ reference, method, err: error }, 'a call failed')
    return reference
  }
  const paths: Record<string, Need> = {}
  const methods = withDiscovery(
    [...ledgerMethods(service, options.intake), ...(options.methods ?? [])],
    paths,
  )
  const onShow: OnShow = async (visitor, ids) => {
    for (const tell of options.onShow ?? []) await tell(visitor, ids)
  }
  const onReader: OnReader = (visitor) => {
    const waits = options.onReader?.flatMap((tell) => tell(visitor) ?? [])
    return waits?.length ? Promise.all(waits).then(() => {}) : undefined
  }
  const content = (visitor: Visitor, tell = onShow) => contentFor(visitor, service, tell)
  const dispatch = createDispatch({
    service,
    contentFor: content,
    onShow,
    onReader,
    methods,
    limits,
    onCall,
    onInternalError,
  })
  const hub = createHub(
    service,
    (err) => logger.error({ err }, 'an event was not delivered'),
    onShow,
    onReader,
  )

  const http = {
    connectionsCheckingInterval: limits.requestCheckMs,
    headersTimeout: limits.headMs,
    requestTimeout: limits.requestMs,
  }
  const app = fastify({
    logger: false,
    bodyLimit: limits.bodyBytesMax,
    ...(tls
      ? { https: { ...http, ...serverOptions(tls, acceptsTls12), handshakeTimeout: limits.headMs } }
      : { http }),
    trustProxy: isProxy,
    requestTimeout: limits.requestMs,
    exposeHeadRoutes: false,
    schemaController: { compilersFactory: { buildValidator: noSchemas, buildSerializer: noSchemas } },
  })
  const { name, genesis } = service.view().status
  const access = new Access({
    tokens: options.tokens,
    issued: new IssuedTokens(options.recognize ?? [], systemClock),
    sessions: new Sessions(systemClock),
    cookie: `qat-${name}-${genesis.slice(0, 8)}`,
    openReads: options.openReads ?? false,
  })
  const load = new Load(limits.load, systemClock)
  const quota = new NotificationQuota(limits.notifications, systemClock)
  meters.onCollect(async () => heldBytes.set(load.heldBytes))
  const connections = new Connections(limits, load, isProxy, (why) => onCall('none', why))
  const open = new Set<Socket>()
  app.server.on('connection', (socket: Socket) => {
    open.add(socket)
    socket.once('close', () => open.delete(socket))
    connections.accept(socket)
  })
  if (tls) {
    app.server.on('secureConnection', (socket: Socket) => connections.accept(socket))
    keepRenewed(app.server, tls, acceptsTls12)
    logRefusedHandshakes(
      app.server,
      boundedLog(options.logger, () => performance.now()),
    )
    meters.onCollect(async () => certificateEnd.set(tls.endsAt / 1_000))
  }
  app.server.on('clientError', (error) => connections.handleClientError(error))
  const names = new Set(options.names.map((name) => name.toLowerCase()))
  await addRoutes(app, {
    files: [],
    ...options,
    isOwnName: (host) => names.has(host) || tls?.isFor(host) === true,
    access,
    contentFor: content,
    onReader,
    limits,
    load,
    quota,
    connections,
    dispatch,
    hub,
    onCall,
    onInternalError,
    onPath(path, needs) {
      paths[path] = needs
    },
  })

  return {
    async listen({ host, port }) {
      try {
        return await app.listen({ host, port })
      } catch (cause) {
        if (systemCode(cause) === 'EADDRINUSE') {
          const message = `Port ${port} on ${host} is in use: stop what uses it, or choose another port.`
          throw new ListenError('port-taken', message, { host, port }, { cause })
        }
        const message = `The node cannot listen on ${host}:${port}: ${errorMessage(cause)}`
        throw new ListenError('cannot-listen', message, { host, port }, { cause })
      }
    },
    async close() {
      const closed = app.close()
      await Promise.race([closed, delay(limits.closeGraceMs, undefined, { ref: false })])
      // Node.js forgets a connection that asks for an upgrade, and a closing server refuses it without closing it.
      for (const socket of open) socket.destroy()
      await closed
    },
  }
}
