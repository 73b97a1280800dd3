/**
 * The routes: POST /rpc, GET /ws, the files of features, and the probes. A JSON-RPC error has status 200.
 * An error at the HTTP level has its own status and a JSON-RPC error as its body.
 */
import type { TLSSocket } from 'node:tls'
import { fastifyRateLimit } from '@fastify/rate-limit'
import { fastifyWebsocket, type WebSocket } from '@fastify/websocket'
import type { FastifyInstance, FastifyRequest } from 'fastify'
import { errorAnswer, type RpcError, rpcError } from '../api/errors.ts'
import type { LedgerService, Sender } from '../kernel/service.ts'
import { addressKey, ConnectionSlots } from '../platform/connection-slots.ts'
import { encodeText } from '../platform/encode-text.ts'
import type { Meters } from '../platform/metrics.ts'
import { clientAddress } from '../platform/proxies.ts'
import type { Access } from './access.ts'
import { type Connections, claimOf } from './connections.ts'
import type { Content } from './content.ts'
import { countBody } from './count-body.ts'
import type { Dispatch } from './dispatch.ts'
import { addFiles, type Files } from './files.ts'
import { addressOf, hasSeveralHosts, hostError, type IsOwnName } from './host.ts'
import { headersOf, httpError, httpRefusal, JSON_TYPE } from './http-errors.ts'
import type { RpcLimits } from './limits.ts'
import type { Burden, Load } from './load.ts'
import type { NotificationQuota } from './notification-quota.ts'
import { addProbes } from './probes.ts'
import type { OnReader } from './readers.ts'
import { type Account, demand, type Need, type Visitor } from './roles.ts'
import { addSessionRoutes } from './session-routes.ts'
import { serveSocket } from './socket.ts'
import type { Hub } from './subscriptions.ts'

declare module 'fastify' {
  interface FastifyContextConfig {
    /** The right that callers of the route need (roles.ts). Every route has one. */
    needs?: Need
    /** The route also serves connections with TLS 1.2, if the server accepts any. */
    acceptsTls12?: true
  }
}

/** Adds the HTTP routes of a feature. */
export type FeatureRoutes = (app: FastifyInstance, access: Access) => void

export interface RouteOptions {
  readonly routes?: readonly FeatureRoutes[]
  readonly dispatch: Dispatch
  readonly hub: Hub
  readonly access: Access
  /** Loopback and the local address of each connection are always accepted, too. */
  readonly isOwnName: IsOwnName
  readonly limits: RpcLimits
  readonly load: Load
  readonly quota: NotificationQuota
  readonly connections: Connections
  readonly meters: Pick<Meters, 'registry' | 'text' | 'openMetrics'>
  readonly service: Pick<LedgerService, 'view'>
  readonly files: readonly Files[]
  readonly contentFor: (visitor: Visitor) => Content
  readonly onReader: OnReader
  /** Called for each path with the right that it needs. */
  readonly onPath: (path: string, needs: Need) => void
  readonly onCall: (method: string, outcome: string) => void
  readonly onInternalError: (method: string, error: unknown) => string
}

/** RFC 6455 section 7.4.1. */
const GOING_AWAY = 1001
/** From the IANA registry of WebSocket close codes. */
const TRY_AGAIN_LATER = 1013
const NOT_POST = ['GET', 'HEAD', 'PUT', 'PATCH', 'DELETE', 'OPTIONS'] as const

