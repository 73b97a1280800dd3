/** Bills of materials of CycloneDX, in JSON and XML, and the vulnerabilities that some of them list. */
import type { Json, JsonObject } from '../../../src/json.ts'
import { at, known, objectsAt, tally, textAt } from '../members.ts'
import type { Hints } from './kinds.ts'
import { originFacts } from './origin.ts'
import { packageOf } from './packages.ts'
import {
  type Finding,
  scanFacts,
  severityOfScore,
  severityOfWord,
  type Tool,
  withoutVersion,
  worstOf,
} from './scan.ts'
import { type Assessment, isClosed, vexFacts } from './vex.ts'
import type { Element, XmlReader } from './xml.ts'

interface Rating {
  readonly severity: string | undefined
  readonly score: string | undefined
}

interface Target {
  /** The `bom-ref` of a component. */
  readonly ref: string
  /** If there are any, the analysis is about these alone. A range has no `version`. */
  readonly versions: readonly { readonly version: string | undefined; readonly status: string | undefined }[]
}

interface Vulnerability {
  readonly id: string | undefined
  readonly ratings: readonly Rating[]
  readonly affects: readonly Target[]
  readonly state: string | undefined
}

interface Component {
  readonly ref: string | undefined
  readonly name: string | undefined
}

/**
 * They always look for vulnerabilities. Trivy does so only on request, and writes an empty list either way. So its bill without
 * vulnerabilities is a scan only if the user says so.
 */
const SCANNERS = /^(?:grype|osv-scanner)$/i

export function isCyclonedx(bom: JsonObject): boolean {
  return bom.bomFormat === 'CycloneDX'
}

export function cyclonedxSummary(bom: JsonObject, { isScan }: Hints): JsonObject {
  const components = componentsIn(bom)
  const vulnerabilities = objectsAt(bom, 'vulnerabilities').map((each) => ({
    id: textAt(each, 'id'),
    ratings: objectsAt(each, 'ratings').map((rating) => ({
      severity: textAt(rating, 'severity'),
      score: textAt(rating, 'score'),
    })),
    affects: objectsAt(each, 'affects').flatMap((target) => {
      const ref = textAt(target, 'ref')
      return ref === undefined ? [] : { ref, versions: objectsAt(target, 'versions').map(versionOf) }
    }),
    state: textAt(each, 'analysis.state'),
  }))
  const tools = [...objectsAt(bom, 'metadata.tools.components'), ...objectsAt(bom, 'metadata.tools')]
  const property = (name: string) =>
    objectsAt(bom, 'metadata.component.properties')
      .filter((each) => each.name === `aquasecurity:trivy:${name}`)
      .map((each) => textAt(each, 'value'))
  const facts = known({
    specVersion: textAt(bom, 'specVersion'),
    serialNumber: textAt(bom, 'serialNumber'),
    about: aboutOf(at(bom, 'metadata.component')),
    components: components.length,
    componentTypes: tally(components.map((each) => textAt(each, 'type') ?? 'unknown')),
    ...originFacts({
      images: [...property('RepoDigest'), textAt(bom, 'metadata.component.name')],
      imageId: property('ImageID')[0],
      times: [textAt(bom, 'metadata.timestamp')],
    }),
  })
  return withFindings(
    facts,
    tools.map((tool) => ({ name: textAt(tool, 'name'), version: textAt(tool, 'version') })),
    components.map((each) => ({ ref: textAt(each, 'bom-ref'), name: textAt(each, 'purl', 'name') })),
    vulnerabilities,
    textAt(bom, 'metadata.component.bom-ref'),
    isScan,
  )
}

const versionOf = (item: JsonObject) => ({ version: textAt(item, 'version'), status: textAt(item, 'status') })

/** What the bill is about. */
function aboutOf(component: Json | undefined): JsonObject {
  const [name, version, purl] = ['name', 'version', 'purl'].map((field) => textAt(component, field))
  return known({ name, version, purl })
}

/** Components may have parts, which are components, too. */
function componentsIn(holder: JsonObject): readonly JsonObject[] {
  return objectsAt(holder, 'components').flatMap((each) => [each, ...componentsIn(each)])
}

