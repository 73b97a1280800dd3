/** All acts, in their order. Long ones alternate with short ones. */
import type { Act } from './act.ts'
import { farTwoVotes, strandingCandidacy, strandingLeader } from './departures.ts'
import { falseEvidence, falseRefusals, junkLate } from './entries.ts'
import { flood, garbage, oversized, replays } from './frames.ts'
import {
  falseGroups,
  misnamedGroupLeader,
  mixedGroupLeader,
  partialGroupLeader,
  shiftedGroupLeader,
} from './groups.ts'
import { rejects, unreadAnswers } from './loads.ts'
import { absurdTimes, falseCommit, rivalAppend, silentSockets } from './old-attacks.ts'
import { madeUpKeys } from './qkd.ts'
import {
  deafLeader,
  dribblingLeader,
  driftingLeader,
  equivocatingLeader,
  freezingLeader,
  offBaseLeader,
  refusingLeader,
  silentLeader,
  slowLeader,
  unsignedLeader,
} from './reigns.ts'
import {
  bursts,
  complaints,
  falseBases,
  falseHandover,
  falseLeads,
  falseLocks,
  falseReplies,
  twoAcknowledgements,
  twoVotes,
} from './statements.ts'
import {
  falseAnswers,
  falseMemory,
  falseStatus,
  foreignTopics,
  gossipFlood,
  twoSeals,
  twoTrees,
} from './trees.ts'

export const ACTS: readonly Act[] = [
  falseCommit,
  rivalAppend,
  twoVotes,
  silentLeader,
  twoAcknowledgements,
  falseBases,
  falseLocks,
  equivocatingLeader,
  absurdTimes,
  bursts,
  complaints,
  refusingLeader,
  garbage,
  oversized,
  falseLeads,
  unsignedLeader,
  falseHandover,
  partialGroupLeader,
  falseReplies,
  twoSeals,
  offBaseLeader,
  flood,
  replays,
  freezingLeader,
  falseRefusals,
  slowLeader,
  junkLate,
  mixedGroupLeader,
  falseStatus,
  falseGroups,
  twoTrees,
  deafLeader,
  falseAnswers,
  silentSockets,
  gossipFlood,
  shiftedGroupLeader,
  foreignTopics,
  rejects,
  driftingLeader,
  falseEvidence,
  misnamedGroupLeader,
  madeUpKeys,
  unreadAnswers,
  falseMemory,
  strandingLeader,
  farTwoVotes,
  dribblingLeader,
  strandingCandidacy,
]
