/** Bitbucket Cloud names the commits of a pull request by their first 12 digits, and everything else by all of them. */
import { COMMIT, isCommitLink } from './links.ts'

export const SHORT_DIGITS = 12
const SHORT_LINK = COMMIT.length + SHORT_DIGITS

export const isAbbreviated = (link: string): boolean => link.length === SHORT_LINK && isCommitLink(link)

/** The full commits that the ledger knows. An abbreviation stands for one only if no other begins the same way. */
export class Commits {
  /** Null if several commits begin this way. */
  readonly #byShort = new Map<string, string | null>()

  add(links: readonly string[]): void {
    for (const link of links) {
      if (!isCommitLink(link) || link.length <= SHORT_LINK) continue
      const short = link.slice(0, SHORT_LINK)
      const known = this.#byShort.get(short)
      if (known !== link) this.#byShort.set(short, known === undefined ? link : null)
    }
  }

  /** All links that mean the same commit as this one. Any other link has only itself. */
  spellingsOf(link: string): string[] {
    if (!isCommitLink(link)) return [link]
    const short = link.slice(0, SHORT_LINK)
    const full = this.#byShort.get(short)
    if (link === short) return full ? [short, full] : [short]
    return full === undefined || full === link ? [short, link] : [link]
  }
}
