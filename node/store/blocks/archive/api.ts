/** The archive and its segments: what the rest of the node may import. */
export { archiveProblem, isArchiveError } from '../../base/archive-error.ts'
export type { Archive } from './archive.ts'
export { openBucket, refuseCredentials } from './open-bucket.ts'
export { leafHashesAt, SEGMENT_BYTES, type SegmentBlock } from './segment.ts'
export { chainOf, listSegments, type SegmentName, segmentPath } from './segment-name.ts'
export { SegmentError, SegmentReader } from './segment-reader.ts'
