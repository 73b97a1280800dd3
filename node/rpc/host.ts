/**
 * Protects against DNS rebinding: a web page from elsewhere can make its own host name resolve to this node, and the
 * browser then treats the node as part of that site. The page cannot change the name in `Host`, so the node accepts
 * only its own.
 */

import type { FastifyRequest } from 'fastify'
import type { RpcError } from '../api/errors.ts'
import { BoundedMap } from '../platform/bounded-map.ts'
import { httpRefusal } from './http-errors.ts'

/** Parsing takes long, and clients use few names. */
const recentHosts = new BoundedMap<string | undefined, string | undefined>(16)

/** @param rawHeaders names and values in turn */
export function hasSeveralHosts(rawHeaders: readonly string[]): boolean {
  return rawHeaders.filter((text, i) => i % 2 === 0 && text.toLowerCase() === 'host').length > 1
}

/** Reads a `Host` header: the host in lower case without its port, or undefined if it is invalid. */
export function hostOf(header: string | undefined): string | undefined {
  if (!recentHosts.has(header)) recentHosts.set(header, parseHost(header))
  return recentHosts.get(header)
}

function parseHost(header: string | undefined): string | undefined {
  // Such as a port above 65535. `addressOf` needs a valid address.
  if (!URL.canParse(`http://${header}`)) return undefined
  const [, bracketed, plain] = /^(?:\[([0-9a-f:.]+)\]|([^:[\]/@\s]+))(?::\d{1,5})?$/i.exec(header ?? '') ?? []
  return (bracketed ?? plain)?.toLowerCase().replace(/\.$/, '')
}

/**
 * The hosts that a request names: in its `Host` header, and in its target if that is an absolute URI (RFC 9112 section
 * 3.2.2).
 */
export function hostsAsked(header: string | undefined, target = '/'): (string | undefined)[] {
  const authority = /^[a-z][a-z0-9+.-]*:\/\/([^/?#]*)/i.exec(target)?.[1]
  return authority === undefined ? [hostOf(header)] : [hostOf(header), hostOf(authority)]
}

/** Whether a lower-case host name or address, without a port, is one of the server's. */
export type IsOwnName = (host: string) => boolean

/** @param localAddress the local address of the connection */
export function isOwnHost(host: string, isOwnName: IsOwnName, localAddress: string | undefined): boolean {
  return isLoopback(host) || host === localAddress?.replace(/^::ffff:(?=[0-9.]+$)/, '') || isOwnName(host)
}

/** The names of loopback (RFC 6761 section 6.3) and its addresses. */
export function isLoopback(host: string): boolean {
  return (
    host === 'localhost' ||
    host.endsWith('.localhost') ||
    host === '::1' ||
    /^127(?:\.\d{1,3}){3}$/.test(host)
  )
}

/** The address under which the client knows the server, without a port that the protocol implies. */
export function addressOf({ protocol, host }: FastifyRequest): URL {
  return new URL(`${protocol}://${host}`)
}

/** Returns an error if the request is for a host that is not this node. `host` is what a proxy says, if there is one. */
export function hostError(request: FastifyRequest, isOwnName: IsOwnName): RpcError | undefined {
  const foreign = (host: string | undefined) =>
    host === undefined || !isOwnHost(host, isOwnName, request.socket.localAddress)
  // The page could also invent what a proxy says, if the browser runs on the proxy's machine.
  const asked = [...hostsAsked(request.host, request.raw.url), hostOf(request.headers.host)]
  const others = asked.filter(foreign)
  if (others.length === 0) return undefined
  const [host] = others
  const shown = host === undefined ? 'of this request' : JSON.stringify(host.slice(0, 255))
  const message =
    `This node does not know the host name ${shown}: start it with "qat start --rpc-name" for each of its names, ` +
    'or use one that it has.'
  return httpRefusal('bad-host', {}, message)
}

/** Whether nobody in the network can see a token that is sent to this address. */
export function isSafeForTokens(address: string): boolean {
  const url = URL.parse(address)
  return url?.protocol === 'https:' || (url?.protocol === 'http:' && isLoopback(url.hostname))
}
