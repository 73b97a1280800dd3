/**
 * What an event says about the chain of a release, besides its evidence. Connectors and report readers declare these facts, so
 * that node/history/model reads no payload.
 */
import type { DeclaredEmergency, ExceptionScope, Grant, Reliance } from './exception-facts.ts'

export interface ReleaseFacts {
  /** Such as `acme/app`: the same in the pushes, requests and deployments of one forge. */
  readonly repository?: string | undefined
  readonly request?: RequestFacts | undefined
  readonly push?: PushFacts | undefined
  readonly environment?: Environment | undefined
  /** Further commits that a deployment brings, such as those of an application with several sources. */
  readonly commits?: readonly string[] | undefined
  /** The commits that its artifacts were built from. */
  readonly builtFrom?: readonly string[] | undefined
  /** Of provenance: its signature is recorded with it. */
  readonly isSigned?: true | undefined
  /** Of a gate's decision: the entries of the provenance whose signature it says that it has verified. */
  readonly verified?: readonly number[] | undefined
  /** Of a gate's decision: it holds only as long as these do. */
  readonly reliance?: Reliance | undefined
  readonly grants?: readonly Grant[] | undefined
  readonly withdrawals?: readonly ExceptionScope[] | undefined
  readonly emergency?: DeclaredEmergency | undefined
  /** Its artifact is an image index with these manifests, as `algorithm:hex`. */
  readonly manifests?: readonly string[] | undefined
  /** The digests of what a report says that it has examined, as `algorithm:hex`. They all name the same thing. */
  readonly examined?: readonly string[] | undefined
  /** When the evidence says that it was made, in ms since 1970. For a forge, when the act took place. */
  readonly statedMs?: number | undefined
  readonly run?: RunFacts | undefined
  /** The first failed tests or the worst open findings, for a refusal to name. */
  readonly causes?: readonly Cause[] | undefined
  /** The accounts that it names and that the sender marks as bots. */
  readonly bots?: readonly string[] | undefined
  /** The reviewers whom the forge marks as having no standing in the repository. */
  readonly nonMembers?: readonly string[] | undefined
  /** The repository is public, and its forge lets anybody review without marking non-members. */
  readonly isOpenToNonMembers?: true | undefined
  /** Of a review: a later one of the same person has a higher number. */
  readonly reviewNumber?: number | undefined
}

/** The state of a pull or merge request after the event. Its head is the event's commit. */
export interface RequestFacts {
  /** The branch that it is to be merged into, without `refs/heads/`. */
  readonly base?: string | undefined
  /** The branch that it comes from. Left out if that is in a fork. */
  readonly branch?: string | undefined
  /** This event has changed the base, from this branch. */
  readonly formerBase?: string | undefined
  /** Who opened it, and the people for whom an agent did. */
  readonly authors?: readonly string[] | undefined
}

/** A push to a branch. The new tip is the event's commit. */
export interface PushFacts {
  /** Without `refs/heads/`. */
  readonly branch: string
  /** The earlier tip. Left out for a new branch. */
  readonly before?: string | undefined
  /** The commits that it has added, as far as the sender lists them. */
  readonly commits?: readonly string[] | undefined
  /** The forge itself has made the new tip, by merging this branch into the pushed one, as "Update branch" does. */
  readonly mergedBranch?: string | undefined
}

export interface Environment {
  readonly name: string
  /** Only if the sender states it. */
  readonly class?: 'production' | 'staging' | 'preview' | undefined
}

/** The job that has recorded the event. */
export interface RunFacts {
  /** The same for all events of one attempt of one job, and for no others. */
  readonly id: string
  /** Of a command that `qat run` has ended: its name and its exit code, which is not 0 after a signal. */
  readonly command?: { readonly name: string; readonly exitCode: number } | undefined
}

export interface Cause {
  /** Such as `CVE-2026-1234 in openssl`, or the name of a test. */
  readonly name: string
  /** Of a finding. */
  readonly severity?: string | undefined
  /** Of the package that has the finding. */
  readonly version?: string
  /** How many findings have this name, version and severity, if more than one. */
  readonly count?: number
}
