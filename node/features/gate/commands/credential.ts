/** The credential of a gate, and what to do if it is not enough. */
import { QatError } from '../../../../src/errors.ts'
import { githubToken } from '../../../client/job-token.ts'
import { ledgerOf, readReply } from '../../../client/replies.ts'
import { ask, QUESTION_MS } from '../../../client/rpc.ts'
import { isDenied } from '../../../client/server-files.ts'
import { noCredential } from '../../../client/spooler.ts'
import type { LogOptions } from './options.ts'

/** Undefined if a key signs, and the node has to allow anonymous reads. */
export async function gateToken({ rpc, token, key, oidc }: LogOptions): Promise<string | undefined> {
  if (token !== undefined) return token
  if (oidc === undefined) {
    if (key === undefined) throw noCredential()
    return undefined
  }
  const audience = oidc === true ? readReply(await ask({ rpc }, 'access.get'), ledgerOf) : oidc
  return githubToken(audience, process.env, QUESTION_MS)
}

/** Why a node has refused the credential. Its own message advises the one right that is missing, but a gate needs two. */
function refusalOf(error: QatError): string | undefined {
  if (error.code === 'unauthorized') return 'The gate has no token that this node knows.'
  if (error.code === 'forbidden')
    return `The credential lacks the permission ${JSON.stringify(error.facts.needs)}.`
  if (isDenied(error)) return `The credential may not read ${error.facts.url}.`
  return error.code === 'not-permitted' ? error.message : undefined
}

/** Throws `error`. If the credential lacks a right, its message names the role that has all that a gate needs. */
export function adviseGateRole(error: unknown): never {
  const refusal = error instanceof QatError ? refusalOf(error) : undefined
  if (refusal === undefined) throw error
  const message =
    `${refusal} A gate reads all entries, and records its own requests and decisions. ` +
    'For a CI job, that is "role: gate" in its rule in "jobs". An admin creates such a token with: ' +
    'qat auth token add NAME --role gate'
  throw Object.assign(error as QatError, { message })
}
