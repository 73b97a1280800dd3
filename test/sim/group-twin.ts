/** The naive twin of the rules for signed groups. It reads a block's leaves from first to last, with JSON.parse. */
import { fromUtf8, toHex } from '../../src/bytes.ts'
import { mth } from '../support/naive-tree.ts'
import { LEDGER } from './cast.ts'

interface Leaf {
  readonly payload: string
  readonly payloadType: string
  readonly signatures: readonly {
    readonly keyid: string
    readonly group?: { readonly position: number; readonly salt?: string; readonly size: number }
  }[]
}

export function isSignatureLeaf({ payloadType }: Pick<Leaf, 'payloadType'>): boolean {
  return payloadType.endsWith('.group+json')
}

/** What is wrong with the groups in a block, apart from signatures and permissions. `leaves` end with the seal. */
export function groupFlaw(leaves: readonly Uint8Array[], rules: number): string | undefined {
  let events: Uint8Array[] = []
  for (const bytes of leaves) {
    const leaf = read(bytes)
    if (leaf.signatures[0]?.group) events.push(bytes)
    else if (isSignatureLeaf(leaf)) {
      const flaw = rules < 3 ? `a group under protocol version ${rules}` : flawOf(events, leaf)
      if (flaw) return flaw
      events = []
    } else if (events.length > 0) return 'event leaves without a signature leaf'
  }
  return undefined
}

function flawOf(events: readonly Uint8Array[], { payload, signatures }: Leaf): string | undefined {
  const { ledger, root, size } = JSON.parse(Buffer.from(payload, 'base64').toString())
  if (ledger !== LEDGER) return 'a group for another ledger'
  if (size !== events.length || size < 2 || size > 256) return `${events.length} events in a group of ${size}`
  if (root !== toHex(mth(events))) return 'events that the signature of their group does not cover'
  for (const [position, event] of events.entries()) {
    const { keyid, group } = read(event).signatures[0]!
    if (group?.position !== position || group.size !== size) return 'an event leaf out of place'
    if (Buffer.from(group.salt ?? '', 'base64').length !== 16) return 'an event leaf without a salt'
    if (keyid !== signatures[0]?.keyid) return 'an event leaf that names another signer than its group'
  }
  return undefined
}

function read(leaf: Uint8Array): Leaf {
  return JSON.parse(fromUtf8(leaf)) as Leaf
}
