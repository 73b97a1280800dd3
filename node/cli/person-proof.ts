/** What `qat prove --data-subject` adds to a proof of completeness: its checks, and the disclosure for the person. */
import { rm } from 'node:fs/promises'
import { resolve, sep } from 'node:path'
import { decodeExactEvents } from '../../src/ledger/entry-events.ts'
import type { ProvenComplete } from '../../src/light/complete.ts'
import type { Target } from '../client/rpc.ts'
import type { VerifiedLeaves } from '../client/verify-proof.ts'
import { OperationError } from '../platform/operation-error.ts'
import { counted, shellWord } from '../platform/text.ts'
import { writeDisclosure } from './disclosure-file.ts'
import { type FoundPerson, type PersonOptions, valuesOf } from './person-options.ts'
import { refuseExisting } from './proof-writer.ts'
import { questionArguments } from './text/complete.ts'
import { isAbout } from './text/person.ts'

export interface PersonProofOptions extends PersonOptions {
  readonly out: string
  readonly disclosure?: string
  readonly complete?: true
  readonly kind?: string
}

/** Throws OperationError `usage` or `file`, before a node is asked. */
export async function checkPersonProof(options: PersonProofOptions): Promise<void> {
  const { dataSubject, complete, kind, disclosure, out } = options
  if (dataSubject !== undefined && (!complete || kind !== undefined))
    throw new OperationError('usage', '--data-subject needs --complete, without --kind.')
  if (disclosure === undefined) return
  if (dataSubject === undefined) throw new OperationError('usage', '--disclosure needs --data-subject.')
  if ((resolve(disclosure) + sep).startsWith(resolve(out) + sep)) {
    const message = 'Write the disclosure outside the proof, which must be unreadable after an erasure.'
    throw new OperationError('usage', message)
  }
  await refuseExisting(disclosure)
}

/** Writes the disclosure for the new proof in `out`. If it throws, it removes that proof. */
export async function discloseProof(
  person: FoundPerson,
  { leaves, complete }: VerifiedLeaves,
  options: PersonProofOptions & Target,
): Promise<void> {
  try {
    if (complete!.list.length === 0) {
      const message =
        'No event of this person matches. No proof was written, because an invented pseudonym has an empty list, too. Choose a longer period.'
      throw new OperationError('not-found', message)
    }
    const events = leaves
      .filter(({ proven }) => proven.kind !== 'epoch')
      .flatMap(({ envelope }) => decodeExactEvents(envelope.payload))
    const others = events.filter((event) => !isAbout(person, event)).length
    if (others > 0) {
      const message = `No proof was written: it would disclose ${counted(others, 'event')} about others, because a batch is signed as a whole. Prove the list with --list-only, and show the events with "qat query".`
      throw new OperationError('refused', message)
    }
    if (options.disclosure === undefined) return
    const values = await valuesOf(person, events, options)
    await writeDisclosure(options.disclosure, { salts: person.salts, values })
  } catch (error) {
    await rm(options.out, { recursive: true, force: true })
    throw error
  }
}

export function personNote({ disclosure }: PersonProofOptions): string {
  return disclosure === undefined
    ? 'none: the person needs one to read the proof. --disclosure writes it'
    : `${disclosure}: give it only to the person, and delete your copy, which no erasure reaches`
}

/** Like `questionArguments`, for the person. Undefined without a disclosure. */
export function personArguments(
  complete: ProvenComplete,
  { dataSubject, disclosure }: PersonProofOptions,
): string | undefined {
  if (disclosure === undefined) return undefined
  const { subject: _, ...question } = complete.questions[0]!
  const rest = questionArguments({ ...complete, questions: [question] })
  return ` --data-subject ${shellWord(dataSubject!)} --disclosed ${shellWord(disclosure)}${rest}`
}
