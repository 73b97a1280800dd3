/** One line in the list of an event's facts. */
import type { ComponentChildren } from 'preact'

export function Fact({ label, children }: { readonly label: string; readonly children: ComponentChildren }) {
  return (
    <>
      <dt>{label}</dt>
      <dd>{children}</dd>
    </>
  )
}
