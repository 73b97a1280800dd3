/** Cookies that scripts cannot read. */
import type { IncomingHttpHeaders } from 'node:http'
import type { FastifyReply } from 'fastify'

export interface CookieRequest {
  readonly headers: IncomingHttpHeaders
  readonly protocol: string
}

/** The value of a cookie that `setCookie` has set (RFC 6265 section 4.2). */
export function cookieIn(request: CookieRequest, name: string): string | undefined {
  const { cookie } = request.headers
  if (cookie === undefined) return undefined
  const start = `${nameOver(request, name)}=`
  const found = cookie.split(';').find((each) => each.trimStart().startsWith(start))
  return found?.trim().slice(start.length)
}

/**
 * @param rules such as `SameSite=Strict`
 */
export function setCookie(
  name: string,
  value: string,
  rules: readonly string[],
  request: CookieRequest,
  reply: FastifyReply,
): void {
  const secure = request.protocol === 'https' ? ['Secure'] : []
  const text = [`${nameOver(request, name)}=${value}`, 'Path=/', 'HttpOnly', ...rules, ...secure].join('; ')
  reply.header('set-cookie', text).header('cache-control', 'no-store')
}

/** With this prefix, browsers take the cookie from this host only, and over TLS (RFC 6265bis section 4.1.3.2). */
function nameOver({ protocol }: CookieRequest, name: string): string {
  return protocol === 'https' ? `__Host-${name}` : name
}
