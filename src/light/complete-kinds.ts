/** Kinds of events, which a proof of completeness asks for with one question for each of their types. */
import { matches } from '../ledger/pattern.ts'
import { type Question, sameQuestions } from './complete-question.ts'

/**
 * These are part of the format: stored proofs answer exactly these patterns. So a new connector must give its
 * deployments a type that one of them matches.
 */
export const KIND_TYPES = {
  deployment: [
    ...['deploy', 'deployed', 'deployment'].flatMap((word) => [
      word,
      `${word}.*`,
      `*.${word}`,
      `*.${word}.*`,
    ]),
    'com.azure.devops.*.deployment-completed-event',
    'com.github.deployment_status.created',
    'dev.cdevents.service.upgraded*',
  ],
  exception: [
    'exception.granted',
    'exception.withdrawn',
    'gate.emergency',
    'emergency.approved',
    'vex.report',
  ],
} as const

export type ProvableKind = keyof typeof KIND_TYPES
export const PROVABLE_KINDS = Object.keys(KIND_TYPES) as readonly ProvableKind[]

export function isProvableKind(kind: unknown): kind is ProvableKind {
  return PROVABLE_KINDS.includes(kind as ProvableKind)
}

export function questionsOfKind(kind: ProvableKind, conditions: Question): Question[] {
  return KIND_TYPES[kind].map((type) => ({ ...conditions, type }))
}

/** A proof does not name a kind, so its sender cannot claim one for some of its types. */
export function kindAsked(
  questions: readonly Question[],
): { readonly kind: ProvableKind; readonly conditions: Question } | undefined {
  const { type: _, ...conditions } = questions[0] ?? {}
  const kind = PROVABLE_KINDS.find((each) => sameQuestions(questionsOfKind(each, conditions), questions))
  return kind && { kind, conditions }
}

/** For a type or a pattern. It ignores case, as the readers of plain events do. Only deployments have several spellings. */
export function kindOfType(type = ''): ProvableKind | undefined {
  const plain = type.replaceAll('*', '').replace(/[A-Z]/g, (letter) => letter.toLowerCase())
  return KIND_TYPES.deployment.some((pattern) => matches(pattern, plain)) ? 'deployment' : undefined
}