export async function addRoutes(app: FastifyInstance, options: RouteOptions): Promise<void> {
  const { limits } = options
  app.addHook('onRoute', ({ url, config }) => {
    if (config?.needs === undefined) throw new Error(`The route ${url} does not say which right it needs.`)
    options.onPath(url, config.needs)
  })
  // After the rate limit has counted the request, and before the body is read.
  app.addHook('preParsing', (request, _reply, _payload, done) => {
    const needs = request.is404 ? 'nothing' : request.routeOptions.config.needs!
    if (needs !== 'nothing') demand(options.access.visitorOf(request), needs)
    done()
  })
  // First, so that an upgrade request to any other path also ends in a closed socket.
  await app.register(fastifyWebsocket, {
    // `ws` closes a socket that breaks the protocol, with the matching close code.
    errorHandler: () => options.onCall('none', 'bad-frame'),
    options: { maxPayload: limits.bodyBytesMax },
    preClose: closeSockets,
  })
  // RFC 9112 section 3.2 requires 400: a proxy may have routed the request by the other Host header.
  app.addHook('onRequest', (request, reply, done) => {
    // Pages of other sites and ports cannot embed what the cookie of a session opens.
    reply.header('cross-origin-resource-policy', 'same-origin')
    if (!hasSeveralHosts(request.raw.rawHeaders)) return done()
    options.onCall('none', 'bad-request')
    const error = rpcError('invalid-request', 'Send one Host header.', { code: 'bad-request' })
    void reply.code(400).type(JSON_TYPE).send(errorAnswer(error))
  })
  app.addHook('onRequest', (request, _reply, done) => {
    const isTls12 = (request.raw.socket as Partial<TLSSocket>).getProtocol?.() === 'TLSv1.2'
    done(isTls12 && !request.routeOptions.config.acceptsTls12 ? httpRefusal('old-tls') : undefined)
  })
  const errorOf = (thrown: unknown) => httpError(thrown, limits.bodyBytesMax, options.onInternalError)
  app.setErrorHandler((thrown, _request, reply) => {
    const { status, error } = errorOf(thrown)
    return reply.code(status).headers(headersOf(error)).type('text/plain').send(`${error.message}\n`)
  })
  addProbes(app, options)
  // In its own scope, so that its error handler and body parser do not apply to the other routes.
  await app.register(async (scope) => {
    /** Why the token of a request is not accepted. */
    const unknown = new WeakMap<FastifyRequest, unknown>()
    scope.setErrorHandler((thrown, _request, reply) => {
      const { status, error } = errorOf(thrown)
      options.onCall('none', error.code)
      return reply.code(status).headers(headersOf(error)).type(JSON_TYPE).send(errorAnswer(error))
    })
    await scope.register(fastifyRateLimit, {
      max: limits.rateCallsMax,
      timeWindow: limits.rateWindowMs,
      keyGenerator: (request) => callerKey(request, options.access.accountOf(request)),
      errorResponseBuilder: (_request, { ttl }) => rateLimited(ttl),
      addHeaders: { 'x-ratelimit-limit': false, 'x-ratelimit-remaining': false, 'x-ratelimit-reset': false },
      addHeadersOnExceeding: {
        'x-ratelimit-limit': false,
        'x-ratelimit-remaining': false,
        'x-ratelimit-reset': false,
      },
    })
    scope.addHook('onRequest', async (request) => {
      const error = hostError(request, options.isOwnName)
      if (error) throw error
      if (isForged(request, options.access)) throw httpRefusal('bad-origin')
      await options.access.check(request).catch((error: unknown) => unknown.set(request, error))
    })
    // After the rate limit has counted the request.
    scope.addHook('preParsing', (request, _reply, _payload, done) => {
      if (unknown.has(request)) throw unknown.get(request)
      done()
    })
    scope.removeAllContentTypeParsers()
    // Passes the bytes on unparsed: the strict parser checks UTF-8 and duplicate names.
    scope.addContentTypeParser('application/json', { parseAs: 'buffer' }, (_request, body, done) =>
      done(null, body),
    )
    for (const add of [addSessionRoutes, ...(options.routes ?? [])]) {
      await scope.register(async (inner) => {
        const burdens = new WeakMap<FastifyRequest, Burden>()
        inner.addHook('preParsing', async (request, reply, payload) => {
          const burden = options.connections.begin(reply.raw, senderOf(request, options.access))
          burdens.set(request, burden)
          return countBody(request, payload, burden)
        })
        inner.addHook('preHandler', async (request) => burdens.get(request)?.awaitsNode())
        add(inner, options.access)
      })
    }
    addRpc(scope, options)
    addSocket(scope, options)
    await scope.register(async (inner) => {
      const { access } = options
      addFiles(inner, { ...options, errorOf, senderOf: (request) => senderOf(request, access) })
    })
  })
}

function closeSockets(this: FastifyInstance, done: () => void): void {
  for (const socket of this.websocketServer.clients) socket.close(GOING_AWAY, 'The node is stopping.')
  this.websocketServer.close()
  done()
}

function addRpc(scope: FastifyInstance, { dispatch, access, connections }: RouteOptions): void {
  const admit = createAdmission(scope)
  const begun = new WeakMap<FastifyRequest, { readonly sender: Sender; readonly burden: Burden }>()
  // Each method needs a right of its own.
  const config = { needs: 'nothing' } as const
  scope.post('/rpc', {
    config,
    // Before the body is read.
    preParsing(request, reply, payload, done) {
      if ((request.headers['content-encoding'] ?? 'identity').toLowerCase() !== 'identity') {
        // RFC 9110 section 12.5.3: tells the client which encodings it may use.
        reply.header('accept-encoding', 'identity')
        throw httpRefusal('wrong-content-encoding')
      }
      const sender = senderOf(request, access)
      const burden = connections.begin(reply.raw, sender)
      begun.set(request, { sender, burden })
      done(null, countBody(request, payload, burden))
    },
    async handler(request, reply) {
      const { sender, burden } = begun.get(request)!
      burden.awaitsNode()
      const text = await dispatch(takeBody(request), {
        visitor: () => access.visitorOf(request),
        sender,
        sessions: access.sessions,
        burden,
        traceparent: request.headers.traceparent,
        // The rate limit has already counted one call for the request.
        admit: (calls) => admit(request, calls - 1),
      })
      if (text === undefined) return reply.code(204).send()
      const answer = encodeText(text)
      void reply.type(JSON_TYPE).send(answer)
      // The socket takes most answers at once, and then no deadline is needed.
      if (!reply.raw.writableFinished) connections.awaitReader(reply.raw, burden, answer.length)
      return reply
    },
  })
  scope.route({
    method: [...NOT_POST],
    url: '/rpc',
    config,
    // After the rate limit has counted the request, and before the body is read.
    preParsing: async (_request, reply) => {
      reply.header('allow', 'POST')
      throw httpRefusal('method-not-allowed')
    },
    handler: () => undefined,
  })
}

