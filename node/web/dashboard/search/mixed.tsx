/** Tells a reader with a limited scope that some of its own events are withheld. */
import type { ComponentChildren } from 'preact'
import { Notice } from '../components/index.ts'

export const IN_MIXED_BATCHES =
  'in mixed batches, which also have events outside your scope. Ask for a token with a wider scope.'

/** @param children the beginning of the sentence, which says what is left out */
export function MixedNotice({ children }: { readonly children: ComponentChildren }) {
  return (
    <Notice tone="warn" role="status">
      {children} {IN_MIXED_BATCHES}
    </Notice>
  )
}
