/** The client of a time-stamping authority (RFC 3161 section 3.4). It accepts only a token that a verifier would. */
import { randomBytes } from 'node:crypto'
import { join, resolve } from 'node:path'
import type { Static } from 'typebox'
import { errorMessage } from '../../../src/errors.ts'
import { formatInstant } from '../../../src/json.ts'
import { CHAIN_MAX, TOKEN_BYTES_MAX } from '../../../src/light/anchors.ts'
import { VERIFIER_SKEW_MS } from '../../../src/limits.ts'
import { encodeRequest, readResponse } from '../../crypto/time-stamp-messages.ts'
import { type Roots, readRoots, verifyToken } from '../../crypto/time-stamp-token.ts'
import { FILES, FolderError } from '../../folder/layout.ts'
import { readTextFile, reasonOf } from '../../platform/files.ts'
import { httpRequest } from '../../platform/http-request.ts'
import type { TimestampsConfig } from './config.ts'
import type { Authority } from './stamping.ts'

const TIMEOUT_MS = 30_000
/** A token and its chain must fit into one entry, in which they are base64 twice. */
const RECORDED_BYTES_MAX = 31_000

/** Throws FolderError if the configuration is not usable. */
export async function openAuthorities(
  dir: string,
  config: Static<typeof TimestampsConfig>,
): Promise<Authority[]> {
  const unusable = (why: string, cause?: unknown) => {
    const path = join(dir, FILES.config)
    return new FolderError(
      'folder-damaged',
      `${path} is not usable: "timestamps": ${why}`,
      { path },
      { cause },
    )
  }
  const authorities: Authority[] = []
  for (const { url, roots: file } of config.authorities) {
    const address = URL.parse(url)
    if (!address) throw unusable('The "url" of an authority is not a valid URL.')
    // The query may hold a customer's key, and the name is public.
    const name = address.origin + address.pathname
    if (authorities.some((other) => other.name === name)) throw unusable(`${name} is listed twice.`)
    const path = resolve(dir, file)
    const pem = await readTextFile(path).catch((cause: unknown) => {
      throw unusable(`${path} could not be read: ${reasonOf(cause)}.`, cause)
    })
    try {
      authorities.push({ name, stamp: stamperAt(url, readRoots(pem)) })
    } catch (cause) {
      throw unusable(`${path}: ${errorMessage(cause)}`, cause)
    }
  }
  return authorities
}

function stamperAt(url: string, roots: Roots): Authority['stamp'] {
  return async (imprint, nowMs, signal) => {
    const nonce = randomBytes(8).readBigUInt64BE()
    const { ok, status, body } = await httpRequest(url, {
      method: 'POST',
      headers: { 'content-type': 'application/timestamp-query', accept: 'application/timestamp-reply' },
      body: encodeRequest(imprint, nonce),
      timeoutMs: TIMEOUT_MS,
      bytesMax: TOKEN_BYTES_MAX,
      signal,
    })
    if (!ok) throw new Error(`The authority responded with HTTP status ${status}.`)
    if (!body) throw new Error(`The response has more than ${TOKEN_BYTES_MAX} bytes.`)
    const token = tokenIn(body)
    const verified = verifyToken({ token, chain: [] }, imprint, roots, nowMs)
    if ('reason' in verified) throw new Error(verified.reason)
    const { timeMs, missing: chain } = verified
    if (verified.nonce !== nonce) throw new Error('The token is for another request.')
    if (timeMs < nowMs - VERIFIER_SKEW_MS)
      throw new Error(`The token says ${formatInstant(timeMs)}, which is more than a day ago.`)
    const bytes = chain.reduce((sum, { length }) => sum + length, token.length)
    if (bytes > RECORDED_BYTES_MAX || chain.length > CHAIN_MAX)
      throw new Error('The token and its chain are too large for an entry.')
    return { token, chain, timeMs }
  }
}

function tokenIn(response: Uint8Array): Uint8Array {
  let result: ReturnType<typeof readResponse>
  try {
    result = readResponse(response)
  } catch (cause) {
    throw new Error('The response is not an RFC 3161 response. Check the URL.', { cause })
  }
  if ('status' in result) throw new Error(`The authority rejected the request with status ${result.status}.`)
  return result
}
