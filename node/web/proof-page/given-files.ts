/** What the reader has chosen or dropped: a proof in any form of `qat prove`, a policy, or a disclosure. */

import { FormatError } from '../../../src/errors.ts'
import { parseJson } from '../../../src/json.ts'
import { BUNDLE_FILES } from '../../../src/light/bundle.ts'
import { DISCLOSURES_BYTES_MAX, type Disclosures, disclosuresIn } from '../../../src/light/disclosures.ts'
import {
  HANDED_BYTES_MAX,
  PROOF_FILES,
  type ProofFiles,
  unpackProof,
} from '../../../src/light/handed-proof.ts'
import { parsePolicy } from '../../../src/notes/policy.ts'
import { inflate } from '../../client/portable-inflate.ts'
import { cleanPolicy, cleanPolicyBytes } from '../../platform/policy-file.ts'

export interface Given {
  readonly proof?: ProofFiles
  readonly policy?: Uint8Array
  readonly disclosure?: Disclosures
}

/** Throws FormatError. */
export async function readGiven(files: readonly File[]): Promise<Given> {
  const parts = files.filter(({ name }) => PROOF_FILES.has(name))
  if (parts.some(({ name }) => name !== BUNDLE_FILES.policy)) return { proof: await readDirectory(parts) }
  const given: { -readonly [name in keyof Given]: Given[name] } = {}
  for (const file of files) {
    const bytes = await read(file, HANDED_BYTES_MAX)
    const kind = isPolicy(bytes) ? 'policy' : isDisclosure(bytes) ? 'disclosure' : 'proof'
    if (given[kind]) throw new FormatError('bad-proof', `Choose one ${kind} at a time.`)
    if (kind === 'policy') given.policy = cleanPolicyBytes(bytes)
    else if (kind === 'disclosure') given.disclosure = await readDisclosureFile(file)
    else given.proof = unpackProof(bytes, inflate)
  }
  if (files.length === 0) throw new FormatError('bad-proof', 'No file was chosen.')
  return given
}

/** Like `qat verify`, it ignores the files of a directory that are no part of a proof. */
async function readDirectory(parts: readonly File[]): Promise<ProofFiles> {
  const found: Record<string, Uint8Array> = {}
  for (const file of parts) {
    if (found[file.name]) throw new FormatError('bad-proof', `There are two files ${file.name}.`)
    found[file.name] = await read(file, PROOF_FILES.get(file.name)!)
  }
  return found
}

async function read(file: File, bytesMax: number): Promise<Uint8Array> {
  if (file.size > bytesMax)
    throw new FormatError('too-large', `${file.name} has more than ${bytesMax} bytes.`)
  return new Uint8Array(await file.arrayBuffer())
}

/** Throws FormatError. */
export async function readDisclosureFile(file: File): Promise<Disclosures> {
  const text = new TextDecoder().decode(await read(file, DISCLOSURES_BYTES_MAX))
  return disclosuresIn(parseJson(text, DISCLOSURES_BYTES_MAX))
}

const isDisclosure = (bytes: Uint8Array) =>
  /^\s*\{\s*"(?:salts|source)"/.test(new TextDecoder().decode(bytes.subarray(0, 64)))

function isPolicy(bytes: Uint8Array): boolean {
  try {
    parsePolicy(cleanPolicy(bytes))
    return true
  } catch {
    return false
  }
}
