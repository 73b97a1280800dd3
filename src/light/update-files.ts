/** A chain of policy updates that is too long for one file continues in further ones. */
import { utf8 } from '../bytes.ts'
import { FormatError } from '../errors.ts'
import { POLICY_UPDATES_BYTES_MAX, POLICY_UPDATES_MAX } from '../limits.ts'
import { printTlogProof } from '../notes/tlog-proof.ts'
import { BUNDLE_FILES } from './bundle.ts'
import { encodePolicyUpdates, type PolicyUpdate } from './updates.ts'

/** The files that follow `policy-updates`, in order. Their number bounds the memory that an archive can demand. */
export const MORE_UPDATE_FILES: readonly string[] = Array.from(
  { length: 15 },
  (_, i) => `${BUNDLE_FILES.updates}.${i + 2}`,
)

/** The files by name; none for no updates. Throws FormatError too-large. */
export function encodeUpdateFiles(updates: readonly PolicyUpdate[]): Record<string, Uint8Array> {
  const parts: PolicyUpdate[][] = []
  let bytes = Number.POSITIVE_INFINITY
  for (const update of updates) {
    const length = 8 + update.leaf.length + utf8(printTlogProof(update.proof)).length
    if (bytes + length > POLICY_UPDATES_BYTES_MAX || parts.at(-1)!.length === POLICY_UPDATES_MAX) {
      parts.push([])
      bytes = 2
    }
    parts.at(-1)!.push(update)
    bytes += length
  }
  const names = [BUNDLE_FILES.updates, ...MORE_UPDATE_FILES]
  if (parts.length > names.length) {
    const message = `${updates.length} membership changes are too many for one proof. Use a newer trust policy.`
    throw new FormatError('too-large', message)
  }
  return Object.fromEntries(parts.map((part, i) => [names[i]!, encodePolicyUpdates(part)]))
}

/** The contents of the further files, in order. Throws FormatError if one is missing. */
export function moreUpdatesIn(files: Readonly<Record<string, Uint8Array>>): Uint8Array[] {
  const more = MORE_UPDATE_FILES.flatMap((name) => (files[name] ? [files[name]] : []))
  const missing = [BUNDLE_FILES.updates, ...MORE_UPDATE_FILES.slice(0, more.length)].find(
    (name) => !files[name],
  )
  if (more.length > 0 && missing) throw new FormatError('bad-proof', `It lacks the file ${missing}.`)
  return more
}
