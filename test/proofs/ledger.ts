/** A sample ledger whose validators certify whatever a case puts into it. */
import { mth, path } from '../support/naive-tree.ts'
import type { Proof, ProvenEntry } from './case.ts'
import {
  base64,
  bytes,
  type Checkpoint,
  canonical,
  checkpointText,
  ed25519KeyOf,
  envelope,
  hex,
  type Key,
  keyOf,
  leafHash,
  line,
  TYPES,
  uint,
  verifierKey,
} from './signing.ts'

export const ORIGIN = 'audit.example/sample'
/** The time of every seal, in seconds since 1970. Validators cosign one second later. */
export const SEALED = Date.UTC(2026, 0, 31, 12) / 1_000
export const SIGNED = SEALED + 1
export const DAY = 86_400
/** The verifier's clock, in milliseconds. */
export const NOW = (SEALED + 10 * DAY) * 1_000
export const CLOCK_SKEW = 10

export const ENTRY = 'entry.dsse.json'
export const PATH = 'entry.tlog-proof'
export const RECORDS = 'entry.records.json'
export const UPDATES = 'policy-updates'
export const SET = 'proofs.json'
export const ANCHORS = 'anchors.json'
export const COMPLETE = 'complete.json'

export const admin = keyOf('admin')
export const ci = keyOf('ci')
export const instant = (seconds: number) => new Date(seconds * 1_000).toISOString()

export interface Validator {
  name: string
  key: Key
  ed25519?: Key
}

export const validator = (name: string, seed = name): Validator => ({ name, key: keyOf(`cosigner ${seed}`) })
export const hybrid = (plain: Validator): Validator => ({ ...plain, ed25519: ed25519KeyOf(plain.name) })
export const [ada, bob, cy] = [validator('ada'), validator('bob'), validator('cy')]

export const validatorRecord = ({ name, key, ed25519 }: Validator) => ({
  kind: 'validator',
  name,
  team: 'platform',
  nodeKey: keyOf(`node ${name}`, 65).jwk,
  cosignerKey: key.jwk,
  ed25519Key: ed25519?.jwk,
  peerId: `peer-${name}`,
  addresses: [`/dns4/${name}.example/tcp/4100`],
  url: `https://${name}.example`,
})

export const submitterRecord = (name: string, key: Key, more = {}) => ({
  ...{ kind: 'submitter', name, team: 'payments', key: key.jwk, sources: ['/ci/*', 'in-toto'], types: ['*'] },
  ...more,
})

export const event = (more = {}) => ({
  specversion: '1.0',
  id: 'build-42',
  source: '/ci/payments',
  type: 'com.example.build.finished',
  subject: 'payments',
  time: '2026-01-31T11:59:58.5Z',
  datacontenttype: 'application/json',
  data: { outcome: 'success' },
  ...more,
})

export const entry = (more = {}, key = ci) => envelope(TYPES.event, event(more), key)

export function policyOf(validators: Validator[], cosigners: number, sequence = 0): string {
  const group = sequence === 0 ? 'validators' : `validators/${sequence}`
  const names = validators.map(({ name }) => name)
  const classical = validators.filter(({ ed25519 }) => ed25519)
  const url = (name: string) => `https://${name}.example`
  const lines = [
    ...validators.map(({ name, key }) => `log ${verifierKey(ORIGIN, key)} ${url(name)}`),
    ...validators.map(
      ({ name, key }) => `witness ${name} ${verifierKey(`${ORIGIN}/${name}`, key)} ${url(name)}`,
    ),
    ...classical.map(
      ({ name, ed25519 }) =>
        `witness ${name}/ed25519 ${verifierKey(`${ORIGIN}/${name}/ed25519`, ed25519!, 4)} ${url(name)}`,
    ),
    `group ${group} ${cosigners} ${names.join(' ')}`,
    ...(classical.length < validators.length
      ? [`quorum ${group}`]
      : [
          `group validators/ed25519 ${cosigners} ${names.map((name) => `${name}/ed25519`).join(' ')}`,
          `group validators/both 2 ${group} validators/ed25519`,
          'quorum validators/both',
        ]),
  ]
  return `${lines.join('\n')}\n`
}

export const POLICY = policyOf([ada, bob, cy], 2)

