/** Finds who did something in the data of an event. What a declaration says goes first. */
import { isObject, type Json, type JsonObject } from '../../src/json.ts'
import { isSealed } from '../../src/ledger/sealed.ts'
import type { Reading } from '../capture/declaration.ts'
import { at, textAt } from '../capture/members.ts'
import { plainName } from './declarations/words.ts'

export interface Actors {
  /** Who did it, by the fields that can mean nothing else. The release model counts people by this alone. */
  readonly actor?: string
  /** Who did it, by any usual field, for pages and lists. The `user` of an approval may be its requester, so no gate reads it. */
  readonly namedActor?: string
  /** The event names its actor only in an encrypted field. */
  readonly isActorEncrypted?: true
}

const ACTORS = [
  'sender.login',
  'actor.account_id',
  'actor.name',
  'user.username',
  'user_username',
  'by',
  // Of SLSA provenance, the platform that has built the artifact.
  'predicate.runDetails.builder.id',
  'predicate.builder.id',
  'claims.builder',
  'subject.content.user',
  'subject.content.creator',
  'actor',
]

/** As `plainName` gives them, the clearest first. */
const SPELLINGS = ['actor', 'actorid', 'by', 'username', 'user', 'userid', 'principal', 'principalid']
const MAY_BE_SPELLING = /^(?:actor|by|user|principal)/i
/** The members of an object in such a field. */
const NAMES = ['username', 'login', 'name', 'id', 'email']
/** What programs and tables write for a missing name. */
const NOBODY = /^\s*(?:-|null|undefined|none|unknown|anonymous|n\/a)?\s*$/i

export function actorsOf(event: JsonObject, data: Json | undefined, reading: Reading | undefined): Actors {
  const inData = reading?.actor ?? textAt(data, ...ACTORS)
  // This attribute names whoever has started the pipeline.
  const actor = inData ?? textAt(event, 'actor')
  // A declaration that has looked for the actor knows better: GitLab's `username` is the account that was changed.
  const isDeclared = reading !== undefined && 'actor' in reading
  // Beside an actor, the user is the one to whom something was done.
  const isSure = inData !== undefined && inData !== textAt(data, 'user.username')
  const stated = isDeclared || isSure ? actor : (spelledIn(data) ?? actor)
  return {
    ...(actor !== undefined && { actor }),
    ...(typeof stated === 'string' && !NOBODY.test(stated) && { namedActor: stated }),
    ...(isSealed(stated) && { isActorEncrypted: true }),
  }
}

/** The first name or encrypted value. An empty `actor` says that nobody is known, whatever follows. */
function spelledIn(data: Json | undefined): Json | undefined {
  if (!isObject(data)) return undefined
  const fields = Object.keys(data).filter((name) => MAY_BE_SPELLING.test(name))
  for (const spelling of SPELLINGS) {
    const field = fields.find((name) => plainName(name) === spelling)
    if (field === undefined) continue
    for (const path of [field, ...NAMES.map((name) => `${field}.${name}`)]) {
      const found = isSealed(at(data, path)) ? at(data, path) : textAt(data, path)
      if (found !== undefined) return found
    }
    if (spelling === 'actor') return ''
  }
  return undefined
}

/** For a column or a field with the title "Actor". */
export function actorText({
  namedActor,
  isActorEncrypted,
}: {
  readonly namedActor?: string | undefined
  readonly isActorEncrypted?: boolean | undefined
}): string {
  return namedActor ?? (isActorEncrypted ? 'encrypted' : 'not named')
}
