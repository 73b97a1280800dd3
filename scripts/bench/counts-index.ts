/** A node builds the index for counts in the background, which would disturb a measurement. */
import { bar, type Line } from '../support/terminal.ts'

export type CountCall = (
  method: string,
  params: object,
) => Promise<{ total: number; indexed: number; size: number }>

/** Each call waits a moment for the index. Its range is empty, so that it costs nothing else. */
export async function awaitCountsIndex(call: CountCall, line: Line): Promise<void> {
  for (;;) {
    const { indexed, size } = await call('event.count', { to: '2000-01-01T00:00:00Z' })
    if (indexed >= size) return
    line.update(`indexing ${bar(indexed, size)}`)
  }
}
