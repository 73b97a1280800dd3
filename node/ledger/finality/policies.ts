/** Which keys count for a checkpoint, and whether its signature lines make a certificate. */
import { policyOf } from '../../../src/ledger/membership.ts'
import { ed25519Witnesses } from '../../../src/notes/certificate.ts'
import type { Checkpoint } from '../../../src/notes/checkpoint.ts'
import { ed25519LogKey } from '../../../src/notes/ed25519-line.ts'
import type { NoteSignature } from '../../../src/notes/note.ts'
import { HYBRID_GROUP, type Policy, type PolicyWitness, satisfied } from '../../../src/notes/policy.ts'
import { COSIGNATURE_TYPE, type VerifierKey } from '../../../src/notes/vkey.ts'
import type { MemberHistory } from '../../store/ledger-store.ts'
import { keyOfLine, type Round } from './rounds.ts'

interface Known {
  readonly sequence: number
  readonly policy: Policy
  /** The Ed25519 keys of the validators that have one: as a witness, and as the log. */
  readonly ed25519: readonly {
    readonly of: PolicyWitness
    readonly witness: PolicyWitness
    readonly log: VerifierKey
  }[]
  /** What `keyOf` and `ed25519KeyOf` find, by `keyOfLine`. */
  readonly keys: ReadonlyMap<string, VerifierKey>
  readonly ed25519Keys: ReadonlyMap<string, Ed25519Key>
}

interface Ed25519Key {
  readonly key: VerifierKey
  readonly validator: string
}

export class Policies {
  readonly #origin: string
  readonly #members: MemberHistory
  /** The policy that was asked for last: most questions are about the present members. */
  #last: Known | undefined

  constructor(origin: string, members: MemberHistory) {
    this.#origin = origin
    this.#members = members
  }

  /** The policy by which a checkpoint of `size` is certified, as far as this node knows the members. */
  at(size: number): Policy {
    return this.#at(size).policy
  }

  #at(size: number): Known {
    const membership = this.#members.at(size)
    if (this.#last?.sequence !== membership.sequence) {
      const policy = policyOf(this.#origin, membership)
      const ed25519 = ed25519Witnesses(policy).map(({ of, witness }) => {
        return { of, witness, log: ed25519LogKey(this.#origin, witness.key.bytes) }
      })
      const keys = [...policy.logs, ...policy.witnesses]
        .map(({ key }) => key)
        .filter(({ type }) => type === COSIGNATURE_TYPE)
      const ed25519Keys = ed25519.flatMap(({ of, witness, log }) =>
        [witness.key, log].map((key) => ({ key, validator: of.name })),
      )
      this.#last = {
        sequence: membership.sequence,
        policy,
        ed25519,
        keys: byLine(keys, (key) => key),
        ed25519Keys: byLine(ed25519Keys, ({ key }) => key),
      }
    }
    return this.#last!
  }

  /**
   * The ML-DSA-44 key of the policy that a line claims to be by. Only these signatures are promises: they count for
   * certificates by themselves, and can be evidence.
   */
  keyOf({ size }: Checkpoint, line: NoteSignature): VerifierKey | undefined {
    return this.#at(size).keys.get(keyOfLine(line))
  }

  /** The Ed25519 key of a validator that a line claims to be by, and the name of the validator. */
  ed25519KeyOf({ size }: Checkpoint, line: NoteSignature): Ed25519Key | undefined {
    return this.#at(size).ed25519Keys.get(keyOfLine(line))
  }

  /** The lines without the Ed25519 lines of validators whose ML-DSA-44 cosignature is not among them. */
  withoutLoneEd25519({ checkpoint, lines }: Round): NoteSignature[] {
    const cosigners = this.cosigners({ checkpoint, lines })
    return lines.filter((line) => {
      const ed25519 = this.ed25519KeyOf(checkpoint, line)
      return !ed25519 || cosigners.has(ed25519.validator)
    })
  }

  /** The names of the validators that have cosigned with ML-DSA-44. */
  cosigners({ checkpoint, lines }: Round): Set<string> {
    const signed = this.at(checkpoint.size).witnesses.filter(
      ({ key }) => key.type === COSIGNATURE_TYPE && lines.some((line) => isBy(line, key)),
    )
    return new Set(signed.map(({ name }) => name))
  }

  /** Whether a validator has signed the checkpoint as the log. */
  hasLogLine({ checkpoint, lines }: Round): boolean {
    return this.at(checkpoint.size).logs.some(({ key }) => lines.some((line) => isBy(line, key)))
  }

  /** Whether the lines, all of them verified, make a certificate. */
  isSatisfied(round: Round): boolean {
    const signed = [
      ...this.cosigners(round),
      ...this.#signedWithBoth(round).map(({ witness }) => witness.name),
    ]
    return this.hasLogLine(round) && satisfied(this.at(round.checkpoint.size), new Set(signed))
  }

  /** The names of the validators that have made all signatures that a certificate needs from them. */
  completeCosigners(round: Round): Set<string> {
    const isHybrid = this.at(round.checkpoint.size).quorum === HYBRID_GROUP
    if (!isHybrid) return this.cosigners(round)
    return new Set(this.#signedWithBoth(round).map(({ of }) => of.name))
  }

  #signedWithBoth(round: Round): Known['ed25519'] {
    const cosigners = this.cosigners(round)
    return this.#at(round.checkpoint.size).ed25519.filter(
      ({ of, witness }) => cosigners.has(of.name) && round.lines.some((line) => isBy(line, witness.key)),
    )
  }
}

/** Key ids are short. If two are equal, the first key counts. */
function byLine<T>(items: readonly T[], keyOf: (item: T) => VerifierKey): Map<string, T> {
  return new Map(
    items.toReversed().map((item) => [keyOfLine({ name: keyOf(item).name, keyId: keyOf(item).id }), item]),
  )
}

function isBy(line: NoteSignature, key: VerifierKey): boolean {
  return line.name === key.name && line.keyId === key.id
}
