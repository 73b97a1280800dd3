/** Reads membership changes from a source that sends them in pages. */
import type { PolicyUpdate } from './updates.ts'

/**
 * The changes after the first `since`, unverified. A page is requested only once those before it were consumed, so the caller
 * can stop a source that sends without end.
 */
export async function* updatesAfter(
  since: number,
  pageAfter: (since: number) => Promise<readonly PolicyUpdate[]>,
): AsyncGenerator<PolicyUpdate> {
  for (let at = since; ; ) {
    const page = await pageAfter(at)
    if (page.length === 0) return
    yield* page
    at += page.length
  }
}
