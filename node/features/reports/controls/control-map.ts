/**
 * Control maps: which controls of a standard an audit log can speak to, and what to ask it about each. They are data
 * (controls/*.json), so that those who answer for the controls can edit them.
 */
import { type Static, Type } from 'typebox'
import { FormatError } from '../../../../src/errors.ts'
import type { Json, JsonObject } from '../../../../src/json.ts'
import { withDeclaredKinds } from '../../../history/former-groups.ts'
import { Groups } from '../../../history/group-schema.ts'
import { type Group, groupsWith } from '../../../history/groups.ts'
import { checkSchema, fieldName } from '../../../platform/check-schema.ts'

const Text = Type.String({ minLength: 1, maxLength: 2_000 })

const SHARED = {
  text: Text,
  /** `--json` sorts the answers by it, 0 by default. A new question gets a higher one than all released ones, so that none moves. */
  jsonOrder: Type.Optional(Type.Integer()),
}

const withoutFields = <Kind extends string>(ask: Kind) =>
  Type.Object({ ask: Type.Literal(ask), ...SHARED }, { additionalProperties: false })

/** The kinds of questions, by `ask`. Each has a file in questions/. */
const QUESTIONS = {
  /** What happened, and who did it? */
  list: Type.Object(
    {
      ask: Type.Literal('list'),
      ...SHARED,
      events: Text,
      by: Type.Enum(['actor', 'reporter', 'source', 'subject', 'type']),
    },
    { additionalProperties: false },
  ),
  /** Does each event have another one that it needs? */
  each: Type.Object(
    {
      ask: Type.Literal('each'),
      ...SHARED,
      events: Text,
      needs: Text,
      link: Type.Enum(['change', 'artifact', 'alert', 'subject']),
      when: Type.Optional(Type.Enum(['before', 'after'])),
      withinHours: Type.Optional(Type.Number({ exclusiveMinimum: 0 })),
      /** Events whose actors do not count, such as the edits of a change for its approval. */
      notBy: Type.Optional(Text),
      /** Who may approve, as in gate rules. */
      approvers: Type.Optional(Type.Array(Text, { minItems: 1, maxItems: 100 })),
      /** Only the events in this environment are asked about. By default, changes are not followed to previews and staging. */
      environment: Type.Optional(Text),
    },
    { additionalProperties: false },
  ),
  /** Does it happen often enough? */
  regular: Type.Object(
    {
      ask: Type.Literal('regular'),
      ...SHARED,
      events: Text,
      /** Calendar days (UTC). */
      everyDays: Type.Integer({ minimum: 1 }),
    },
    { additionalProperties: false },
  ),
  /** Is the ledger itself unbroken? */
  log: withoutFields('log'),
  /** Which gate exceptions were in force? */
  exceptions: withoutFields('exceptions'),
  /** Was each emergency release approved in time? */
  emergencies: withoutFields('emergencies'),
  /** Did anything run without a pass? */
  running: withoutFields('running'),
  /** Does a branch have commits that the ledger never heard of? */
  unreported: withoutFields('unreported'),
  /** Did every required source keep reporting? */
  silences: withoutFields('silences'),
} as const

export type Question = Static<(typeof QUESTIONS)[keyof typeof QUESTIONS]>
export type Ask<Kind extends Question['ask']> = Static<(typeof QUESTIONS)[Kind]>

const ControlMap = Type.Object(
  {
    framework: Text,
    title: Text,
    edition: Text,
    /** Where the text of the standard is. */
    reference: Text,
    /** What the controls in this file leave out. */
    scope: Text,
    /** Further groups of events, or other ones under the names of the kinds of evidence. */
    events: Type.Optional(Groups),
    controls: Type.Array(
      Type.Object(
        {
          number: Text,
          title: Text,
          /** Who is asked to sign the answers. */
          signOff: Text,
          questions: Type.Array(Type.Object({ ask: Type.Enum(Object.keys(QUESTIONS)) }), { minItems: 1 }),
        },
        { additionalProperties: false },
      ),
      { minItems: 1 },
    ),
  },
  { additionalProperties: false },
)

export interface Control extends Omit<Static<typeof ControlMap>['controls'][number], 'questions'> {
  readonly questions: readonly Question[]
}

export interface ControlMap extends Omit<Static<typeof ControlMap>, 'controls' | 'events'> {
  readonly controls: readonly Control[]
  /** All groups that the questions may name. */
  readonly groups: ReadonlyMap<string, Group>
}

/** Throws FormatError, which names the field. */
export function readControlMap(value: Json): ControlMap {
  checkSchema(ControlMap, value)
  const { events = {}, ...map } = value as unknown as Static<typeof ControlMap>
  const groups = groupsWith(withDeclaredKinds(events))
  for (const [i, { questions }] of map.controls.entries()) {
    for (const [j, question] of questions.entries()) {
      const place = ['controls', i, 'questions', j]
      checkSchema(QUESTIONS[question.ask as Question['ask']], question as JsonObject, place)
      const { events, needs, notBy } = question as JsonObject
      for (const name of [events, needs, notBy]) {
        if (name === undefined || groups.has(String(name))) continue
        const known = [...groups.keys()].join(', ')
        throw new FormatError(
          'bad-field',
          `"${fieldName(place)}" names the events "${name}". The known names are: ${known}.`,
        )
      }
    }
  }
  return { ...map, controls: map.controls as unknown as readonly Control[], groups }
}
