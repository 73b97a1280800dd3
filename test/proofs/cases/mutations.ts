/** Valid proofs with one seeded change of their bytes. */
import { seededRandom } from '../../support/seeded-random.ts'
import { type Case, fileOf, type Proof, rejected, same, withFiles } from '../case.ts'
import { epochLedger } from '../epochs.ts'
import {
  ANCHORS,
  ada,
  bob,
  COMPLETE,
  cy,
  ENTRY,
  hybrid,
  oneEntry,
  PATH,
  policyOf,
  RECORDS,
  SET,
  Tree,
  UPDATES,
  withWitnesses,
} from '../ledger.ts'
import { base64, bytes, canonical } from '../signing.ts'
import { anchoredProof } from './checkpoints.ts'
import { completeProof } from './completeness.ts'
import { archived, paged } from './containers.ts'
import { groupProofs } from './groups.ts'
import { statement } from './leaves.ts'
import { afterRotation } from './updates.ts'

const INSERTED = [...' \t\n\r\0"\\,:{}[]=+-/#0129aAeE.é\u00a0\u2028']
const VALUES = [
  undefined,
  null,
  true,
  0,
  1,
  -1,
  1.5,
  2 ** 31,
  2 ** 53,
  '',
  'a',
  'a b',
  'x'.repeat(200),
  [],
  ['a'],
  {},
]

export function* mutations(seed: string, count: number): Generator<Case> {
  const random = seededRandom(seed)
  const below = (limit: number) => Buffer.from(random(4)).readUInt32BE() % limit

  /** Most bytes are those of keys and signatures, so three of four changes avoid long runs of base64. */
  function mutate(original: Buffer): Buffer {
    const text = original
      .toString('latin1')
      .replace(/(?<=[\w+/-]{8})[\w+/-]{60,}(?=[\w+/-]{4})/g, (run) => '\u0100'.repeat(run.length))
    let at = below(original.length)
    if (below(4) > 0) while (text[at] === '\u0100') at = below(original.length)
    const [head, tail] = [original.subarray(0, at), original.subarray(at)]
    const character = INSERTED[below(INSERTED.length)]!
    const changes = [
      () => bytes(head, Buffer.of(tail[0]! ^ (1 << below(8))), tail.subarray(1)),
      () => bytes(head, character, tail.subarray(1)),
      () => bytes(head, character, tail),
      () => bytes(head, tail.subarray(1 + below(3))),
      () => bytes(head, tail.subarray(0, 1 + below(80)), tail),
    ]
    const mutated = changes[below(changes.length)]!()
    return mutated.equals(original) ? mutate(original) : mutated
  }

  /** Replaces or removes one value somewhere in the JSON. */
  function restructure(payload: Buffer): Buffer {
    const root = JSON.parse(`${payload}`)
    let parent = root
    for (;;) {
      const names = Object.keys(parent)
      const name = names[below(names.length)]!
      if (typeof parent[name] === 'object' && Object.keys(parent[name] ?? {}).length > 0 && below(3) > 0)
        parent = parent[name]
      else {
        parent[name] = VALUES[below(VALUES.length)]
        return bytes(canonical(root))
      }
    }
  }

  /** Hashes shield the readers of payloads from the other mutations, so these are certified after the change. */
  function* payloads(): Generator<Case> {
    const samples = [
      ...epochLedger().tree.leaves,
      statement(),
      ...grouped.leaves.slice(-2),
      ...oneEntry({ validators: [hybrid(ada)] }).tree.leaves.slice(0, 3),
    ]
    const leaves = Array.from({ length: 5 * count }, () => {
      const leaf = JSON.parse(`${samples[below(samples.length)]}`)
      const payload = (below(2) ? mutate : restructure)(Buffer.from(leaf.payload, 'base64'))
      return bytes(JSON.stringify({ ...leaf, payload: base64(payload) }))
    })
    for (let first = 0; first < leaves.length; first += 50) {
      const tree = new Tree(leaves.slice(first, first + 50))
      for (const index of tree.leaves.keys()) yield same(`payload ${first + index}`, tree.bundle({ index }))
    }
  }

  const { tree, place } = oneEntry()
  const [bundle, set] = [tree.bundle(place), tree.set([place])]
  const grouped = groupProofs()
  const validators = [ada, bob, cy].map(hybrid)
  const rich = {
    ...tree.bundle(place, [...tree.lines(validators), tree.witness('one.example')]),
    policy: withWitnesses(policyOf(validators, 2), 1, 'one.example'),
  }
  const [rotated, anchored] = [afterRotation(), anchoredProof()]
  const inFile = (proof: Proof, name: string) => () =>
    withFiles(proof, { [name]: mutate(fileOf(proof, name)) })
  const inPolicy = (proof: Proof) => () => ({ ...proof, policy: mutate(bytes(proof.policy!)) })
  const whole = (proof: Proof) => () => ({ ...proof, content: mutate(proof.content as Buffer) })

  // Every byte of an entry and its records is hashed. The other files have bytes that no signature covers.
  const targets = [
    ['entry', rejected, inFile(bundle, ENTRY)],
    ['records', rejected, inFile(bundle, RECORDS)],
    ['event leaf', rejected, inFile(grouped.bundle, ENTRY)],
    ['records of a group', rejected, inFile(grouped.bundle, RECORDS)],
    ['set with a group', same, inFile(grouped.set, SET)],
    ['path', same, inFile(bundle, PATH)],
    ['hybrid path', same, inFile(rich, PATH)],
    ['updates', same, inFile(rotated, UPDATES)],
    ['set', same, inFile(set, SET)],
    ['policy', same, inPolicy(rich)],
    ['policy with updates', same, inPolicy(rotated)],
    ['anchors', rejected, inFile(anchored, ANCHORS)],
    ['saved checkpoint', same, () => ({ ...anchored, checkpoint: mutate(bytes(anchored.checkpoint!)) })],
    ['path with a saved checkpoint', same, inFile(anchored, PATH)],
    ['completeness', same, inFile(completeProof(), COMPLETE)],
    ['archive', same, whole(archived(tree.bundle({ index: place.index })))],
    ['page', same, whole(paged(set))],
  ] as const
  yield* payloads()
  for (const [name, verdict, make] of targets)
    for (let i = 0; i < count; i++) yield verdict(`${name} ${i}`, make())
}
