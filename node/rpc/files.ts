/**
 * Serves files that features make from the ledger on request. They can be cached: each has an ETag, and a part of it
 * can be read (RFC 9110 sections 13 and 14). Reads take turns with those of JSON-RPC, and count towards the same
 * limits.
 */
import { createHash } from 'node:crypto'
import { promisify } from 'node:util'
import { constants, gzip } from 'node:zlib'
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import type { RpcError } from '../api/errors.ts'
import type { OnRead } from '../kernel/service.ts'
import type { Access } from './access.ts'
import type { Connections } from './connections.ts'
import type { Content } from './content.ts'
import { headersOf } from './http-errors.ts'
import type { OnReader } from './readers.ts'
import type { Need, Visitor } from './roles.ts'

export interface ServedFile {
  readonly bytes: Uint8Array
  readonly type: string
  readonly cacheControl: string
  /** Whether gzip makes the file much smaller. */
  readonly compresses: boolean
  /** The same file, compressed ahead of time, for clients that accept Brotli. */
  readonly brotli?: Uint8Array | undefined
  /** Further headers. */
  readonly headers?: Readonly<Record<string, string>>
}

export interface Files {
  /** The right that each path needs. Paths are in the syntax of fastify, such as `/tile/*`. */
  readonly paths: Readonly<Record<string, Need>>
  /**
   * Returns the file at a path, given without its first slash. Reads entries from `content` only. Throws ServiceError
   * not-found.
   */
  read(path: string, onRead: OnRead, content: Content): Promise<ServedFile>
}

export interface FileRouteOptions {
  readonly files: readonly Files[]
  readonly access: Pick<Access, 'visitorOf'>
  readonly contentFor: (visitor: Visitor) => Content
  readonly onReader: OnReader
  readonly connections: Pick<Connections, 'begin' | 'awaitReader'>
  readonly senderOf: (request: FastifyRequest) => Parameters<Connections['begin']>[1]
  readonly errorOf: (thrown: unknown) => { readonly status: number; readonly error: RpcError }
  readonly onCall: (method: string, outcome: string) => void
}

/** The codes of errors that mean: there is no such file, or not yet, or not any more. */
export const ABSENT: ReadonlySet<string> = new Set(['not-found', 'not-final', 'pruned'])

/** Adds the routes to a scope of their own. */
export function addFiles(scope: FastifyInstance, options: FileRouteOptions): void {
  const { files, access, contentFor, onReader, connections, senderOf, errorOf, onCall } = options
  scope.setErrorHandler((thrown, _request, reply) => {
    const { status, error } = errorOf(thrown)
    const { retryAfterMs } = error.facts
    onCall('file', error.code)
    if (typeof retryAfterMs === 'number') reply.header('retry-after', Math.ceil(retryAfterMs / 1_000))
    return reply
      .code(ABSENT.has(error.code) ? 404 : status)
      .headers({ 'cache-control': 'no-store', ...headersOf(error) })
      .type('text/plain; charset=utf-8')
      .send(`${error.message}\n`)
  })
  for (const { paths, read } of files) {
    const handler = async (request: FastifyRequest, reply: FastifyReply) => {
      const burden = connections.begin(reply.raw, senderOf(request))
      burden.awaitsNode()
      const path = request.url.replace(/\?.*$/, '').slice(1)
      const visitor = access.visitorOf(request)
      // All other files are pages, hashes or the records of the members.
      if (request.routeOptions.config.needs === 'read-all') await onReader(visitor)
      // Compression costs time, too, so it is a part of the turn.
      const body = await burden.read(async (onRead) => {
        let bytes = 0
        const countRead = (more: number) => {
          bytes += more
        }
        const file = await read(path, countRead, contentFor(visitor))
        onRead(Math.max(bytes, file.bytes.length))
        burden.hold(file.bytes.length)
        return answer(request, reply, visitor.openReads ? file : privately(file))
      })
      onCall('file', 'ok')
      connections.awaitReader(reply.raw, burden, body?.length ?? 0)
      return reply.send(body)
    }
    for (const [url, needs] of Object.entries(paths)) {
      scope.route({ method: ['GET', 'HEAD'], url, config: { needs }, handler })
    }
  }
}

