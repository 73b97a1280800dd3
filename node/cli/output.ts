/** Prints results: JSON lines for programs, or short texts and tables. */

import { visible, visibleJson } from '../../src/visible.ts'
import type { Notice } from '../client/notice.ts'
import { jsonWith } from '../platform/text.ts'
import { EXIT } from './exit.ts'

let needed = true
let isStream = false

/**
 * Ends the process with an error if results cannot be written, for example because the disk is full. A closed pipe is
 * no error, and the command goes on to its verdict: `qat verify … | head` must not exit with 0 for a false proof. Failed
 * writes to standard error are ignored.
 */
export function watchOutput(): void {
  process.stderr.on('error', () => undefined)
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (!needed) return
    if (error.code === 'EPIPE') return isStream ? process.exit(EXIT.ok) : goOnWithoutOutput()
    process.stderr.write(`qat: The result could not be written to standard output: ${error.message}\n`)
    process.exit(EXIT.refused)
  })
}

/** For commands that stream lines and give no verdict. They end when their reader does, as in `qat watch | head`. */
export function endWithReader(): void {
  isStream = true
}

/** For long-running commands, such as a node. They continue if their output cannot be written. */
export function goOnWithoutOutput(): void {
  needed = false
}

/**
 * Prints one result as one line of JSON on standard output. Characters that nobody sees are escaped. `members` are JSON
 * texts, which are appended as they are.
 */
export function printJson(value: unknown, members: Readonly<Record<string, string>> = {}): void {
  const text = typeof value === 'object' && value ? jsonWith(value, members) : JSON.stringify(value)
  process.stdout.write(`${visibleJson(text)}\n`)
}

export function printText(text: string): void {
  process.stdout.write(`${text}\n`)
}

let statusShown = true

/** For `--json`: programs only need the result or the error. */
export function hideStatus(): void {
  statusShown = false
}

/** Prints on standard error what the command is doing. */
export function printStatus(text: string): void {
  if (statusShown) printMessage(`qat: ${visible(text)}\n`)
}

export function printWarning(text: string): void {
  printMessage(`Warning: ${visible(text)}\n`)
}

export function printNotice({ level, message }: Notice): void {
  if (level === 'warning') printWarning(message)
  else printStatus(message)
}

let held: string[] | undefined

/** Keeps status and warnings, so that they do not mix with the output of another program. Returns how to print them. */
export function holdMessages(): () => void {
  held = []
  return () => {
    const texts = held ?? []
    held = undefined
    for (const text of texts) printMessage(text)
  }
}

/** Prints the text on standard error as it is. */
export function printMessage(text: string): void {
  if (held) held.push(text)
  else process.stderr.write(text)
}
