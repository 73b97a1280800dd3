/**
 * SHA-256 from @noble/hashes. The node can install a faster implementation with the same results: OpenSSL is six
 * times as fast on an entry of 4.7 kB.
 */
import { sha256 as noble } from '@noble/hashes/sha2.js'
import { concat } from '../bytes.ts'
import { ENTRY_BYTES_MAX, HASH_BYTES } from '../limits.ts'

type Hash = (bytes: Uint8Array) => Uint8Array

let current: Hash = noble

/**
 * Buffer for concatenating inputs, used millions of times for leaves and tree nodes. Its contents stay in memory until
 * the next call, so never pass a secret in several parts.
 */
const buffer = new Uint8Array(1 + ENTRY_BYTES_MAX)
/** Most inputs are inner nodes, and a view is costly to make. */
const nodeView = buffer.subarray(0, 1 + 2 * HASH_BYTES)

/** Derive no keys with this: a copy of the digest may stay in memory. */
export function sha256(...parts: readonly Uint8Array[]): Uint8Array {
  if (parts.length === 1) return current(parts[0]!)
  let length = 0
  for (const part of parts) {
    if (length + part.length > buffer.length) return current(concat(...parts))
    buffer.set(part, length)
    length += part.length
  }
  return current(length === nodeView.length ? nodeView : buffer.subarray(0, length))
}

/** Installs an implementation, which must not keep its input. The composition root calls this once. */
export function useSha256(implementation: Hash): void {
  current = implementation
}
