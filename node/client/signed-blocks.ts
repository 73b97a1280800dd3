/**
 * Reads a log that is not trusted, block by block, and names the signer of each entry. Every verdict that reads the whole
 * log gets its entries here.
 */
import { equalBytes } from '../../src/bytes.ts'
import { ProofError } from '../../src/errors.ts'
import { WITH_EVENTS } from '../../src/ledger/payload-types.ts'
import type { Seal } from '../../src/ledger/seal.ts'
import { type Leaf, memberIn, type Submitters, sealOf } from '../../src/light/block-leaves.ts'
import type { OpenLog } from '../../src/light/open-log.ts'
import { leafHash } from '../../src/merkle/hash.ts'

export interface SignedEntry extends Leaf {
  readonly index: number
  /** The member whose key has signed first, by the ledger's own records. Only entries with events have one. */
  readonly submitter?: string
}

export interface SignedBlock {
  readonly seal: Seal
  /** Names the block in the one after it. */
  readonly hash: Uint8Array
  readonly entries: readonly SignedEntry[]
}

export interface BlockRange {
  /** Of all blocks before `start`. Later ones are added. */
  readonly submitters: Submitters
  /** The first leaf of a block. */
  readonly start: number
  /** The hash of the block before it, if that was read earlier. */
  readonly previous?: Uint8Array | undefined
}

/** The blocks must follow one another. Throws ProofError, RefusedError or FormatError if the log is not valid. */
export async function* signedBlocks(log: OpenLog, range: BlockRange): AsyncGenerator<SignedBlock> {
  const { submitters, start } = range
  let { previous } = range
  for await (const block of log.blocks(start)) {
    const seal = sealOf(block)
    if (previous && !equalBytes(previous, seal.previous)) {
      const { height } = seal
      throw new ProofError('bad-consistency', `Block ${height} does not follow the one before it.`, {
        height,
      })
    }
    previous = leafHash(block.at(-1)!.bytes)
    const entries = block.slice(0, -1).map((leaf, i) => signedEntry(leaf, seal.firstIndex + i, submitters))
    yield { seal, hash: previous, entries }
  }
}

/** @param submitters of all earlier leaves. A member that this leaf admits is added. */
export function signedEntry(leaf: Leaf, index: number, submitters: Submitters): SignedEntry {
  const { envelope } = leaf
  const member = memberIn(envelope)
  if (member) submitters.add(member)
  if (!WITH_EVENTS.includes(envelope.payloadType)) return { ...leaf, index }
  const { keyid } = envelope.signatures[0]!
  const submitter = submitters.nameOf(keyid)
  if (submitter !== undefined) return { ...leaf, index, submitter }
  // Validators record only entries of members. Under another name, a failed test would not count against a release.
  const message = `The source withholds the membership change that admitted the signer of entry ${index}. Use another source.`
  throw new ProofError('wrong-submitter', message, { index, keyid })
}
