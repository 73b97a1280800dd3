/** Formats texts for people: tables, counts and sentences. It prints nothing. */
import { errorMessage } from '../../src/errors.ts'
import { minifyJson } from '../../src/json-text.ts'
import { visible } from '../../src/visible.ts'

export { visible as printable } from '../../src/visible.ts'

/**
 * The JSON text of `value`, which is not empty, with further members, given as JSON texts: their numbers keep all
 * digits.
 */
export function jsonWith(value: object, members: Readonly<Record<string, string>>): string {
  const text = JSON.stringify(value)
  if (Object.keys(members).length === 0) return text
  const appended = Object.entries(members).map(
    ([name, text]) => `,${JSON.stringify(name)}:${minifyJson(text)}`,
  )
  return `${text.slice(0, -1)}${appended.join('')}}`
}

/** Aligns columns, two spaces apart. The header is empty for later pages of a table. */
export function table(header: readonly string[], rows: readonly (readonly string[])[]): string {
  const lines = [...(header.length > 0 ? [header] : []), ...rows.map((row) => row.map(visible))]
  const widths = (lines[0] ?? []).map((_, column) => {
    return Math.max(...lines.map((line) => line[column]?.length ?? 0))
  })
  return lines
    .map((line) =>
      line
        .map((cell, column) => cell.padEnd(widths[column] ?? 0))
        .join('  ')
        .trimEnd(),
    )
    .join('\n')
}

/** Aligned lines of name and value, without those whose value is undefined. */
export function factSheet(facts: readonly (readonly [string, string | number | undefined])[]): string {
  const known = facts.filter(([, value]) => value !== undefined)
  const width = Math.max(...known.map(([name]) => name.length))
  return known.map(([name, value]) => `${name.padEnd(width)}  ${visible(String(value))}`).join('\n')
}

/** A number with its noun. */
export function counted(count: number, one: string, many = `${one}s`): string {
  return `${count} ${count === 1 ? one : many}`
}

/** The message of an error, with its full stop. */
export function sentence(error: unknown): string {
  return errorMessage(error)
    .trim()
    .replace(/[^.!?]$/, '$&.')
}

/** What happens to what was not sent. */
export function keptIn(spool: string, entries = 1): string {
  const what = entries === 1 ? 'The event is' : `${entries} entries are`
  return `${what} kept in ${spool}, and will be sent later.`
}

/** Quotes a word for a POSIX shell, if it needs quotes. */
export function shellWord(word: string): string {
  return /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`
}

/** An address as it may be shown. A password may hold any character, also where it should not. */
export function withoutCredentials(url: string): string {
  if (/^file:/i.test(url)) return url
  // Also if it is misspelled: with a space before it, or one slash.
  return url.replace(/^(\s*(?:[a-z+]+:)?\/{0,2}).*@/is, '$1').replace(/\?.*$/s, '')
}
