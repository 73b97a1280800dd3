/** CDEvents that a sender has written itself (https://cdevents.dev). Connectors declare the ones that they create. */
import {
  cdeventKind,
  type Declaration,
  type DeclaredEvent,
  type Evidence,
  type EvidenceKind,
  endingOf,
  happened,
} from '../../capture/declaration.ts'
import { textAt } from '../../capture/members.ts'
import { PLAIN_WORDS } from './words.ts'

const FACTS: ReadonlyMap<string, EvidenceKind> = new Map([
  ['change.created', 'edit'],
  ['change.updated', 'edit'],
  ['change.merged', 'merged change'],
  ['artifact.published', 'published artifact'],
  ['incident.detected', 'incident'],
  ['incident.reported', 'incident'],
  ['incident.resolved', 'resolution'],
])

/** The specification has no field for the author of a change. `qat log --data` puts its fields into the subject's content. */
const AUTHORS = ['author', 'subject.content.author', 'subject.content.by', 'subject.content.actor']

export const cdevents: Declaration = (event) => {
  const kind = cdeventKind(event.type)
  if (kind === undefined) return undefined
  const authors = kind === 'change.created' ? AUTHORS.flatMap((path) => textAt(event.data, path) ?? []) : []
  return {
    evidence: evidenceOf(kind, event),
    isOfRequest: kind.startsWith('change.'),
    ...(authors.length > 0 && { facts: { request: { authors } } }),
  }
}

function evidenceOf(kind: string, { data }: DeclaredEvent): Evidence[] {
  const stated = textAt(data, 'subject.content.outcome', 'outcome', 'status', 'state')
  switch (kind) {
    // The specification has no verdict for a review, so `customData` has to state one.
    case 'change.reviewed':
      return [{ kind: 'approval', ...endingOf(stated, PLAIN_WORDS) }]
    case 'pipelinerun.finished':
    case 'testsuiterun.finished': {
      const series = textAt(data, 'subject.content.pipelineName', 'subject.content.testSuite.name')
      return [{ kind: 'successful test', ...endingOf(stated, PLAIN_WORDS), series }]
    }
    case 'service.deployed':
    case 'service.upgraded':
      return [{ kind: 'deployment', ...endingOf(stated ?? 'success', PLAIN_WORDS) }]
    default: {
      const fact = FACTS.get(kind)
      return fact ? happened(fact) : []
    }
  }
}
