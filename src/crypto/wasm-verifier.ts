/**
 * Verifies ML-DSA signatures with the WebAssembly of `assembly/`. It expands each public key once and keeps it, because a
 * ledger sees the same few hundred keys all the time. It only verifies: a verifier has no secrets that timing could reveal.
 */
import { ML_DSA, type MlDsaAlg, type PublicKey, sizesFit } from './suite.ts'

/** What `assembly/ml-dsa.ts` exports. Places are byte offsets in the memory. */
interface Code {
  readonly memory: WebAssembly.Memory
  /** Where the caller puts a public key, or up to INPUT_BYTES of a message. */
  inputAt(): number
  signatureAt(): number
  expandedBytes(set: number): number
  expand(set: number, to: number, keyBytes: number): void
  start(set: number, key: number, contextBytes: number): void
  update(bytes: number): void
  verify(key: number): number
}

interface ExpandedKey {
  readonly name: string
  readonly at: number
  /** Number of the last verification with it. */
  lastUse: number
}

const SETS: Readonly<Record<MlDsaAlg, number>> = { 'ML-DSA-44': 44, 'ML-DSA-65': 65, 'ML-DSA-87': 87 }
const NO_CONTEXT: Uint8Array = new Uint8Array()
const INPUT_BYTES = 65_536
const PAGE_BYTES = 65_536
/** Of each parameter set: 5, 9 or 17 MB. */
export const EXPANDED_KEYS_MAX = 256

export class WasmVerifier {
  readonly #code: Code
  /** By alg, then by the bytes of the key. Only this class expands keys: a false expansion would accept forgeries. */
  readonly #keys: Readonly<Record<MlDsaAlg, Map<string, ExpandedKey>>> = {
    'ML-DSA-44': new Map(),
    'ML-DSA-65': new Map(),
    'ML-DSA-87': new Map(),
  }
  /** A faster look-up: the bytes of members' keys are the same object each time. */
  readonly #byIdentity = new WeakMap<Uint8Array, ExpandedKey>()
  #memory: Uint8Array = new Uint8Array()
  /** End of the memory in use. */
  #end: number
  #uses = 0

  constructor(module: WebAssembly.Module) {
    this.#code = new WebAssembly.Instance(module, {}).exports as unknown as Code
    this.#end = this.#code.memory.buffer.byteLength
  }

  /**
   * False for any signature that does not verify (FIPS 204 algorithm 3). Never throws.
   * @param context up to 255 bytes; the ledger uses none
   */
  verify(key: PublicKey, message: Uint8Array, signature: Uint8Array, context = NO_CONTEXT): boolean {
    if (!sizesFit(key, signature) || context.length > 255) return false
    const code = this.#code
    const set = SETS[key.alg]
    const { at } = this.#expanded(key)
    if (context.length > 0) this.#bytes().set(context, code.inputAt())
    code.start(set, at, context.length)
    for (let from = 0; from < message.length; from += INPUT_BYTES) {
      const piece = message.subarray(from, from + INPUT_BYTES)
      this.#bytes().set(piece, code.inputAt())
      code.update(piece.length)
    }
    this.#bytes().set(signature, code.signatureAt())
    return code.verify(at) === 1
  }

  #expanded(key: PublicKey): ExpandedKey {
    let found = this.#byIdentity.get(key.bytes)
    const keys = this.#keys[key.alg]
    // Its place may have gone to another key meanwhile.
    if (!found || keys.get(found.name) !== found) {
      const name = textOf(key.bytes)
      found = keys.get(name) ?? this.#expand(key, name)
      this.#byIdentity.set(key.bytes, found)
    }
    found.lastUse = ++this.#uses
    return found
  }

  #expand({ alg, bytes }: PublicKey, name: string): ExpandedKey {
    const code = this.#code
    const keys = this.#keys[alg]
    const at = keys.size < EXPANDED_KEYS_MAX ? this.#allocate(code.expandedBytes(SETS[alg])) : this.#drop(alg)
    this.#bytes().set(bytes, code.inputAt())
    code.expand(SETS[alg], at, ML_DSA[alg].publicKey)
    const expanded = { name, at, lastUse: 0 }
    keys.set(name, expanded)
    return expanded
  }

  /** Drops the least recently used key, and returns its place. */
  #drop(alg: MlDsaAlg): number {
    const keys = this.#keys[alg]
    let oldest: ExpandedKey | undefined
    for (const key of keys.values()) if (!oldest || key.lastUse < oldest.lastUse) oldest = key
    keys.delete(oldest!.name)
    return oldest!.at
  }

  #allocate(bytes: number): number {
    const at = this.#end
    this.#end += bytes
    const missing = this.#end - this.#code.memory.buffer.byteLength
    if (missing > 0) this.#code.memory.grow(Math.ceil(missing / PAGE_BYTES))
    return at
  }

  /** Growth replaces the buffer. */
  #bytes(): Uint8Array {
    const { buffer } = this.#code.memory
    if (this.#memory.buffer !== buffer) this.#memory = new Uint8Array(buffer)
    return this.#memory
  }
}

/** One character for each byte. Spreading the bytes would take half as long as expanding their key. */
function textOf(bytes: Uint8Array): string {
  return Reflect.apply(String.fromCharCode, undefined, bytes)
}