/** The policy with outside witnesses, of which `needed` must cosign. */
export function withWitnesses(policy: string, needed: number, ...names: string[]): string {
  const witnesses = names.map((name) => `witness ${name} ${verifierKey(name, keyOf(name))}\n`).join('')
  const groups = `group witnesses/outside ${needed} ${names.join(' ')}\ngroup witnesses/and/validators 2 $1 witnesses/outside`
  return policy
    .replace(/^group /m, `${witnesses}group `)
    .replace(/quorum (.*)/, `${groups}\nquorum witnesses/and/validators`)
}

export interface Update {
  leaf: Uint8Array
  proof: string
}

export function updatesFile(...updates: Update[]): Buffer {
  const blob = (part: Uint8Array | string) => bytes(uint(4, bytes(part).length), part)
  return bytes(uint(2, updates.length), ...updates.flatMap(({ leaf, proof }) => [blob(leaf), blob(proof)]))
}

/** The indexes of an entry and of its records. */
export interface Place {
  index: number
  genesis?: number
  seal?: number
  submitter?: number
  /** The signature leaf. */
  group?: number
}

/** The index of the genesis record of the submitter `ci`. */
export const CI_RECORD = 5

export class Ledger {
  readonly leaves: Buffer[] = []
  private height = 0

  /** `members` follow the record of `ci`. `parameters` replace members of the genesis record. */
  constructor({ members = [] as object[], parameters = {}, validators = [ada, bob, cy] } = {}) {
    const records = [
      { kind: 'admin', name: 'alice', team: 'security', key: admin.jwk },
      ...validators.map(validatorRecord),
      submitterRecord('ci', ci),
      ...members,
    ].map((record) => envelope(TYPES.own('member'), record, admin))
    const genesis = {
      adminQuorum: 1,
      cosigners: 2,
      ledger: ORIGIN,
      limits: { blockBytes: 4_194_304, blockEntries: 4_096, clockSkewMs: CLOCK_SKEW * 1_000 },
      members: records.map((record) => hex(leafHash(record))),
      time: instant(SEALED),
      ...parameters,
    }
    this.block([envelope(TYPES.own('genesis'), genesis, admin), ...records], { proposer: 'genesis', term: 0 })
  }

  /** Appends the leaves and a seal, in which `more` replaces members. */
  block(leaves: Buffer[], more = {}): Place[] {
    const firstIndex = this.leaves.length
    const seal = {
      count: leaves.length,
      entriesRoot: hex(mth(leaves)),
      firstIndex,
      height: this.height++,
      ledger: ORIGIN,
      previous: firstIndex === 0 ? '0'.repeat(64) : hex(leafHash(this.leaves.at(-1)!)),
      proposer: 'ada',
      term: 1,
      time: instant(SEALED),
      ...more,
    }
    this.leaves.push(
      ...leaves,
      envelope(TYPES.own('seal'), seal, firstIndex === 0 ? admin : keyOf('node ada', 65)),
    )
    return leaves.map((leaf, i) => ({
      index: firstIndex + i,
      genesis: 0,
      seal: firstIndex + leaves.length,
      submitter: leaf.includes('quantum-audit-trail.') ? undefined : CI_RECORD,
    }))
  }

  /** Appends a block with one leaf. */
  add(leaf: Buffer, seal = {}): Place {
    return this.block([leaf], seal)[0]!
  }

  /** Appends a block with a change of the members. */
  change(change: object): Place {
    return this.add(
      envelope(TYPES.own('change'), { adminQuorum: 1, cosigners: 2, ledger: ORIGIN, ...change }, admin),
    )
  }

  /** The tree as it is now, or was at `size`. */
  tree(size = this.leaves.length, origin = ORIGIN): Tree {
    return new Tree(this.leaves.slice(0, size), origin)
  }
}

export class Tree {
  readonly leaves: Buffer[]
  readonly checkpoint: Checkpoint

  constructor(leaves: Buffer[], origin = ORIGIN) {
    this.leaves = leaves
    this.checkpoint = { origin, size: leaves.length, root: mth(leaves) }
  }

  log({ key }: Validator, time: number | bigint = SIGNED): string {
    return line(this.checkpoint.origin, key, this.checkpoint, time)
  }

  cosign({ name, key }: Validator, time: number | bigint = SIGNED): string {
    return line(`${this.checkpoint.origin}/${name}`, key, this.checkpoint, time)
  }

  cosignEd25519({ name, ed25519 }: Validator, time = SIGNED): string {
    return line(`${this.checkpoint.origin}/${name}/ed25519`, ed25519!, this.checkpoint, time, 4)
  }

