/** The data in a page of `qat prove --out FILE.html`. Runs in Node and in browsers. */
import type { JsonObject } from '../json.ts'

/** What a page holds. An empty page holds null, and asks for a proof. */
export interface ProofPageData {
  /** A proof set (proof-set.ts). */
  readonly proofs: JsonObject
  /** The policy by which the sender made the proofs. It vouches for nothing. */
  readonly policy?: string
  /** Base64 of policy updates, for readers whose policy is older. */
  readonly updates?: string
  /** Base64 of the further files of a long chain of updates. */
  readonly moreUpdates?: readonly string[]
  /** The text of the file with the anchors. The page carries it for `qat verify`, and does not verify it. */
  readonly anchors?: string
  /** The content of `complete.json`, in a proof of completeness. */
  readonly complete?: JsonObject
  /** These two let the page show the ledger's fingerprint after a change of validators (policy-history.ts). */
  readonly firstPolicy?: string
  readonly firstUpdates?: string
}

/** The element with the data, as page.html has it. */
const [OPENING, CLOSING] = ['<script type="application/json" id="proofs">', '</script>']
const EMPTY = `${OPENING}null${CLOSING}`

/** Writes the data into the text of an empty page. */
export function withProofs(page: string, data: ProofPageData): string {
  const json = JSON.stringify(data).replaceAll('<', '\\u003c')
  return page.replace(EMPTY, () => `${OPENING}${json}${CLOSING}`)
}

/** The JSON text of the data in a page; undefined if there is none. */
export function readProofPage(page: string): string | undefined {
  const start = page.indexOf(OPENING)
  const end = page.indexOf(CLOSING, start)
  return start < 0 || end < 0 ? undefined : page.slice(start + OPENING.length, end)
}
