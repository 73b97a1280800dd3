/** The ancestry of the commits in a clone. */
import { isAbbreviated, shortOf } from '../../../history/commits.ts'

export interface GitCommit {
  readonly id: string
  readonly parents: readonly string[]
  /** By the committer's clock, in ms since 1970. */
  readonly committedMs: number
}

export class CommitGraph {
  readonly #commits: readonly GitCommit[]
  readonly #positions = new Map<string, number>()
  #byShort: Map<string, GitCommit[]> | undefined

  /** @param commits each before its parents */
  constructor(commits: readonly GitCommit[]) {
    this.#commits = commits
    for (const [position, { id }] of commits.entries()) this.#positions.set(id, position)
  }

  /** Undefined if the clone lacks it, or if an abbreviation is ambiguous. */
  get(id: string | undefined): GitCommit | undefined {
    if (id === undefined) return undefined
    if (!isAbbreviated(id)) return this.#commits[this.#positions.get(id) ?? -1]
    this.#byShort ??= Map.groupBy(this.#commits, (each) => shortOf(each.id))
    const found = this.#byShort.get(id)
    return found?.length === 1 ? found[0] : undefined
  }

  /** An ancestor has a higher position. */
  positionOf({ id }: GitCommit): number {
    return this.#positions.get(id)!
  }

  /** Tests for this commit and its ancestors. It walks only as far back as it is asked, because most pushes are short. */
  historyOf(tip: GitCommit): (commit: GitCommit | undefined) => boolean {
    const reached = new Set([tip.id])
    let next = this.positionOf(tip)
    return (commit) => {
      if (!commit) return false
      for (const end = this.positionOf(commit); next < end; next++) {
        const { id, parents } = this.#commits[next]!
        if (reached.has(id)) for (const parent of parents) reached.add(parent)
      }
      return reached.has(commit.id)
    }
  }

  /** Git's `before..after`. */
  between(before: GitCommit, after: GitCommit): GitCommit[] {
    const isEarlier = this.historyOf(before)
    const found = new Set([after])
    for (const commit of found) {
      if (!isEarlier(commit)) for (const parent of commit.parents) found.add(this.get(parent)!)
    }
    return [...found].filter((commit) => !isEarlier(commit))
  }
}
