/**
 * Changes of the membership: verifying the present members, planning an operation, and submitting it. Commands that only
 * decode a node's answer import present.ts, which loads much less.
 */
export {
  type Asked,
  laterMembers,
  MAY_BE_OLD,
  MEMBERS_MS,
  type MembersToSign,
  membersToList,
  membersToSign,
  type NewestChange,
  newestChangeBy,
  withheldChange,
} from './members-to-sign.ts'
export {
  changesOf,
  checkLedger,
  encodeOperation,
  hasSigned,
  isSameOperation,
  mergeCopies,
  type Operation,
  operationFromJson,
  STEPS_MAX,
  type Step,
  signStep,
  signSteps,
  unsignedStep,
} from './operation.ts'
export {
  isInForce,
  memberNamed,
  nameIn,
  type Plan,
  type Planned,
  planChange,
  planPut,
  promotedBy,
  quorumWarnings,
  warningsOf,
  withKind,
} from './plan.ts'
export { planRequests, type Request, remainingPlans, removals } from './plan-operation.ts'
export {
  refuseAskingRemoved,
  refuseStandstill,
  type SignedPlan,
  type SubmitOptions,
  submitPlans,
  submitSigned,
} from './submit.ts'
