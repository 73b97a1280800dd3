/** The events by which a release passes without meeting the rules, and what they say. node/history/model judges them. */

export const GRANTED = 'exception.granted'
export const WITHDRAWN = 'exception.withdrawn'
export const EMERGENCY = 'gate.emergency'
export const EMERGENCY_APPROVED = 'emergency.approved'
export const VEX = 'vex.report'
export const EXCEPTION_TYPES: readonly string[] = [GRANTED, WITHDRAWN, EMERGENCY, EMERGENCY_APPROVED, VEX]

export const REASON_CHARS_MAX = 500

/** What an exception is for: one requirement or one finding. A withdrawal that names neither is for all of its subject. */
export interface ExceptionScope {
  /** A release such as `app@1.2`, the digest of an artifact, or a service such as `app@*`. */
  readonly subject: string
  readonly evidence?: string
  /** Tells requirements with the same evidence apart. */
  readonly phase?: string
  /** Such as `CVE-2026-1234`, or `CVE-2026-1234 in openssl` for one package. */
  readonly finding?: string
  readonly isVex?: true
}

/** The artifact that a subject such as `registry.example/app@sha256:…` names. */
export const digestIn = (subject: string): string | undefined =>
  /(?:^|@)(sha256:[0-9a-f]{64})$/.exec(subject)?.[1]

export interface Grant extends ExceptionScope {
  readonly reason: string
  /** From its recording, so that no sender's clock matters. A VEX statement has none: it lasts as long as the rules allow. */
  readonly durationMs?: number
}

/** One person's recorded grant. Whether it counts depends on the rules of a gate. */
export interface GateException extends ExceptionScope {
  readonly entry: number
  readonly grantedBy: string
  readonly reason: string
  /** The first time of the ledger at which it no longer holds, in ms since 1970. */
  readonly endMs: number
}

/** What the rules ask of an emergency release. The gate records it, because other readers have no rules. */
export interface EmergencyTerms {
  /** Patterns of the credentials that may approve. */
  readonly approvedBy: readonly string[]
  readonly withinHours: number
  /** For how long an approved one passes. */
  readonly maxDays: number
}

export interface DeclaredEmergency extends EmergencyTerms {
  readonly reason: string
  /** The authors of the change, who may not approve. */
  readonly authors: readonly string[]
}

export interface EmergencyRelease {
  readonly entry: number
  readonly subject: string
  readonly releasedBy: string
  readonly reason: string
  readonly approvedBy: readonly string[]
  /** Whoever has released or written it. */
  readonly notBy: readonly string[]
  /** The approval must be recorded before this time. */
  readonly dueMs: number
  readonly endMs: number
  /** The entry of the approval that a gate has seen, so that the readers of its decision need no earlier entries. */
  readonly approval?: number
}

/** What stands in for the evidence of a requirement. */
export interface Reliance {
  readonly exceptions?: readonly GateException[]
  readonly emergencies?: readonly EmergencyRelease[]
}
