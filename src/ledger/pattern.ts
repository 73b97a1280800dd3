/** Patterns of permissions and searches: text in which `*` matches any run of characters, also an empty one. */

/** Takes linear time for each star. Builds no regular expression from a member's text. */
export function matches(pattern: string, text: string): boolean {
  if (pattern === '*') return true
  const parts = pattern.split('*')
  if (parts.length === 1) return pattern === text
  const first = parts[0]!
  const last = parts.at(-1)!
  if (text.length < first.length + last.length || !text.startsWith(first) || !text.endsWith(last))
    return false
  const end = text.length - last.length
  let at = first.length
  for (const part of parts.slice(1, -1)) {
    const found = text.indexOf(part, at)
    if (found < 0 || found + part.length > end) return false
    at = found + part.length
  }
  return true
}

/** Whether any text matches both patterns. */
export function overlap(one: string, other: string): boolean {
  if (!one.includes('*')) return matches(other, one)
  if (!other.includes('*')) return matches(one, other)
  const [a, b] = [one.split('*'), other.split('*')]
  const startsAlike = a[0]!.startsWith(b[0]!) || b[0]!.startsWith(a[0]!)
  return startsAlike && (a.at(-1)!.endsWith(b.at(-1)!) || b.at(-1)!.endsWith(a.at(-1)!))
}

/** Do a submitter's patterns allow this source and type? */
export function maySpeak(
  { sources, types }: { readonly sources: readonly string[]; readonly types: readonly string[] },
  { source, type }: { readonly source: string; readonly type: string },
): boolean {
  return (
    sources.some((pattern) => matches(pattern, source)) && types.some((pattern) => matches(pattern, type))
  )
}
