/**
 * The reverse proxies in front of a server. Only they may say who asks (`X-Forwarded-For`), for which host and over which
 * protocol. Anybody else could invent these headers.
 */
import { BlockList, isIP, type Socket } from 'node:net'
import { FormatError } from '../../src/errors.ts'

/** Whether the address belongs to a proxy. */
export type IsProxy = (address: string | undefined) => boolean

/** @param ranges addresses and networks, such as 10.0.0.7 and 10.0.0.0/8. Throws FormatError. */
export function proxiesIn(ranges: readonly string[]): IsProxy {
  // The server asks several times for each request, and a check is slow even if the list is empty.
  if (ranges.length === 0) return () => false
  const proxies = new BlockList()
  for (const range of ranges) {
    const [, address = '', digits] = /^([^/]+)(?:\/(\d{1,3}))?$/.exec(range) ?? []
    const bits = isIP(address) === 4 ? 32 : 128
    const prefix = digits === undefined ? bits : Number(digits)
    // A prefix of 0 would let every client choose its address.
    if (isIP(address) === 0 || prefix < 1 || prefix > bits) {
      const message = `${JSON.stringify(range)} is not an address or network of proxies, such as 10.0.0.7 or 10.0.0.0/8.`
      throw new FormatError('bad-field', message)
    }
    proxies.addSubnet(address, prefix, familyOf(address))
  }
  return (address = '') => isIP(address) !== 0 && proxies.check(address, familyOf(address))
}

/** The address of the client of a request. If a proxy names none in X-Forwarded-For, the proxy's own. */
export function clientAddress({ ip, socket }: { readonly ip: string; readonly socket: Socket }): string {
  return isIP(ip) === 0 ? (socket.remoteAddress ?? '') : ip
}

/** Under which name a connection counts. Those of a proxy belong to many clients, so each has its own. */
export function connectionSource({ remoteAddress, remotePort }: Socket, isProxy: IsProxy): string {
  return isProxy(remoteAddress) ? `proxied ${remotePort}` : (remoteAddress ?? '')
}

function familyOf(address: string): 'ipv4' | 'ipv6' {
  return isIP(address) === 4 ? 'ipv4' : 'ipv6'
}
