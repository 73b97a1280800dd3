/**
 * Takes deliveries at POST /webhooks/NAME. Many senders never repeat a delivery that was refused, and GitLab stops
 * sending after some answers with 4xx. So these are for faults of the sender alone.
 */
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import { FormatError } from '../../../src/errors.ts'
import { publicError } from '../../api/errors.ts'
import type { Kernel } from '../../kernel/kernel.ts'
import { ServiceError } from '../../kernel/service.ts'
import { boundedLog } from '../../platform/bounded-log.ts'
import { SerialQueue } from '../../platform/serial-queue.ts'
import { systemCode } from '../../platform/system-code.ts'
import { httpRefusal } from '../../rpc/http-errors.ts'
import { BODY_BYTES_MAX, ENCODINGS, isCompressed } from './delivery/encoding.ts'
import type { Request } from './delivery/schemes.ts'
import { authenticate, type Hook, type Received, receiveInSteps, type Taken } from './receive.ts'
import { messageForLog } from './seal-delivery.ts'
import { inTurns } from './steps.ts'

const SMALL_BODY_BYTES = 262_144
const MEDIA_TYPE = /^[\w!#$%&'*+.^`|~-]+\/[\w!#$%&'*+.^`|~-]+\s*(?:;|$)/

/**
 * @param hooks those that are in force now
 * @param take resolves once the events of a delivery are on the disk
 */
export function webhookRoutes(
  hooks: () => readonly Hook[],
  kernel: Pick<Kernel, 'clock' | 'meters' | 'logger' | 'sealRules'>,
  take: (received: Received) => Promise<readonly Taken[]>,
): (app: FastifyInstance) => void {
  const deliveries = kernel.meters.counter('webhook_deliveries_total', 'Webhook deliveries', [
    'hook',
    'outcome',
  ])
  const logger = boundedLog(kernel.logger, kernel.clock.elapsed)
  const find = (params: unknown) => {
    const { name, '*': rest } = params as { readonly name: string; readonly '*'?: string }
    const hook = hooks().find((each) => each.name === name)
    return rest === undefined || hook?.connector.protocol?.path === `/${rest}` ? hook : undefined
  }
  const hookOf = (params: unknown) => {
    const hook = find(params)
    if (hook) return hook
    throw new ServiceError('not-found', 'This node has no webhook at that address.')
  }
  const noteRefusal = (hook: Hook, error: unknown) => {
    const { name } = hook
    const { code = 'internal', message } = publicError(error) ?? {}
    deliveries.inc({ hook: name, outcome: code })
    const isAboutBody = error instanceof FormatError || code === 'forbidden'
    const why = isAboutBody ? messageForLog(message, hook, kernel.sealRules()) : message
    logger.warn({ from: name, code, error: why }, 'a delivery to a webhook is not recorded')
  }
  /** The server counts only the bytes that arrive, and a delivery can grow far beyond them. */
  const large = new SerialQueue()
  const deliver = async (request: FastifyRequest, reply: FastifyReply) => {
    const hook = hookOf(request.params)
    let events: readonly Taken[]
    try {
      if (hook.corruptSecret)
        throw new ServiceError(
          'unavailable',
          "This webhook is disabled on this node. The node's log says why.",
        )
      const delivery = requestOf(request)
      const now = kernel.clock.now()
      // Before the queue: the server stops counting a body when its connection closes.
      const proof = (await hook.tokens?.verify(delivery, now)) ?? authenticate(hook, delivery, now)
      const keep = async () => {
        const { faults, ...received } = await inTurns(receiveInSteps(hook, delivery, now, proof))
        return (await take(received)).map((taken, i) => {
          const fault = faults[i]
          return fault ? { ...taken, error: { code: fault.code, message: fault.message } } : taken
        })
      }
      events = await (isCompressed(delivery) || delivery.body.length > SMALL_BODY_BYTES
        ? large.run(keep)
        : keep())
    } catch (error) {
      noteRefusal(hook, error)
      throw error
    }
    const errors = events.flatMap(({ id, error }) => (error ? [{ id, ...error }] : []))
    deliveries.inc({ hook: hook.name, outcome: errors.length > 0 ? 'unreadable' : 'recorded' })
    for (const { id, code, message } of errors) {
      const facts = {
        from: hook.name,
        code,
        error: messageForLog(message, hook, kernel.sealRules()),
        event: id,
      }
      logger.warn(facts, 'a record of a delivery is not recorded as it was sent')
    }
    const { protocol } = hook.connector
    if (!protocol) return reply.code(202).send({ events })
    const messages = errors.map(({ message }) => message)
    const { status, type, body } = protocol.accept(request.headers['content-type'], messages)
    return reply.code(status).type(type).send(Buffer.from(body))
  }
  // The sender proves itself to the connector.
  const config = { needs: 'nothing', acceptsTls12: true } as const
  return (app) => {
    app.removeAllContentTypeParsers()
    // The proof covers the bytes as they came.
    app.addContentTypeParser('*', { parseAs: 'buffer' }, (_request, body, done) => done(null, body))
    // The server's own handler responds.
    app.setErrorHandler((error: Error, { params }, reply) => {
      const { code, facts } = publicError(error) ?? {}
      // Too many deliveries are no fault of a sender, and 429 counts as one.
      if (code === 'rate-limited') throw new ServiceError('overloaded', error.message, facts)
      // RFC 9110 section 12.5.3.
      if (code === 'wrong-content-encoding') reply.header('accept-encoding', ENCODINGS)
      if (systemCode(error) !== 'FST_ERR_CTP_BODY_TOO_LARGE') throw error
      const message = `The body exceeds ${BODY_BYTES_MAX} bytes.`
      const refusal = httpRefusal('too-large', { bytesMax: BODY_BYTES_MAX }, message)
      noteRefusal(hookOf(params), refusal)
      throw refusal
    })
    // Also the server's own refusals get the form that the sender's protocol demands.
    app.addHook('onSend', async ({ params, headers }, reply, payload) => {
      const protocol =
        reply.statusCode >= 400 && find({ name: (params as { name: string }).name })?.connector.protocol
      if (!protocol || typeof payload !== 'string') return payload
      const { error } = JSON.parse(payload) as { readonly error: { readonly message: string } }
      const { type, body } = protocol.refuse(headers['content-type'], error.message)
      reply.type(type)
      return Buffer.from(body)
    })
    // Before the body is read.
    app.addHook('onRequest', async ({ params, raw }) => {
      hookOf(params)
      // Fastify responds to a malformed type with 415, but reads a body that has none.
      if (!MEDIA_TYPE.test(raw.headers['content-type'] ?? '')) delete raw.headers['content-type']
    })
    // People open the address in a browser to see whether it is right.
    app.get('/webhooks/:name', { config }, async (_request, reply) => {
      reply.header('allow', 'POST')
      throw httpRefusal('method-not-allowed', {}, 'The address is right for events. Send them with POST.')
    })
    // Before some senders of CloudEvents send anything, they ask whether the address wants it ("Web Hooks for Event
    // Delivery", section 4).
    app.options('/webhooks/:name', { config }, async ({ params, headers }, reply) => {
      reply.header('allow', 'GET, POST')
      const { 'webhook-request-origin': origin } = headers
      if (origin === undefined || !hookOf(params).connector.isVerbatim) return reply.code(204).send()
      return reply.headers({ 'webhook-allowed-origin': origin, 'webhook-allowed-rate': '*' }).send()
    })
    for (const path of ['/webhooks/:name', '/webhooks/:name/*'])
      app.post(path, { config, bodyLimit: BODY_BYTES_MAX }, deliver)
  }
}

function requestOf({ headers, url, body }: FastifyRequest): Request {
  const texts = Object.entries(headers).map(([name, value]) => [name, [value].flat().join(',')])
  const query = url.includes('?') ? url.slice(url.indexOf('?') + 1) : ''
  return {
    headers: Object.fromEntries(texts),
    query,
    body: body instanceof Uint8Array ? body : new Uint8Array(),
  }
}