/** Removes the body from the request, which may last until an entry is final. */
function takeBody(request: FastifyRequest): Uint8Array {
  const { body } = request
  if (!(body instanceof Uint8Array)) throw httpRefusal('wrong-content-type')
  request.body = undefined
  return body
}

function addSocket(scope: FastifyInstance, options: RouteOptions): void {
  const { dispatch, hub, access, limits, load, quota, connections, onCall } = options
  const admit = createAdmission(scope)
  const slots = new ConnectionSlots<WebSocket>(limits.sockets, (socket) => {
    onCall('none', 'crowded')
    socket.close(
      TRY_AGAIN_LATER,
      'The node has reached its limit of WebSockets and gives this slot to a newer one.',
    )
    setTimeout(() => socket.terminate(), limits.closeGraceMs).unref()
  })
  scope.route({
    method: 'GET',
    url: '/ws',
    config: { needs: 'nothing' },
    preParsing: async (request, reply) => {
      if (!request.ws) {
        reply.header('upgrade', 'websocket')
        throw httpRefusal('upgrade-required')
      }
      if (!isSameOrigin(request)) throw httpRefusal('bad-origin')
    },
    handler: () => undefined,
    wsHandler: (socket, request) => {
      const sender = senderOf(request, access)
      socket.on('close', () => slots.leave(socket))
      // It takes two slots: one as a WebSocket, one as a TCP connection.
      slots.take(socket, clientAddress(request), claimOf(sender, false), sender.name)
      connections.claim(request.raw.socket, claimOf(sender, false), sender)
      serveSocket(socket, request.raw.socket, {
        dispatch,
        hub,
        limits,
        load,
        quota,
        visitor: () => access.visitorOf(request),
        sessions: access.sessions,
        sender,
        onTokenGone: (listener) => access.watch(request, listener),
        admit: (calls) => admit(request, calls),
        onBusy: (busy) => {
          slots.claim(socket, claimOf(sender, busy), sender.name)
          connections.claim(request.raw.socket, claimOf(sender, busy), sender)
        },
        onDropped: (code) => onCall('none', code),
      })
    },
  })
}

/** Counts further calls against the caller's rate. In sequence, because the rate limiter counts one at a time. */
function createAdmission(scope: FastifyInstance): (request: FastifyRequest, calls: number) => Promise<void> {
  const count = scope.createRateLimit()
  return async (request, calls) => {
    for (let i = 0; i < calls; i++) {
      const rate = await count(request)
      if (!rate.isAllowed && rate.isExceeded) throw rateLimited(rate.ttl)
    }
  }
}

/**
 * The name that calls are counted under: a known token's, else the address. An invented token must not open a new
 * account.
 */
function callerKey(request: FastifyRequest, account: Account | undefined): string {
  return account === undefined ? addressKey(clientAddress(request)) : `token ${account.name}`
}

/** Identifies the caller. Connections from one address take turns separately. */
function senderOf(request: FastifyRequest, access: Access): Sender {
  const { remoteAddress = '', remotePort = 0 } = request.raw.socket
  const account = access.accountOf(request)
  return {
    name: callerKey(request, account),
    connection: `${remoteAddress} ${remotePort}`,
    known: account !== undefined,
  }
}

function rateLimited(retryAfterMs: number): RpcError {
  return rpcError('rate-limited', 'Too many calls: wait for data.retryAfterMs, then continue.', {
    retryAfterMs,
  })
}

/**
 * Whether a request that may change something comes with the cookie of a session, but not from the node's own pages. A
 * page of another port of this host can make a browser send it.
 */
function isForged(request: FastifyRequest, access: Access): boolean {
  const { method, headers } = request
  if (method === 'GET' || method === 'HEAD' || headers.authorization !== undefined) return false
  if (access.sessionIn(request) === undefined) return false
  return headers.origin === undefined || !isSameOrigin(request)
}

/**
 * Browsers let pages of any site open a WebSocket, and always send the page's origin. A proxy may end TLS and not say so:
 * then the page has `https`, and the request `http`.
 */
function isSameOrigin(request: FastifyRequest): boolean {
  const { origin } = request.headers
  if (origin === undefined) return true
  const [page, own] = [URL.parse(origin), addressOf(request)]
  return page !== null && page.host === own.host && (page.protocol === 'https:' || own.protocol === 'http:')
}