export function cyclonedxXml({ attributes: root }: Element, { isScan }: Hints): XmlReader {
  const types: string[] = []
  const tools: Tool[] = []
  const components: Component[] = []
  const vulnerabilities: Vulnerability[] = []
  let ratings: Rating[] = []
  let affects: Target[] = []
  let versions: Target['versions'][number][] = []
  let state: string | undefined
  let about: JsonObject = {}
  let ownRef: string | undefined
  let time: string | undefined
  // The tools that wrote the file are components, too, but of its metadata.
  let isListed = false
  return {
    open({ name, attributes, parent }) {
      if (name === 'component' && parent?.name === 'metadata') ownRef = attributes['bom-ref']
      if (parent?.name === 'bom') isListed = name === 'components'
      if (isListed && name === 'component' && parent?.name === 'components')
        types.push(attributes.type ?? 'unknown')
    },
    close({ name, attributes, parent, texts }, text) {
      // Version 1.5 made components of the tools.
      const isTool =
        (name === 'tool' && parent?.parent?.name === 'metadata') ||
        (name === 'component' && parent?.parent?.name === 'tools')
      if (isTool) tools.push({ name: texts.get('name'), version: texts.get('version') })
      else if (isListed && name === 'component')
        components.push({ ref: attributes['bom-ref'], name: texts.get('purl') ?? texts.get('name') })
      else if (name === 'component' && parent?.name === 'metadata') about = aboutOf(Object.fromEntries(texts))
      else if (name === 'timestamp' && parent?.name === 'metadata') time = text
      else if (name === 'rating') ratings.push({ severity: texts.get('severity'), score: texts.get('score') })
      else if (name === 'ref' && parent?.name === 'target' && text !== undefined)
        affects.push({ ref: text, versions })
      else if (name === 'version' && parent?.name === 'versions')
        versions.push(versionOf(Object.fromEntries(texts)))
      else if (name === 'target') versions = []
      else if (name === 'analysis') state = texts.get('state')
      else if (name === 'vulnerability') {
        // Before version 1.4, an extension named one component in an attribute.
        if (attributes.ref !== undefined) affects.push({ ref: attributes.ref, versions: [] })
        vulnerabilities.push({ id: texts.get('id'), ratings, affects, state })
        ratings = []
        affects = []
        state = undefined
      }
    },
    summary() {
      const specVersion = /cyclonedx\.org\/schema\/bom\/([\d.]+)/.exec(Object.values(root).join(' '))?.[1]
      if (specVersion === undefined) return undefined
      const { serialNumber } = root
      const facts = {
        specVersion,
        serialNumber,
        about,
        components: types.length,
        componentTypes: tally(types),
        ...originFacts({ images: [textAt(about, 'name')], times: [time] }),
      }
      return {
        kind: 'cyclonedx',
        facts: withFindings(known(facts), tools, components, vulnerabilities, ownRef, isScan),
      }
    },
  }
}

/** A reference is to the product itself, or to one of its packages, also as a link into another bill. */
function assessmentsOf(
  { id, affects, state }: Vulnerability,
  about: Json | undefined,
  ownRef: string | undefined,
): Assessment[] {
  const [name, version] = [textAt(about, 'name'), textAt(about, 'version')]
  const product = textAt(about, 'purl') ?? (name && version ? `${name}@${version}` : name)
  return affects.flatMap(({ ref, versions }) => {
    const place = ref === ownRef ? undefined : ref.replace(/^urn:cdx:[^#]*#(?=.)/, '')
    const said = { names: id === undefined ? [] : [id], status: state, product, package: place }
    if (versions.length === 0) return said
    return versions.flatMap(({ version, status }) => {
      // The specification's default is "affected".
      if (version === undefined || status !== 'unaffected') return []
      const exact = `${withoutVersion(place ?? product ?? ref)}@${version}`
      return place === undefined ? { ...said, product: exact } : { ...said, package: exact }
    })
  })
}

function withFindings(
  facts: JsonObject,
  tools: readonly Tool[],
  components: readonly Component[],
  vulnerabilities: readonly Vulnerability[],
  ownRef: string | undefined,
  isScan = false,
): JsonObject {
  const hasScanned = isScan || tools.some(({ name }) => SCANNERS.test(name ?? ''))
  if (vulnerabilities.length === 0 && !hasScanned) return facts
  // A VEX document only says what is not exploitable. Nobody has looked for other vulnerabilities.
  if (!hasScanned && components.length === 0 && vulnerabilities.every(({ state }) => isClosed(state)))
    return {
      ...facts,
      statements: vulnerabilities.length,
      ...vexFacts(vulnerabilities.flatMap((each) => assessmentsOf(each, facts.about, ownRef))),
    }
  const names = new Map(components.map(({ ref, name }) => [ref, name]))
  const findings = vulnerabilities.flatMap(({ id, ratings, affects, state }) => {
    const severities = ratings.map((rating) => {
      return severityOfWord(rating.severity) ?? severityOfScore(Number(rating.score ?? Number.NaN))
    })
    const severity = worstOf(severities)
    const finding = (component: string | undefined): Finding => ({
      rule: id ?? 'unnamed',
      level: ratings[severities.indexOf(severity)]?.severity ?? severity ?? 'unknown',
      severity,
      identity: component === undefined ? null : withoutVersion(component),
      place: component && withoutVersion(component),
      version: component && packageOf(component).version,
      isSuppressed: isClosed(state),
    })
    // A reference may be a random number, which the next scan does not repeat.
    return affects.length === 0
      ? finding(undefined)
      : affects.map(({ ref }) => finding(names.get(ref) ?? ref))
  })
  return { ...facts, ...scanFacts(tools, findings) }
}
