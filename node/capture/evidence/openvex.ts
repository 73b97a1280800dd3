/** OpenVEX: somebody says whether a vulnerability affects a product. The names of people stay out. */
import type { Json, JsonObject } from '../../../src/json.ts'
import { at, known, objectsAt, tally, textAt, textsAt } from '../members.ts'
import { utcTime } from './origin.ts'
import { type Assessment, vexFacts } from './vex.ts'

/** Of the products and of the packages of one statement, whose pairs are listed. */
const IDS_MAX = 100

export function isOpenvex(document: JsonObject): boolean {
  return (
    String(document['@context']).startsWith('https://openvex.dev/ns') && Array.isArray(document.statements)
  )
}

export function openvexSummary(document: JsonObject): JsonObject {
  const statements = objectsAt(document, 'statements')
  const timeOf = (statement: JsonObject) =>
    Date.parse(utcTime(textAt(statement, 'timestamp') ?? textAt(document, 'timestamp')) ?? '') || 0
  return known({
    id: textAt(document, '@id'),
    version: textAt(document, 'version'),
    statements: statements.length,
    statuses: tally(statements.map((each) => textAt(each, 'status') ?? 'unknown')),
    // Version 0.0.1 had a text.
    vulnerabilities: tally(
      statements.map((each) => textAt(each, 'vulnerability.name', 'vulnerability') ?? 'unnamed'),
    ),
    ...vexFacts(statements.toSorted((one, other) => timeOf(one) - timeOf(other)).flatMap(assessmentsIn)),
  })
}

function assessmentsIn(statement: JsonObject): Assessment[] {
  const name = textAt(statement, 'vulnerability.name', 'vulnerability')
  const said = {
    names: name === undefined ? [] : [name, ...textsAt(statement, 'vulnerability.aliases')],
    status: textAt(statement, 'status'),
    justification: textAt(statement, 'justification'),
  }
  return listed(statement.products).flatMap((product) =>
    listed(at(product, 'subcomponents') ?? statement.subcomponents).map((part) => ({
      ...said,
      product: digestOf(product) ?? idOf(product),
      package: idOf(part),
    })),
  )
}

/** An empty list limits nothing. */
function listed(value: Json | undefined): (Json | undefined)[] {
  if (!Array.isArray(value)) return [value]
  return value.length === 0 ? [undefined] : value.slice(0, IDS_MAX)
}

function digestOf(product: Json | undefined): string | undefined {
  const hash = textAt(product, 'hashes.sha-256')
  return hash && `sha256:${hash.toLowerCase()}`
}

/** A component without a readable id still limits its statement. */
function idOf(component: Json | undefined): string | undefined {
  if (component === undefined) return undefined
  return textAt({ component }, 'component.identifiers.purl', 'component.@id', 'component') ?? 'unnamed'
}
