/** Who stands behind a need that is met, and what the rules leave open about that. */
import type { Judged } from './judge.ts'
import { signatureOf } from './provenance/signer.ts'

export function vouchersOf({ events }: Judged): string[] {
  return [...new Set(events.map(({ reporter }) => reporter))]
}

/** Whether the need is met by evidence that any token or submitter with the right to log its type could have recorded. */
export function isOpenToAnybody({
  need: { reporters, signer },
  against,
  despite,
  exceptions,
}: Judged): boolean {
  return (
    against === undefined &&
    // An exception for a finding leaves the scan as evidence.
    (despite === undefined || exceptions?.[0]?.finding !== undefined) &&
    signer === undefined &&
    (reporters === undefined || reporters.some((pattern) => /^\*+$/.test(pattern)))
  )
}

/**
 * @param hasArtifact whether the question named one
 * @param prunedToMs where pruning has ended the search for evidence
 */
export function warningsOf(judged: readonly Judged[], hasArtifact: boolean, prunedToMs?: number): string[] {
  const open = judged.filter(isOpenToAnybody)
  const names = [...new Set(open.map(({ need }) => need.evidence))].join(', ')
  const met = judged.filter(({ against, despite }) => (against ?? despite) === undefined)
  const provenance = met.flatMap(({ need, events }) => (signatureOf(need, events) ? events : []))
  const unmarked = met
    .flatMap(({ need, events }) => (need.approvers ? [] : events))
    .find(({ facts }) => facts?.isOpenToNonMembers)
  const [first] = open
  return [
    ...(first
      ? [
          `Any token that may log such events could have vouched for: ${names}. Name who may in the rules, as in "reporters: [${vouchersOf(first).join(', ')}]".`,
        ]
      : []),
    ...(unmarked
      ? [
          `Anybody with an account can review in ${unmarked.facts?.repository}, and its forge does not mark non-members. Name the "approvers" in the rules.`,
        ]
      : []),
    ...(provenance.length > 0 && hasArtifact && provenance.every(({ facts }) => !facts?.builtFrom)
      ? ['The provenance names no commit, so it does not show what the artifact was built from.']
      : []),
    ...(provenance.length > 0 && !hasArtifact
      ? ['The provenance was not compared with any artifact. Give the file or its digest with --artifact.']
      : []),
    ...(prunedToMs === undefined
      ? []
      : [
          `Entries before ${new Date(prunedToMs).toISOString().slice(0, 10)} were pruned, so the chain of the release ends there.`,
        ]),
  ]
}
