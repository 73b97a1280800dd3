/** The verification of blocks without a store: what the rest of the node may import. */
export { decodePaced, entriesPaced } from '../base/paced-reads.ts'
export { leafWrites } from '../index/derived.ts'
export type { Certified } from '../records/certificates.ts'
export type { Sifted } from '../records/sift.ts'
export {
  claimedPlace,
  type Inspected,
  type Inspector,
  inspectedGenesis,
  leafHashesIn,
  type PackedRecords,
  type Place,
  packWrites,
  recordsIn,
} from './block-inspector.ts'
export { ChainWalk } from './chain-walk.ts'
export { type InspectorThreads, inspectorThreads } from './inspector-threads.ts'
export { ReadAhead } from './read-ahead.ts'