  witness(name: string, time = SIGNED): string {
    return line(name, keyOf(name), this.checkpoint, time)
  }

  /** The lines of an ordinary certificate by these validators. */
  lines(signers = [ada, bob], time = SIGNED): string[] {
    const cosignatures = signers.flatMap((signer) => [
      this.cosign(signer, time),
      ...(signer.ed25519 ? [this.cosignEd25519(signer, time)] : []),
    ])
    return [this.log(signers[0]!, time), ...cosignatures]
  }

  certificate(lines = this.lines()): string {
    return `${checkpointText(this.checkpoint)}\n${lines.join('')}`
  }

  tlogProof(index: number, lines?: string[]): string {
    const hashes = path(index, this.leaves).map((hash) => `${base64(hash)}\n`)
    return `c2sp.org/tlog-proof@v1\nindex ${index}\n${hashes.join('')}\n${this.certificate(lines)}`
  }

  update({ index }: Place, lines?: string[]): Update {
    return { leaf: this.leaves[index]!, proof: this.tlogProof(index, lines) }
  }

  /** A bundle, with records if the place names any. */
  bundle(place: Place, lines?: string[], recordedBy = SIGNED): Proof {
    const { index, ...records } = place
    const placed = Object.entries(records)
      .filter(([, at]) => at !== undefined)
      .map(([name, at]) => [
        name,
        {
          ...this.placed(at),
          path: path(at, this.leaves).map(hex),
          ...(name === 'group' && { eventPath: this.eventPath(index) ?? ['0'.repeat(64)] }),
        },
      ])
    const content = {
      [ENTRY]: this.leaves[index]!,
      [PATH]: this.tlogProof(index, lines),
      [RECORDS]: placed.length > 0 ? canonical(Object.fromEntries(placed)) : undefined,
    }
    return { content, policy: POLICY, entries: [this.proven(place, recordedBy)] }
  }

  /** A proof set with the leaves that the places name. */
  set(places: Place[], lines?: string[], recordedBy = SIGNED): Proof {
    const named = places.flatMap((place) => Object.values(place)).filter((at) => at !== undefined)
    const indexes = [...new Set<number>(named)].sort((a, b) => a - b)
    const subtrees = (start: number, end: number): object[] => {
      if (!indexes.some((at) => start <= at && at < end))
        return [{ start, end, hash: hex(mth(this.leaves.slice(start, end))) }]
      if (end - start === 1) return []
      const middle = start + 2 ** Math.ceil(Math.log2(end - start) - 1)
      return [...subtrees(start, middle), ...subtrees(middle, end)]
    }
    const set = {
      certificate: this.certificate(lines),
      entries: places.map(({ index }) => index),
      leaves: indexes.map((at) => ({ ...this.placed(at), eventPath: this.eventPath(at) })),
      subtrees: subtrees(0, this.leaves.length),
    }
    return {
      content: { [SET]: canonical(set) },
      policy: POLICY,
      entries: places.map((place) => this.proven(place, recordedBy)),
    }
  }

  /** The path of an event leaf among the leaves that it claims as its group. */
  private eventPath(index: number): string[] | undefined {
    const { group } = this.placed(index).leaf.signatures[0]
    if (!group) return undefined
    const first = index - group.position
    return path(group.position, this.leaves.slice(first, first + group.size)).map(hex)
  }

  private placed(index: number) {
    return { index, leaf: JSON.parse(this.leaves[index]!.toString()) }
  }

  private proven({ index, seal, submitter }: Place, recordedBy: number): ProvenEntry {
    const payloadAt = (at: number) =>
      JSON.parse(Buffer.from(this.placed(at).leaf.payload, 'base64').toString())
    const record = submitter === undefined ? undefined : payloadAt(submitter)
    return {
      index,
      id: hex(leafHash(this.leaves[index]!)),
      recordedBy,
      recordedAt: seal === undefined ? undefined : Date.parse(payloadAt(seal).time),
      submitter: (record?.put ?? record)?.name,
    }
  }
}

/** A ledger with one entry, which most cases begin with. */
export function oneEntry(options?: ConstructorParameters<typeof Ledger>[0]) {
  const ledger = new Ledger(options)
  const place = ledger.add(entry())
  return { ledger, place, tree: ledger.tree() }
}
