/** The pushes and merges that the ledger has for one branch of one repository. */
import { isHeard } from '../../../history/model/chain.ts'
import { isKind } from '../../../history/model/records.ts'
import type { RecordedEvent } from '../../../history/recorded-event.ts'
import { OperationError } from '../../../platform/operation-error.ts'

const LISTED_MAX = 10

/** A move of the branch to the commit `after`. */
export interface Update {
  readonly index: number
  readonly kind: 'push' | 'merge'
  readonly after: string
  /** Of a push, unless it has created the branch. */
  readonly before?: string | undefined
  /** What a push has added, as far as the forge lists it. */
  readonly commits?: readonly string[] | undefined
}

export interface WantedRepository {
  /** Its name or its source in the forge's events. A renamed repository has several. */
  readonly names: readonly string[]
  /** That of the clone's remote. It tells repositories of the same name apart. */
  readonly host?: string | undefined
  /** By default the webhooks of nodes: any submitter can write an event that looks like a push. */
  readonly reporters?: readonly string[] | undefined
}

/** The pushes and merges of all its branches, at least one. Throws OperationError `not-judged`. */
export function eventsOfRepository(
  events: readonly RecordedEvent[],
  wanted: WantedRepository,
): RecordedEvent[] {
  const found = new Set(wanted.names.flatMap((name) => eventsOfName(events, name, wanted)))
  return events.filter((each) => found.has(each))
}

function eventsOfName(
  events: readonly RecordedEvent[],
  name: string,
  { host, reporters }: WantedRepository,
): RecordedEvent[] {
  const all = events.filter(
    (each) => each.facts?.repository !== undefined && (isKind(each, 'push') || isKind(each, 'merged change')),
  )
  const named = all.filter(({ source, facts }) =>
    [source, facts!.repository!].some((each) => each.toLowerCase() === name.toLowerCase()),
  )
  if (named.length === 0) {
    const next =
      all.length === 0
        ? "Set up the forge's webhook first."
        : `Set up its webhook, or give --repository one of: ${listed(all.map(({ facts }) => facts!.repository!))}.`
    throw new OperationError('not-judged', `The ledger has no push or merge of ${name}. ${next}`)
  }
  const heard = named.filter((each) => (reporters ? isHeard(each.reporter, reporters) : each.isByPlatform))
  if (heard.length === 0) {
    const others = listed(named.map(({ reporter }) => reporter))
    const message = `The pushes and merges of ${name} are only from ${others}. Name those that speak for the forge with --reporter.`
    throw new OperationError('not-judged', message)
  }
  const ofHost = heard.filter(({ source }) => URL.canParse(source) && new URL(source).hostname === host)
  const found = ofHost.length > 0 ? ofHost : heard
  for (const names of [found.map(({ source }) => source), found.map(({ facts }) => facts!.repository!)]) {
    if (new Set(names.map((each) => each.toLowerCase())).size === 1) continue
    const message = `Several repositories match ${name}. Give --repository one of: ${listed(names)}.`
    throw new OperationError('not-judged', message)
  }
  return found
}

export function updatesOf(
  events: readonly RecordedEvent[],
  isWanted: (branch: string | undefined) => boolean,
): Update[] {
  return events.flatMap(({ index, commit, mergeCommits = [], facts: { push, request } = {} }): Update[] => {
    if (push && isWanted(push.branch) && commit !== undefined)
      return [{ index, kind: 'push', after: commit, before: push.before, commits: push.commits }]
    return isWanted(request?.base) ? mergeCommits.map((after) => ({ index, kind: 'merge', after })) : []
  })
}

function listed(names: readonly string[]): string {
  const all = [...new Set(names)]
  const more = all.length - LISTED_MAX
  return all.slice(0, LISTED_MAX).join(', ') + (more > 0 ? ` and ${more} more` : '')
}
