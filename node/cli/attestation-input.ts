/** Makes what the ledger records of attestations: statements to sign, and events about the documents of others. */
import { basename } from 'node:path'
import { utf8 } from '../../src/bytes.ts'
import type { JsonObject } from '../../src/json.ts'
import { readClaims, readEvent } from '../../src/ledger/event.ts'
import { fillIn } from '../../src/ledger/filled-in.ts'
import { PAYLOAD_TYPES } from '../../src/ledger/payload-types.ts'
import { BATCH_EVENTS_MAX, BATCH_PAYLOAD_BYTES_MAX } from '../../src/limits.ts'
import { partsOf } from '../capture/attestation/parts.ts'
import {
  ATTESTATION_BYTES_MAX,
  type Attestation,
  type Foreign,
  readAttestations,
} from '../capture/attestation/read.ts'
import { SIGNED_BYTES_MAX } from '../capture/attestation/signed-text.ts'
import { type CallContext, contextOfCall } from '../capture/context/call-context.ts'
import { objectsAt } from '../capture/members.ts'
import type { Content } from '../client/content.ts'
import { hasSecrets, type SecretOptions } from '../client/redact-contents.ts'
import { inFile, readTextInput } from '../platform/files.ts'
import { printWarning } from './output.ts'

interface Options extends SecretOptions {
  readonly key?: string
  readonly source?: string
  readonly subject?: string
}

export async function readContents(files: readonly string[], options: Options): Promise<Content[]> {
  const context = await contextOfCall(options.source === undefined || options.subject === undefined)
  const contents: Content[] = []
  for (const file of files) {
    const text = await readTextInput(file, ATTESTATION_BYTES_MAX)
    const name = file === '-' ? 'standard input' : basename(file)
    for (const attestation of inFile(file, () => readAttestations(text))) {
      const statement = options.key === undefined ? undefined : statementOf(attestation, name)
      if (statement) {
        contents.push({ statement })
        continue
      }
      const signed = await keptText(attestation.foreign, name, options)
      for (const event of eventsOf(attestation.foreign, signed, name, options, context))
        contents.push({ events: [event] })
    }
  }
  return contents
}

/** The statement if it can be signed and recorded whole. */
function statementOf(attestation: Attestation, name: string): Uint8Array | undefined {
  if (attestation.kind !== 'statement') return undefined
  const statement = utf8(attestation.text)
  if (statement.length > BATCH_PAYLOAD_BYTES_MAX || attestation.subjects > BATCH_EVENTS_MAX) {
    printWarning(
      `${name} is too large for an entry, so the ledger records its SHA-256 and its claims. Keep the file.`,
    )
    return undefined
  }
  inFile(name, () => readClaims(PAYLOAD_TYPES.inToto, statement))
  if (attestation.isConverted)
    printWarning(
      `${name} is an in-toto statement of version 0.1. It is recorded as version 1, which has the same fields.`,
    )
  return statement
}

/** What a gate needs to verify the signatures, if the ledger can keep it. */
async function keptText({ signed }: Foreign, name: string, options: Options): Promise<string | undefined> {
  if (signed === undefined) return undefined
  // Removing a secret would break the signature, and one that lies across two parts would not be found.
  const fault =
    utf8(signed).length > SIGNED_BYTES_MAX
      ? `has more than ${SIGNED_BYTES_MAX} bytes`
      : (await hasSecrets(signed, options)) && 'contains a secret'
  if (!fault) return signed
  printWarning(
    `${name} ${fault}, so the ledger records only its claims, and no gate can verify its signature.`,
  )
  return undefined
}

function eventsOf(
  foreign: Foreign,
  signed: string | undefined,
  name: string,
  options: Options,
  context: CallContext,
): JsonObject[] {
  const { format, sha256, subject, claims } = foreign
  const signatures = format === 'in-toto' || format === 'image-index' ? 'none' : 'not verified'
  const parts = partsOf(claims, signed)
  const id = signed === undefined ? claimsId(foreign) : `${foreign.id}:signed`
  return parts.map((part) => {
    const event = {
      specversion: '1.0',
      id: part.part === undefined ? id : `${id}:${part.part}`,
      source: options.source ?? context.source,
      type: 'artifact.attested',
      subject: options.subject ?? subject ?? context.subject ?? name,
      datacontenttype: 'application/json',
      data: { format, sha256, signatures, ...part },
    }
    readEvent({ time: '1970-01-01T00:00:00Z', ...event })
    return fillIn(event, context.attributes)
  })
}

/** Earlier releases recorded fewer of some documents' claims, and the ledger refuses other data under the same id. */
function claimsId({ id, claims }: Foreign): string {
  const [subjects, sources] = [objectsAt(claims, 'subjects'), objectsAt(claims, 'builtFrom')]
  return subjects.length > 50 ||
    sources.length > 20 ||
    (claims.finishedOn ?? claims.sourceCommit) !== undefined
    ? `${id}:all`
    : id
}
