/** The checks of a block that an import has left out: the ledger's rules, all signatures, and duplicates. */
import { toHex } from '../../../../src/bytes.ts'
import type { SignatureSuite } from '../../../../src/crypto/suite.ts'
import { errorMessage, isSendersFault } from '../../../../src/errors.ts'
import { checkBlock } from '../../../../src/ledger/chain.ts'
import { uniqueHashes, verifyAll } from '../../../../src/ledger/entry.ts'
import type { Paced } from '../../../platform/paced.ts'
import { corruption, type LedgerStore } from '../../../store/ledger-store.ts'
import { decodePaced, entriesPaced } from '../../../store/verify/api.ts'

/** Returns why the block at `height` is invalid, or undefined. Rejects if it cannot be read at present. */
export async function verifyImported(
  store: Pick<LedgerStore, 'chain' | 'leaves' | 'members' | 'state'>,
  height: number,
  suite: SignatureSuite,
  paced: Paced,
): Promise<string | undefined> {
  const [before, bytes] = [await store.chain.facts(height - 1), await store.chain.blockBytes(height)]
  // Leaves that do not match their seal are local corruption, and say nothing about the ledger.
  const block = bytes && (await decodePaced(bytes, paced))
  if (!before || !block) throw corruption('An applied block is corrupt.', { height })
  const state = { ...store.state, ...before, membership: store.members.at(before.size + 1) }
  const { firstIndex } = block.seal
  try {
    const entries = await entriesPaced(block, paced)
    const own = entries.flatMap((entry, i) =>
      uniqueHashes(entry).map((hash) => ({ hash, index: firstIndex + i })),
    )
    const found = await store.leaves.find(own.map(({ hash }) => hash))
    const elsewhere = own.filter(({ index }, i) => found[i] !== undefined && found[i] !== index)
    const seen = new Set(elsewhere.map(({ hash }) => toHex(hash)))
    const { sealSignature, entrySignatures } = await paced(() =>
      checkBlock(
        state,
        block,
        Number.POSITIVE_INFINITY,
        (id) => seen.has(id),
        (_, place) => entries[place]!,
      ),
    )
    const isSigned = await verifyAll(suite, [sealSignature, ...entrySignatures.flat()])
    return isSigned ? undefined : 'A signature does not verify.'
  } catch (error) {
    if (isSendersFault(error)) return errorMessage(error)
    throw error
  }
}
