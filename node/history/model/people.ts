/** Who is a person, and when two names are the same person. */
import { matches } from '../../../src/ledger/pattern.ts'
import type { RecordedEvent } from '../recorded-event.ts'

/** Equal for the spellings of one name. Of `Name <address>`, the address counts. */
export function normalName(name: string): string {
  const plain = name
    .normalize('NFKC')
    .replace(/\p{Cf}/gu, '')
    .replace(/\s+/g, ' ')
    .trim()
    .toLowerCase()
  return /<([^<>@]+@[^<>@]+)>$/.exec(plain)?.[1] ?? plain
}

/**
 * Why this person's answer counts neither for nor against a release; undefined if it counts.
 * @param approvers if the rules name them, the forge's view does not matter: it may not know private members
 */
export function whyIneligible(
  person: string,
  { facts }: RecordedEvent,
  approvers: readonly string[] | undefined,
): string | undefined {
  const name = normalName(person)
  const isIn = (names: readonly string[] = []) => names.some((each) => normalName(each) === name)
  if (name.endsWith('[bot]') || isIn(facts?.bots)) return `${person} is a bot`
  if (approvers)
    return approvers.some((pattern) => matches(normalName(pattern), name))
      ? undefined
      : `${person} is not among the approvers`
  return isIn(facts?.nonMembers) ? `${person} is no known member of the repository` : undefined
}
