import { signal } from '@preact/signals'

/** Whether the node has withheld a mixed batch from a list that the present page has requested. */
export const isMixedWithheld = signal(false)
