/** Splits a list, in its order, into parts whose sizes add up to at most `max`. A larger item is alone. */
export function inParts<T>(items: readonly T[], max: number, sizeOf: (item: T) => number = () => 1): T[][] {
  const parts: T[][] = []
  let sum = Number.POSITIVE_INFINITY
  for (const item of items) {
    const size = sizeOf(item)
    sum += size
    if (sum > max) {
      parts.push([])
      sum = size
    }
    parts.at(-1)!.push(item)
  }
  return parts
}
