/**
 * Recovery of a node whose store may have forgotten signatures: the disk was lost, the store was restored or repaired,
 * or another node has a signature of this one that the store does not know.
 *
 * New signatures under the same keys could contradict forgotten ones. Other nodes cannot say reliably what was signed:
 * some may lie, and others may be gone. So these keys sign nothing more. The node follows and answers questions, gets
 * new keys, and an admin signs the change of its record. When the change is in force here, the node takes part under
 * the new keys. By then it has every block that its old keys have helped to decide, because the quorum decided the
 * change without it. resumption.ts has the exceptions, in which a node keeps its keys.
 */
import { keyId } from '../../../src/crypto/keys.ts'
import type { PublicKey, Signer } from '../../../src/crypto/suite.ts'
import { errorMessage } from '../../../src/errors.ts'
import type { NodeMember } from '../../../src/ledger/member.ts'
import type { Membership } from '../../../src/ledger/membership.ts'
import type { Logger } from '../../platform/logger.ts'
import { SerialQueue } from '../../platform/serial-queue.ts'
import { foreignStore, type LedgerStore, type Recovering } from '../../store/ledger-store.ts'
import { type OwnKeys, standingOf } from './standing.ts'

/** Access to all keys of a node, not only those that it runs with. */
export interface KeyRing {
  /** Ids of the node and cosigner keys in use, and of those that will replace them. */
  ids(): Promise<{ readonly inPlace: readonly string[]; readonly next: readonly string[] }>
  /**
   * Makes new keys, unless there are unused ones that are not among `spent`, and the record that an admin needs to
   * admit them. `record` is the node's present one, if its store knows it. Returns what the operator has to do next.
   */
  prepare(spent: readonly string[], record: NodeMember | undefined): Promise<string>
  /** The signer of this node key, if the node has it. */
  nodeSigner(key: PublicKey): Promise<Signer | undefined>
  /** Whether the node has the keys of this record. */
  holds(record: NodeMember): Promise<boolean>
  /** Whether the node has this key for its gateway. */
  holdsGateway(key: PublicKey): Promise<boolean>
}

/**
 * Checks that a store belongs to this node and its keys, before it is used. Throws StoreError store-mismatch if it is
 * another node's: it says nothing about the signatures of this one. If it was last used with other keys, and no change
 * of the node's record explains that, it may lack signatures of the present keys. Then it is marked.
 */
export async function bindStore(store: LedgerStore, name: string, ring: Pick<KeyRing, 'ids'>): Promise<void> {
  const keys = (await ring.ids()).inPlace
  const owner = await store.promises.owner()
  if (owner && owner.name !== name) throw foreignStore(owner.name, name)
  if (owner && owner.keys.length === keys.length && keys.every((id) => owner.keys.includes(id))) return
  const ids = (membership: Membership) => {
    const record = membership.nodeByName.get(name)
    return record ? [keyId(record.nodeKey), keyId(record.cosignerKey)] : []
  }
  const now = ids(await store.certificates.membersInForce())
  // An interrupted replacement of the key files may have left one old and one new key.
  const explained =
    !owner ||
    (keys.every((id) => now.includes(id) || owner.keys.includes(id)) &&
      store.members.some((membership) => ids(membership).some((id) => owner.keys.includes(id))))
  if (!explained && !(await store.promises.recovering()))
    await store.promises.setRecovering({ keys: [], why: 'keys' })
  await store.promises.setOwner({ name, keys })
}

/**
 * Adds the node's keys to the mark of a marked store, before the store is used. Keys in use may have signed whenever
 * the node ran. Keys that were to replace them may have signed in the time that the store has forgotten, so the first
 * call adds them, too. Keys that are made later are new. Returns the mark, if there is one.
 */
export async function nameSpentKeys(
  store: LedgerStore,
  ring: Pick<KeyRing, 'ids'>,
): Promise<Recovering | undefined> {
  const mark = await store.promises.recovering()
  if (!mark) return undefined
  const { inPlace, next } = await ring.ids()
  const keys = [...new Set([...mark.keys, ...inPlace, ...(mark.keys.length === 0 ? next : [])])]
  if (keys.length === mark.keys.length) return mark
  const named = { ...mark, keys }
  await store.promises.setRecovering(named)
  return named
}

/**
 * The mark that forbids these keys to sign, if there is one. This removes the mark once the membership in force names
 * the keys for the node and the mark does not.
 */
export async function boundBy(
  store: LedgerStore,
  name: string,
  own: OwnKeys,
): Promise<Recovering | undefined> {
  const mark = await store.promises.recovering()
  if (!mark || mark.keys.length === 0) return mark
  if (mark.keys.includes(keyId(own.node)) || mark.keys.includes(keyId(own.cosigner))) return mark
  if (standingOf(await store.certificates.membersInForce(), name, own) === 'outside') return mark
  await store.promises.clearRecovering(name)
  return undefined
}

const WHY: Readonly<Record<Recovering['why'], string>> = {
  lost: 'its disk was lost',
  restored: 'it was restored from a backup',
  repaired: 'it was corrupt, and repaired',
  old: 'other nodes hold a signature of this one that is not in it, so it is an old copy',
  keys: 'it was used under other keys before, and no membership change says why',
  unknown: 'it says so',
}

/** Prepares new keys for a marked node, and tells the operator what to do with them. */
export class Recovery {
  readonly #ring: KeyRing
  readonly #logger: Logger
  readonly #mark: Recovering
  #next = ''
  readonly #queue = new SerialQueue()

  constructor(mark: Recovering, ring: KeyRing, logger: Logger) {
    this.#mark = mark
    this.#ring = ring
    this.#logger = logger
  }

  get cause(): string {
    return `This store may have forgotten what the node has signed: ${WHY[this.#mark.why]}.`
  }

  get note(): string {
    return `${this.cause} So the node signs nothing more under its keys; it follows, and needs new ones. ${this.#next}`
  }

  /**
   * Prepares new keys and a record with them. Call it again when the node's record has changed. Never throws.
   * @param instead what to log, if nobody could admit those keys
   */
  prepare(record: NodeMember | undefined, instead?: string): Promise<void> {
    return this.#queue.run(() => this.#prepare(record, instead))
  }

  async #prepare(record: NodeMember | undefined, instead: string | undefined): Promise<void> {
    try {
      const next = await this.#ring.prepare(this.#mark.keys, record)
      if (next === this.#next) return
      this.#next = next
      this.#logger.warn({ why: this.#mark.why }, instead ? `${this.cause} ${instead}` : this.note)
    } catch (error) {
      this.#next = `They could not be made: ${errorMessage(error)}`
      this.#logger.error({ error: errorMessage(error) }, 'new keys could not be made')
    }
  }
}
