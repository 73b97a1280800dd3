/** The HTTP server of a gateway. It has the routes of webhooks and nothing else, since strangers can reach it. */
import { randomUUID } from 'node:crypto'
import { fastifyRateLimit } from '@fastify/rate-limit'
import type { FastifyInstance, FastifyRequest } from 'fastify'
import { errorMessage } from '../../../../src/errors.ts'
import { errorAnswer, rpcError } from '../../../api/errors.ts'
import { systemClock } from '../../../platform/clock.ts'
import { addressKey } from '../../../platform/connection-slots.ts'
import type { Logger } from '../../../platform/logger.ts'
import { clientAddress, type IsProxy } from '../../../platform/proxies.ts'
import { createPublicServer } from '../../../platform/public-server.ts'
import { countBody } from '../../../rpc/count-body.ts'
import { headersOf, httpError, JSON_TYPE } from '../../../rpc/http-errors.ts'
import { RPC_LIMITS } from '../../../rpc/limits.ts'
import { type Burden, Load } from '../../../rpc/load.ts'
import { BODY_BYTES_MAX } from '../delivery/encoding.ts'

const LIMITS = {
  bodyBytesMax: BODY_BYTES_MAX,
  connections: { perAddressMax: 64, max: 128 },
  requestMs: 30_000,
}
const RATE = { max: 10_000, timeWindow: 10_000 }

export async function createGatewayServer(
  routes: (app: FastifyInstance) => void,
  isProxy: IsProxy,
  logger: Logger,
): Promise<FastifyInstance> {
  const { app, slots } = createPublicServer(LIMITS, isProxy)
  // Idle connections give way to new ones before busy ones do.
  const claim = (busy: 0 | 1) => async (request: FastifyRequest) => {
    slots.claim(request.raw.socket, busy, addressKey(clientAddress(request)))
  }
  app.addHook('onRequest', claim(1))
  app.addHook('onResponse', claim(0))
  // Bounds the bytes of all bodies in memory, as on a node.
  const load = new Load(RPC_LIMITS.load, systemClock)
  const burdens = new WeakMap<FastifyRequest, Burden>()
  app.addHook('preParsing', async (request, reply, payload) => {
    const caller = { name: addressKey(clientAddress(request)), known: false }
    const burden = load.take(caller, () => request.raw.socket.destroy())
    burdens.set(request, burden)
    reply.raw.once('close', burden.release)
    // A pipelined response is not told that its connection has closed.
    request.raw.socket.once('close', burden.release)
    reply.raw.once('close', () => request.raw.socket.off('close', burden.release))
    return countBody(request, payload, burden)
  })
  app.addHook('preHandler', async (request) => burdens.get(request)?.awaitsNode())
  app.setErrorHandler((thrown, _request, reply) => {
    const { status, error } = httpError(thrown, BODY_BYTES_MAX, (_method, cause) => {
      const reference = randomUUID()
      logger.error({ reference, error: errorMessage(cause) }, 'a delivery failed')
      return reference
    })
    return reply.code(status).headers(headersOf(error)).type(JSON_TYPE).send(errorAnswer(error))
  })
  await app.register(fastifyRateLimit, {
    ...RATE,
    keyGenerator: (request) => addressKey(clientAddress(request)),
    errorResponseBuilder: (_request, { ttl }) =>
      rpcError('rate-limited', 'Too many deliveries. Continue later.', { retryAfterMs: ttl }),
  })
  await app.register(async (scope) => routes(scope))
  app.get('/healthz', { config: { needs: 'nothing' } }, async (_request, reply) =>
    reply.type('text/plain').send('ok\n'),
  )
  return app
}
