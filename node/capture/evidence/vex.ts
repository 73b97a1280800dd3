/** What the ledger holds of the statements of a VEX document, the same for OpenVEX and CycloneDX. */
import type { JsonObject } from '../../../src/json.ts'
import { known } from '../members.ts'
import { firstThatFit } from './scan.ts'

export interface Assessment {
  /** The id of the vulnerability, and then its aliases. */
  readonly names: readonly string[]
  readonly status: string | undefined
  /** One of the format's labels. Free text stays out. */
  readonly justification?: string | undefined
  readonly product?: string | undefined
  readonly package?: string | undefined
}

const BYTES_MAX = 24_000
const CLOSED = ['fixed', 'resolved', 'resolved_with_pedigree', 'false_positive', 'not_affected']

/** Whether a vulnerability of this status is not open any more, or never was. */
export const isClosed = (status: string | undefined): boolean => CLOSED.includes(status ?? '')

/** @param all the oldest first: a later one replaces an earlier one about the same */
export function vexFacts(all: readonly Assessment[]): JsonObject {
  const newest = new Map(
    all.map((each) => [JSON.stringify([each.names[0], each.product, each.package]), each]),
  )
  // If not all fit, those that withdraw an exception matter most.
  const sorted = [...newest.values()]
    .filter(({ names }) => names.length > 0)
    .sort((one, other) => Number(isClosed(one.status)) - Number(isClosed(other.status)))
    .map(({ names, status, justification = '', product, package: place }) =>
      known({
        names: [...names],
        status,
        justification: /^\w+$/.test(justification) ? justification : undefined,
        product: product && plainId(product),
        package: place && plainId(place),
      }),
    )
  const assessments = firstThatFit(sorted, BYTES_MAX)
  return known({ assessments, omitted: sorted.length - assessments.length || undefined })
}

/** Without the qualifiers of a package URL, except a tag that stands for its version. */
function plainId(id: string): string {
  const plain = id.replace(/[?#].*$/s, '').replace(/%3a/gi, ':')
  const tag = /[?&]tag=([\w.-]+)/.exec(id)?.[1]
  return tag === undefined || plain.includes('@') ? plain : `${plain}@${tag}`
}
