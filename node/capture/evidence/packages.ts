/** Compares packages as scanners, VEX documents and people name them: by a package URL, or by a name. */
import { withoutVersion } from './scan.ts'

export interface Package {
  /** Of a package URL, such as `npm`. */
  readonly type: string | undefined
  /** The namespace and the name. */
  readonly path: string
  readonly version: string | undefined
}

/** Of other types, scanners may leave out the namespace, which is a distribution or a Maven group. */
const WITH_NAMESPACE = ['npm', 'golang', 'composer', 'swift', 'github']

export function packageOf(text: string): Package {
  const name = withoutVersion(text)
  const [, type, path = name] = /^pkg:([^/]+)\/(.+)$/.exec(name) ?? []
  const decoded = (part: string) =>
    part.replace(/%([2-7][0-9a-f])/gi, (_, hex) => String.fromCharCode(Number.parseInt(hex, 16)))
  const version = /^@([^?#]+)/.exec(text.slice(name.length))?.[1]
  return { type, path: decoded(path), version: version && decoded(version) }
}

/** In any version. */
export function isSamePackage(one: Package, other: Package): boolean {
  if ((one.type === undefined) === (other.type === undefined))
    return one.type === other.type && one.path === other.path
  const [url, plain] = one.type === undefined ? [other, one] : [one, other]
  const [path, name] = [url.path.toLowerCase(), plain.path.toLowerCase().replace(':', '/')]
  return path === name || (!WITH_NAMESPACE.includes(url.type!) && path.endsWith(`/${name}`))
}

/** A package URL has the epoch of a system package as a qualifier, whereas scanners put it before the version. */
export function isSameVersion(one: string, other: string | undefined): boolean {
  const plain = (version: string) => version.replace(/^(?:v|\d+:)/, '')
  return other !== undefined && plain(one) === plain(other)
}