/** Caches that several people share would send the file to those who may not read it. */
function privately(file: ServedFile): ServedFile {
  return { ...file, cacheControl: file.cacheControl.replace('public', 'private') }
}

/** Sets status and headers. Returns the body, if there is one. */
async function answer(
  { headers }: FastifyRequest,
  reply: FastifyReply,
  { bytes, type, cacheControl, compresses, brotli, headers: more }: ServedFile,
): Promise<Buffer | undefined> {
  const whole = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
  const accepted = compresses && headers.range === undefined ? codingsOf(headers['accept-encoding']) : []
  const isZipped = accepted.includes('gzip') || accepted.includes('*')
  const coding = brotli && accepted.includes('br') ? 'br' : isZipped ? 'gzip' : undefined
  const hash = createHash('sha256').update(whole).digest('hex').slice(0, 32)
  const etag = `"${hash}${coding ? `-${coding}` : ''}"`
  reply.headers({ ...more, etag, 'cache-control': cacheControl, 'accept-ranges': 'bytes' })
  if (compresses) reply.header('vary', 'accept-encoding')
  if (isListed(etag, headers['if-none-match'])) {
    reply.code(304)
    return undefined
  }
  reply.type(type)
  if (coding) {
    reply.header('content-encoding', coding)
    return coding === 'br' ? Buffer.from(brotli!) : zip(whole)
  }
  const isCurrent = headers['if-range'] === undefined || headers['if-range'] === etag
  const range = isCurrent ? rangeOf(headers.range, whole.length) : undefined
  if (range === undefined) return whole
  if (range === 'none') {
    reply.code(416).header('content-range', `bytes */${whole.length}`)
    return undefined
  }
  const { first, last } = range
  reply.code(206).header('content-range', `bytes ${first}-${last}/${whole.length}`)
  return whole.subarray(first, last + 1)
}

/** Signatures in base64 shrink by a quarter at any level, so the fastest will do. */
const zip = (bytes: Uint8Array) => promisify(gzip)(bytes, { level: constants.Z_BEST_SPEED })

/** The codings that `Accept-Encoding` lists with a weight above 0. */
function codingsOf(header: string | string[] | undefined): string[] {
  return String(header ?? '')
    .toLowerCase()
    .split(',')
    .flatMap((item) => {
      const [, coding, weight = '1'] = /^([\w*-]+)\s*(?:;\s*q=([\d.]+))?$/.exec(item.trim()) ?? []
      return coding !== undefined && Number(weight) > 0 ? coding : []
    })
}

/** RFC 9110 section 13.1.2: the comparison ignores the mark of weak tags. */
function isListed(etag: string, header: string | undefined): boolean {
  const tags = (header ?? '').split(',').map((tag) => tag.trim().replace(/^W\//, ''))
  return tags.includes(etag) || tags.includes('*')
}

/**
 * The first and last byte of a range. `none` if it lies beyond the end; undefined if the whole file is the answer, as
 * for several ranges at a time (RFC 9110 section 14.2 allows a server to ignore them).
 */
function rangeOf(
  header: string | undefined,
  length: number,
): { readonly first: number; readonly last: number } | 'none' | undefined {
  const [, from, to] = /^bytes=(\d*)-(\d*)$/.exec(header ?? '') ?? []
  if (from === undefined || to === undefined || from + to === '') return undefined
  const first = from === '' ? Math.max(0, length - Number(to)) : Number(from)
  const last = from === '' || to === '' ? length - 1 : Math.min(Number(to), length - 1)
  if (from !== '' && to !== '' && Number(to) < first) return undefined
  return first > last ? 'none' : { first, last }
}
