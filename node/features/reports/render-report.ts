/** Makes the files of a report in memory. Runs in Node and in browsers, so both give the same bytes. */
import { equalBytes, toHex, utf8 } from '../../../src/bytes.ts'
import { sha256 } from '../../../src/crypto/hash.ts'
import type { SignatureSuite } from '../../../src/crypto/suite.ts'
import { pageDataOf, readProofFiles, unpackProofPage } from '../../../src/light/handed-proof.ts'
import type { ProofPageData } from '../../../src/light/proof-page.ts'
import { checkReceived } from '../../client/verify-proof.ts'
import type { Evidence } from './evidence.ts'
import type { Made } from './make-report.ts'
import { type Report, reportPage } from './page/report-page.ts'

export const REPORT_FILES = { page: 'report.html', evidence: 'evidence.html', pdf: 'report.pdf' } as const

export interface Rendering {
  /** The trust policy with which the evidence is verified. */
  readonly policy: string
  readonly suite: SignatureSuite
  /** The style sheet that is built from node/web/report/report.css. */
  readonly styles: string
  /** Returns the proof page with these proofs in it. */
  readonly fill: (data: ProofPageData) => Promise<string>
}

export interface Rendered {
  readonly page: Uint8Array
  /** The page without links to other files, for a PDF. */
  readonly paper: Uint8Array
  /** Undefined if there is neither an entry nor a gap to prove. */
  readonly evidence?: Uint8Array
}

/** Throws OperationError `verification-failed` if the evidence does not prove the cited entries. */
export async function renderReport({ report, evidence }: Made, how: Rendering): Promise<Rendered> {
  const pages = (whole: Report) => ({
    page: utf8(reportPage(whole, how.styles)),
    paper: utf8(reportPage({ ...whole, isOnPaper: true }, how.styles)),
  })
  if (!evidence) return pages(report)
  const bytes = await evidencePage(evidence, how)
  const file = REPORT_FILES.evidence
  const proven = { file, sha256: toHex(sha256(bytes)), entries: evidence.entries, counted: evidence.cited }
  return { ...pages({ ...report, evidence: proven }), evidence: bytes }
}

/** Reads the page back, and verifies it with the policy in it and with the trusted one. */
async function evidencePage(
  { files, entries }: Evidence,
  { policy, suite, fill }: Rendering,
): Promise<Uint8Array> {
  const bytes = utf8(await fill(pageDataOf(files)))
  const proof = readProofFiles(unpackProofPage(bytes), REPORT_FILES.evidence, (name) => name)
  const [own, trusted] = [proof.policy!, utf8(policy)]
  for (const each of equalBytes(own, trusted) ? [own] : [own, trusted])
    await checkReceived(proof.bundles(each), [...entries.values()], { suite, complete: proof.complete })
  return bytes
}
