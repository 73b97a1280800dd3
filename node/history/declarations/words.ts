/** The words for outcomes in events that users write themselves. Any other word is an unknown outcome. */
import type { OutcomeWords } from '../../capture/declaration.ts'

/** These say that something has not ended yet. */
export const IN_PROGRESS = [
  ...['created', 'requested', 'queued', 'pending', 'waiting', 'scheduled', 'running', 'in_progress'],
  ...['started', 'begun', 'commented'],
]

export const PLAIN_WORDS = {
  success: ['success', 'successful', 'succeeded', 'passed', 'pass', 'ok', 'approved', 'granted', 'deployed'],
  failure: [
    ...['failure', 'failed', 'fail', 'error', 'errored', 'timeout', 'timed_out', 'rejected', 'refused'],
    ...['denied', 'declined', 'revoked', 'withdrawn', 'dismissed', 'expired', 'unapproved'],
    ...['changes_requested', 'changes_request_created', 'needs_work'],
  ],
  cancelled: ['cancel', 'canceled', 'cancelled', 'aborted', 'stopped'],
  skipped: ['skipped', 'neutral', ...IN_PROGRESS],
} satisfies OutcomeWords

/** The same for `Approval Status`, `approval_status` and `approvalStatus`. */
export const plainName = (name: string): string => name.toLowerCase().replace(/[\s_-]/g, '')
