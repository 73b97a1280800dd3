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

/** A node names a person who has signed in `LABEL (PROVIDER ID)`. */
const SIGNED_IN = /^([^()]+) \((\S+ .+)\)$/

/** The same for one credential, also after its holder has changed the label. */
export function accountOf(reporter: string): string {
  return normalName(SIGNED_IN.exec(reporter)?.[2] ?? reporter)
}

/** Whether somebody may be one of these people. Forges and credentials name them differently, so `anna` is `anna@acme.example`. */
export function isAmong(person: string, people: readonly string[]): boolean {
  const spellings = (name: string) => [
    accountOf(name),
    normalName(SIGNED_IN.exec(name)?.[1] ?? name).replace(/(?<=^\S+)@[^@]+$/, ''),
  ]
  const own = spellings(person)
  return people.flatMap(spellings).some((name) => own.includes(name))
}
