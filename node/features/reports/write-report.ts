/** Writes the files of a report to disk. */
import { mkdir, readFile, rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { type NodeCall, withPolicyHistory } from '../../../src/light/policy-history.ts'
import { fillProofPage } from '../../client/proof-page.ts'
import { opensslSuite } from '../../crypto/openssl.ts'
import { draftOf, writeDurably } from '../../platform/durable-file.ts'
import { reasonOf } from '../../platform/files.ts'
import { OperationError } from '../../platform/operation-error.ts'
import type { Made } from './make-report.ts'
import { allFiles, POPULATIONS } from './page/population-files.ts'
import { printPdf } from './pdf.ts'
import { REPORT_FILES as FILES, renderReport } from './render-report.ts'

/** `scripts/build-web.ts` writes it. This file runs as TypeScript, or compiled from dist/node/features/reports/. */
const STYLES = new URL(
  import.meta.url.endsWith('.ts') ? '../../../dist/dashboard/report.css' : '../../../dashboard/report.css',
  import.meta.url,
)

/**
 * Writes the files into a new directory, which appears when all are complete. Returns the names of all but the populations.
 * @param policy by which the evidence is verified
 * @param browser prints the page
 * @param call asks a node for the history of the policy
 */
export async function writeReport(
  dir: string,
  made: Made,
  policy: string,
  browser?: string,
  call?: NodeCall,
): Promise<string[]> {
  const { page, paper, evidence } = await renderReport(made, {
    policy,
    suite: opensslSuite,
    styles: await readFile(STYLES, 'utf8'),
    fill: async (data) => fillProofPage(await withPolicyHistory(data, call)),
  })
  const draft = draftOf(dir)
  await mkdir(join(draft, POPULATIONS), { recursive: true })
  try {
    if (evidence) await writeDurably(join(draft, FILES.evidence), evidence)
    await writeDurably(join(draft, FILES.page), page)
    for (const { path, bytes } of allFiles(made.report.populations))
      await writeDurably(join(draft, path), bytes)
    if (browser !== undefined) {
      const path = join(draft, '.paper.html')
      await writeDurably(path, paper)
      await printPdf(browser, path, join(draft, FILES.pdf))
      await rm(path)
    }
    await rename(draft, dir)
  } catch (cause) {
    await rm(draft, { recursive: true, force: true })
    if (!(cause instanceof Error && 'syscall' in cause)) throw cause
    throw new OperationError(
      'file',
      `${dir} could not be written: ${reasonOf(cause)}.`,
      { path: dir },
      { cause },
    )
  }
  return [FILES.page, ...(browser === undefined ? [] : [FILES.pdf]), ...(evidence ? [FILES.evidence] : [])]
}
