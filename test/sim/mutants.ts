/**
 * Mistakes that the simulator must notice: each is one edit of the code, made on purpose. `find` stands exactly
 * once in `file`. `flags` fix what a seed would else decide, where the mistake shows only among liars.
 */

import { EDGES } from './mutants-edges.ts'
import { GROUPS } from './mutants-groups.ts'
import { ORDERING } from './mutants-ordering.ts'
import { QKD } from './mutants-qkd.ts'
import { STORE } from './mutants-store.ts'

export interface Mutant {
  readonly file: string
  readonly find: string
  readonly replace: string
  readonly why: string
  readonly flags?: readonly string[]
  /** The suite that notices it, in place of the simulator: where it takes a rare turn, or costs only time. */
  readonly suite?: string
  /** What else it takes, where two rules prevent the same. */
  readonly also?: readonly Pick<Mutant, 'file' | 'find' | 'replace'>[]
}

const LATE_BLOCKS = ['--liars', '1', '--lateBlocks', '1']

export const MUTANTS: readonly Mutant[] = [
  ...ORDERING,
  ...EDGES,
  ...GROUPS,
  ...QKD,
  ...STORE,
  {
    why: 'forgets the chain check: takes blocks on top of another predecessor',
    file: 'consensus/follower.ts',
    find: 'if (!log.has(prev)) {',
    replace: 'if (log.at(prev.height) === undefined) {',
    suite: 'test/consensus/follower.test.ts',
  },
  {
    why: 'truncates what it already has, committed blocks included',
    file: 'consensus/log.ts',
    find: 'if (own?.hash === block.hash) continue',
    replace: 'if (own?.hash === block.hash && at > 0) continue',
  },
  {
    why: 'applies before commit',
    file: 'consensus/log.ts',
    find: `    const from = this.#handed + 1
    this.#handed = Math.min(this.#commit, this.#stable)`,
    replace: `    const from = this.#handed + 1
    this.#handed = this.#stable`,
  },
  {
    why: 'acknowledges and votes before anything is durable',
    file: 'consensus/driver.ts',
    find: 'for (const { to, message } of ready.early) this.#ports.send(to, message)',
    replace:
      'for (const { to, message } of [...ready.early, ...ready.messages]) this.#ports.send(to, message)',
  },
  {
    why: 'skips the fsync of term and vote',
    file: 'node/store/chain/raft-log.ts',
    find: 'if (batch.length > 0) await this.#parts.write({ records: batch, blocks: written }, true)',
    replace:
      'if (batch.length > 0) await this.#parts.write({ records: batch, blocks: written }, blocks.length > 0)',
  },
  {
    why: 'skips the fsync of blocks',
    file: 'node/store/chain/raft-log.ts',
    find: 'if (batch.length > 0) await this.#parts.write({ records: batch, blocks: written }, true)',
    replace:
      'if (batch.length > 0) await this.#parts.write({ records: batch, blocks: written }, blocks.length === 0)',
  },
  {
    why: 'cosigns before the pair is on disk',
    file: 'node/ledger/finality/cosigner.ts',
    find: 'await this.#ports.store.promises.setCosigned({ size, root })',
    replace: 'void this.#ports.store.promises.setCosigned({ size, root })',
  },
  {
    why: 'leaves the promise to cosign out of the write that applies the block',
    file: 'node/store/chain/applied-chain.ts',
    find: 'if (promises) batch.push(meta.cosignedWrite(tip))',
    replace: 'if (promises) batch.push()',
  },
  {
    why: 'cosigns a size with the root of another size',
    file: 'node/ledger/finality/cosigner.ts',
    find: 'const block = await store.chain.factsAtSize(size)',
    replace: 'const block = store.tip',
  },
  {
    why: 'cosigns a smaller tree after a larger one',
    file: 'node/ledger/finality/cosigner.ts',
    find: 'return size >= this.promisedSize || size === boundary',
    replace: 'return size > 0 || size === boundary',
    suite: 'test/node/cosigner.test.ts',
  },
  {
    why: 'forgets after a restart what it has cosigned',
    file: 'node/ledger/finality/cosigner.ts',
    find: 'new Cosigner(ports, await ports.store.promises.cosigned())',
    replace: 'new Cosigner(ports, undefined)',
  },
  {
    why: 'accepts a certificate without a quorum',
    file: 'node/ledger/finality/certifier.ts',
    find: 'if (!this.#policies.isSatisfied({ checkpoint, lines })) return',
    replace: 'if (!this.#policies.hasLogLine({ checkpoint, lines })) return',
    also: [
      {
        file: 'node/ledger/finality/certifier.ts',
        find: 'if (!this.#policies.isSatisfied(round)) return',
        replace: '',
      },
    ],
  },
  {
    why: 'counts a cosignature with an impossible time towards the quorum',
    file: 'node/ledger/finality/certifier.ts',
    find: 'if (!this.#policies.isSatisfied({ checkpoint, lines })) return',
    replace: 'if (!this.#policies.hasLogLine({ checkpoint, lines })) return',
    suite: 'test/node/certifier.test.ts',
  },
  {
    why: 'takes pulled blocks without checking them',
    file: 'node/ledger/sync/puller.ts',
    find: 'await unapplied.checkProven(parent, blocks)',
    replace: `blocks.map(({ block: { id, bytes, seal } }) =>
      ({ height: seal.height, term: seal.term, hash: id, prev: toHex(seal.previous), body: bytes }))`,
  },
  {
    why: 'installs pulled blocks without the proof that the certificate covers them',
    file: 'src/light/sync.ts',
    find: `  const last = blocks.at(-1)
  if (last) {`,
    replace: `  const last = blocks.at(-1)
  if (last && checkpoint.size < 0) {`,
    flags: ['--liars', '1'],
  },
  {
    why: 'believes a certificate that a peer sends',
    file: 'node/ledger/finality/finality.ts',
    find: 'const { checkpoint } = await verifyCertificate(suite, policies.at(size), note)',
    replace: 'const checkpoint = suite && policies.at(size) && parseCheckpoint(text)',
    flags: ['--liars', '1'],
  },
  {
    why: 'makes certificates of a hybrid ledger without the Ed25519 signatures',
    file: 'node/ledger/finality/policies.ts',
    find: '...this.#signedWithBoth(round).map(({ witness }) => witness.name)',
    replace: '...this.#at(round.checkpoint.size).ed25519.map(({ witness }) => witness.name)',
    flags: ['--hybrid', 'always', '--liars', '1'],
  },
  {
    why: 'keeps Ed25519 signatures without the ML-DSA ones, so that a forger displaces the honest ones',
    file: 'node/ledger/finality/policies.ts',
    find: 'return !ed25519 || cosigners.has(ed25519.validator)',
    replace: 'return !ed25519 || cosigners.size >= 0',
    suite: 'test/node/hybrid-certifier.test.ts',
  },
  {
    why: 'takes blocks whose signatures do not verify',
    file: 'node/ledger/ordering/unapplied.ts',
    find: 'if (!(await verifyAll(suite, signatures))) {',
    replace: 'if (!(await verifyAll(suite, signatures)) && signatures.length === 0) {',
    flags: ['--liars', '1'],
  },
  {
    why: 'does not ask whether a submitter may log what it logs',
    file: 'src/ledger/chain.ts',
    find: 'if (!maySpeak(holder, claim)) {',
    replace: 'if (!maySpeak(holder, claim) && source === type) {',
    flags: ['--liars', '1'],
  },
  {
    why: 'takes the same entry twice',
    file: 'src/ledger/chain.ts',
    find: 'if (ids.has(id) || seen(id))',
    replace: 'if (ids.has(id) && seen(id))',
    flags: ['--liars', '1'],
  },
  {
    why: 'takes blocks from the future',
    file: 'src/ledger/chain.ts',
    find: 'if (seal.time > now + limits.clockSkewMs) {',
    replace: 'if (seal.time > now + 1_000 * limits.clockSkewMs) {',
    flags: ['--liars', '1'],
  },
  {
    why: 'acknowledges late blocks',
    file: 'node/ledger/ordering/timeliness.ts',
    find: 'if (this.#lateMs(seal) !== undefined) return false',
    replace: '',
    flags: LATE_BLOCKS,
  },
  {
    why: 'acknowledges a late block if a timely one lies on top of it',
    file: 'node/ledger/ordering/timeliness.ts',
    find: 'seal = unapplied.get(toHex(seal.previous))?.block.seal',
    replace: 'seal = undefined',
    flags: LATE_BLOCKS,
  },
  {
    why: 'judges certified blocks by their age again, so that a late block stops the ledger after an outage',
    file: 'node/ledger/ordering/timeliness.ts',
    find: 'while (seal?.term === term && seal.height > certified) {',
    replace: 'while (seal) {',
    suite: 'test/sim/late-blocks.long.test.ts',
  },
  {
    why: "takes one validator's word for an earlier time",
    file: 'node/ledger/finality/clock-verdict.ts',
    find: 'others[needed - 1] ?? own',
    replace: 'others[0] ?? own',
    flags: LATE_BLOCKS,
  },
  {
    why: 'judges late blocks by announcements that a liar has replayed',
    file: 'node/ledger/gossip/announcements.ts',
    find: 'if (from === said.name) this.#direct.set(from,',
    replace: 'this.#direct.set(said.name,',
    suite: 'test/sim/late-blocks.long.test.ts',
  },
  {
    why: 'keeps no evidence of two cosignatures',
    file: 'node/ledger/evidence/evidence.ts',
    find: 'if (this.#places.has(place) || this.#isConvicted(evidence)) return',
    replace: "if (this.#places.has(place) || evidence.kind === 'two-cosignatures') return",
    flags: ['--liars', '1'],
  },
  {
    why: 'keeps no evidence of two seals',
    file: 'node/ledger/evidence/seal-watch.ts',
    find: 'if (!equalBytes(encodeEnvelope(other), encodeEnvelope(said))) return twoSeals(key, other, said)',
    replace: 'if (other.payload.length === 0) return twoSeals(key, other, said)',
    flags: ['--liars', '1'],
  },
  {
    why: 'drops entries that it has called pending: they are never put on disk',
    file: 'node/ledger/intake/pending-entries.ts',
    find: 'await store.pending.add([entry])',
    replace: 'await Promise.resolve()',
  },
  {
    why: 'does not look for events already recorded when it admits an entry',
    file: 'node/ledger/intake/admission.ts',
    find: 'if (recorded.event === undefined) return this.#judgeByPool(entry)',
    replace: 'if (recorded.event !== null) return this.#judgeByPool(entry)',
  },
  {
    why: 'calls an entry final as soon as it is ordered',
    file: 'node/ledger/intake/waiters.ts',
    find: "this.#release(id, { stage: 'ordered', place })",
    replace: "this.#release(id, { stage: 'final', place })",
  },
  {
    why: 'serves what the disk returns, right or wrong',
    file: 'node/store/records/checked-kv.ts',
    find: 'if (checksum(key, value) !== expected) throw badValue(key)',
    replace: 'if (checksum(key, value) !== expected) return value',
    suite: 'test/store/checked-kv.test.ts',
  },
  {
    why: 'takes part again with an empty disk, as if it had never promised anything',
    file: 'node/store/ledger-store.ts',
    find: "...(fresh ? [] : [meta.recoveringWrite({ keys: [], why: 'lost' })]),",
    replace: "...(fresh || !fresh ? [] : [meta.recoveringWrite({ keys: [], why: 'lost' })]),",
  },
  {
    why: 'takes part again under the keys with which it may have signed what its store has forgotten',
    file: 'node/ledger/membership/recovery.ts',
    find: 'if (mark.keys.includes(keyId(own.node)) || mark.keys.includes(keyId(own.cosigner))) return mark',
    replace: '',
  },
  {
    why: 'cosigns though its store may have forgotten what it signed',
    file: 'node/ledger/replica/open.ts',
    find: 'signer: recovering || ports.sources ? undefined : cosigner,',
    replace: 'signer: cosigner,',
  },
  {
    why: 'cosigns beyond the checkpoint of a change before that is certified',
    file: 'node/ledger/finality/finality.ts',
    find: 'return Math.min(this.#ports.store.tip.size, this.boundary)',
    replace: 'return this.#ports.store.tip.size',
    flags: ['--admins', '1'],
  },
  {
    why: 'certifies the checkpoint of a change under the policy after it',
    file: 'node/store/records/member-history.ts',
    find: 'findLast(({ above }) => above < size)',
    replace: 'findLast(({ above }) => above <= size)',
    flags: ['--admins', '1'],
  },
  {
    why: 'judges the entries of a block by the change that stands in it',
    file: 'src/ledger/chain.ts',
    find: 'entrySignatures.push(entry.hole ? [] : checkLeaf(state, entry))',
    replace: `entrySignatures.push(checkLeaf(state, entry))
    if (entry.change) state = { ...state, membership: applyChange(state.membership, entry.change) }`,
    suite: 'test/ledger/change.test.ts',
  },
  {
    why: 'counts learners among the voters',
    file: 'node/ledger/ordering/unapplied.ts',
    find: `    voters: validators.map(({ name }) => name),
    quorum: orderingQuorum({ validators, cosigners }),
    learners: leaving === undefined ? names : [...names, leaving],`,
    replace: `    voters: [...validators.map(({ name }) => name), ...names],
    quorum: Math.max(cosigners, Math.floor((validators.length + names.length) / 2) + 1),
    learners: leaving === undefined ? [] : [leaving],`,
    flags: ['--admins', '1'],
  },
  {
    why: 'a removed node goes on voting',
    file: 'node/ledger/ordering/unapplied.ts',
    find: `    voters: validators.map(({ name }) => name),
    quorum: orderingQuorum({ validators, cosigners }),
    learners: leaving === undefined ? names : [...names, leaving],`,
    replace: `    voters: [...validators.map(({ name }) => name), ...(leaving === undefined ? [] : [leaving])],
    quorum: Math.max(cosigners, Math.floor((validators.length + 1) / 2) + 1),
    learners: names,`,
    flags: ['--admins', '1'],
  },
  {
    why: 'takes a change that too few admins have signed',
    file: 'src/ledger/change.ts',
    find: 'if (admins.length < membership.adminQuorum) {',
    replace: 'if (admins.length < 1) {',
    flags: ['--admins', '2'],
  },
  {
    why: 'goes on with what a removed submitter has left in the pool',
    file: 'node/ledger/replica/listeners.ts',
    find: 'pending.dropForbidden()',
    replace: 'void pending',
    suite: 'test/sim/removed-submitter.test.ts',
  },
  {
    why: 'adds a fractional age to the time of a block',
    file: 'node/ledger/gossip/announcements.ts',
    find: 'Math.floor(now - atMs)',
    replace: 'now - atMs',
    flags: ['--wrongClocks', '1'],
  },
  {
    why: 'keeps the time of its own clock when that is behind all others',
    file: 'node/ledger/finality/clock-verdict.ts',
    find: "verdict('behind', median)",
    replace: "verdict('behind', own)",
    flags: ['--wrongClocks', '1'],
  },
  {
    why: 'campaigns as early as the others although its clock is wrong',
    file: 'node/ledger/ordering/clock-handover.ts',
    find: 'driver.setReluctant(isOutvoted)',
    replace: 'driver.setReluctant(false)',
    suite: 'test/sim/wrong-clock.long.test.ts',
  },
  {
    why: 'a removed node does not find out',
    file: 'node/ledger/membership-watch.ts',
    find: "if (!store.members.some((membership) => this.standingIn(membership) !== 'outside')) return",
    replace: "if (store.members.some((membership) => this.standingIn(membership) !== 'outside')) return",
    flags: ['--admins', '1'],
  },
  {
    why: 'answers linearizable reads without asking the leader',
    file: 'node/ledger/ordering/read-index.ts',
    find: 'let height = await this.#ask()',
    replace: 'let height: number | undefined = this.#ports.height()',
  },
  {
    why: 'a leader answers reads without asking whether it still leads',
    file: 'consensus/reads.ts',
    find: 'return core.reachedByQuorum(core.round, ({ round }) => round)',
    replace: 'return Number.POSITIVE_INFINITY',
    suite: 'test/consensus/reads.test.ts',
  },
  {
    why: 'ignores a cosignature of its own that its store has forgotten',
    file: 'node/ledger/finality/received-lines.ts',
    find: 'if (cosigner.owns(key) && checkpoint.size > cosigner.promisedSize) onForgotten(checkpoint.size)',
    replace: 'if (cosigner.owns(key) && checkpoint.size < 0) onForgotten(checkpoint.size)',
    suite: 'test/node/certifier.test.ts',
  },
  {
    why: 'keeps in the pool what a write that had seemed to fail has applied',
    file: 'node/ledger/intake/pending-entries.ts',
    find: 'if (leaf !== undefined) pool.remove(entry.id)',
    replace: 'if (leaf !== undefined) continue',
    suite: 'test/node/pending-entries.test.ts',
  },
  {
    why: 'tells a follower of the next block before the rest of the present one',
    file: 'node/kernel/feed.ts',
    find: 'next = block.size',
    replace: 'next = block.size + 1',
    suite: 'test/kernel/feed.test.ts',
  },
  {
    why: 'tells of what no certificate covers, to a follower of what is final',
    file: 'node/kernel/feed.ts',
    find: "const end = () => (until === 'final' ? source.finalSize : source.size)",
    replace: 'const end = () => (until === undefined ? source.finalSize : source.size)',
    suite: 'test/kernel/feed.test.ts',
  },
  {
    why: 'sends an event of the node before it is on the disk',
    file: 'node/kernel/outbox.ts',
    find: 'const waiting: Waiting = { key, event, written, isOnDisk: false }',
    replace: 'const waiting: Waiting = { key, event, written, isOnDisk: true }',
    suite: 'test/kernel/outbox.test.ts',
  },
  {
    why: 'forgets an event of the node that is only pending',
    file: 'node/kernel/outbox.ts',
    find: "stage: 'ordered',",
    replace: "stage: 'pending',",
    suite: 'test/kernel/outbox.test.ts',
  },
  {
    why: 'lets each newcomer turn out the one before it, where the door is full',
    file: 'node/platform/connection-slots.ts',
    find: 'if (sparesNewcomers && slot.claim === 0) continue',
    replace: 'if (sparesNewcomers && slot.claim > 2) continue',
    suite: 'test/platform/connection-slots.test.ts',
  },
]
