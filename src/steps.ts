/** Long computations are generators that yield every few milliseconds, so that a node can do other work in between. */

/** Runs such a computation without pauses. */
export function atOnce<T>(steps: Iterator<unknown, T>): T {
  for (;;) {
    const step = steps.next()
    if (step.done) return step.value
  }
}
