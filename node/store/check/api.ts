/** fsck and its repair: what the rest of the node may import. */
export { checkDirectory, type DirectoryReport } from './check-directory.ts'
export { type FindingKind, type Findings, MEANINGS } from './finding.ts'
