/**
 * Proves the leaf hashes in the heads of segments, one certificate after the other. A segment's name has the hash of its
 * head, so blocks that are read later under the same name are bound to that proof.
 */
import { equalBytes } from '../../../../src/bytes.ts'
import type { SignatureSuite } from '../../../../src/crypto/suite.ts'
import { ProofError } from '../../../../src/errors.ts'
import { type Membership, policyOf } from '../../../../src/ledger/membership.ts'
import { verifyCertificate } from '../../../../src/notes/certificate.ts'
import { parseNote, printNote } from '../../../../src/notes/note.ts'
import type { Policy } from '../../../../src/notes/policy.ts'
import type { BlobStore } from '../../../blob/blob-store.ts'
import { leafHashesAt, type SegmentName, SegmentReader } from '../../../store/blocks/archive/api.ts'
import type { LedgerStore } from '../../../store/ledger-store.ts'
import type { Certified } from '../../../store/verify/api.ts'

/**
 * The certificates above the tip of the store. Each is verified under the store's newest membership when it is requested, so
 * the caller must apply a change before it asks for the next one. Throws ProofError, FormatError, and as SegmentReader does.
 */
export async function* certifiedHeads(
  archive: BlobStore,
  names: readonly SegmentName[],
  store: Pick<LedgerStore, 'genesis' | 'tip' | 'tree'> & {
    readonly members: { readonly newest: Membership }
  },
  suite: SignatureSuite,
): AsyncGenerator<Certified> {
  const tree = store.tree.frontier
  let { height } = store.tip
  for (const name of names) {
    const reader = await SegmentReader.open(archive, name)
    const notes = new Map((await reader.certificates()).map(({ size, note }) => [size, note]))
    for (const block of reader.head.blocks.slice(height + 1 - name.first)) {
      if (block.firstIndex !== tree.size) throw notCertified(block.height)
      for (const hash of leafHashesAt(block)) tree.append(hash)
      height = block.height
      const note = notes.get(tree.size)
      if (note === undefined) continue
      const policy = policyOf(store.genesis.parameters.ledger, store.members.newest)
      const { size, root } = (await verifyCertificate(suite, policy, note)).checkpoint
      if (size !== tree.size || !equalBytes(root, tree.root())) throw notCertified(height)
      yield { size, note: withLinesOf(policy, note) }
    }
  }
}

function notCertified(height: number): ProofError {
  return new ProofError('bad-inclusion', `The blocks up to ${height} are not those of the certified tree.`, {
    height,
  })
}

/** Other lines were not verified, and the node must not serve them as its own. */
function withLinesOf({ logs, witnesses }: Policy, note: string): string {
  const { text, signatures } = parseNote(note)
  const keys = [...logs, ...witnesses].map(({ key }) => key)
  const known = signatures.filter(({ name, keyId }) =>
    keys.some((key) => key.name === name && key.id === keyId),
  )
  return printNote({ text, signatures: known })
}
