/** The statements of a VEX document as exceptions for findings. One that leaves a finding open withdraws earlier ones. */
import type { Json } from '../../../src/json.ts'
import { isSameVersion, packageOf } from '../../capture/evidence/packages.ts'
import { isClosed } from '../../capture/evidence/vex.ts'
import { digestIn, type ExceptionScope, type Grant } from '../../capture/exception-facts.ts'
import { objectsAt, textAt, textsAt } from '../../capture/members.ts'
import type { ReleaseFacts } from '../../capture/release-facts.ts'

const NAMES_MAX = 10

export function readVex(subject: string, data: Json | undefined): ReleaseFacts {
  const grants: Grant[] = []
  const withdrawals: ExceptionScope[] = []
  for (const statement of objectsAt(data, 'assessments')) {
    const status = textAt(statement, 'status')
    const about = aboutOf(subject, textAt(statement, 'product'), textAt(statement, 'package'))
    if (!about) continue
    const reason = `VEX: ${[status, textAt(statement, 'justification')].filter(Boolean).join(', ')}`
    for (const name of textsAt(statement, 'names').slice(0, NAMES_MAX)) {
      const finding = about.place === undefined ? name : `${name} in ${about.place}`
      const scope = { subject: about.subject, finding, isVex: true } as const
      if (isClosed(status)) grants.push({ ...scope, reason })
      else withdrawals.push(scope)
    }
  }
  return { ...(grants.length > 0 && { grants }), ...(withdrawals.length > 0 && { withdrawals }) }
}

/** A document may be about several products. Undefined if the statement is about another one than the event's subject. */
function aboutOf(
  subject: string,
  product: string | undefined,
  place: string | undefined,
): { readonly subject: string; readonly place: string | undefined } | undefined {
  if (product === undefined) return { subject, place }
  const digest = digestIn(product)
  // The subject stays a part of it, so that a withdrawal can name either.
  if (digest !== undefined)
    return { subject: digest === digestIn(subject) ? subject : `${subject}@${digest}`, place }
  const [own, named] = [packageOf(subject), packageOf(product)]
  // Scanners also take the vulnerable package itself for the product.
  if (!endsWith(own.path, named.path) && !endsWith(named.path, own.path))
    return place === undefined ? { subject, place: product } : undefined
  if (named.version === undefined || isSameVersion(named.version, own.version)) return { subject, place }
  return own.version === '*' ? { subject: subject.slice(0, -1) + named.version, place } : undefined
}

function endsWith(path: string, end: string): boolean {
  const plain = (text: string) => `/${text.toLowerCase().replace(/^@/, '')}`
  return plain(path).endsWith(plain(end))
}
