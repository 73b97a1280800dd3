/** The rules of a gate: which evidence each kind of workload must have left in the ledger before it is released. */

import { type Static, Type } from 'typebox'
import { FormatError } from '../../../src/errors.ts'
import type { Json } from '../../../src/json.ts'
import { matches } from '../../../src/ledger/pattern.ts'
import { SEVERITIES } from '../../capture/evidence/scan.ts'
import { PHASES } from '../../capture/shorthand.ts'
import { Groups } from '../../history/group-schema.ts'
import { type Group, groupsWith } from '../../history/groups.ts'
import type { EmergencyRules, ExceptionRules } from '../../history/model/requirement.ts'
import { checkSchema, fieldName } from '../../platform/check-schema.ts'
import { findName } from '../../platform/names.ts'
import { parseYaml } from '../../platform/yaml-text.ts'
import { Signer, signerFault } from './provenance/signer.ts'

const Text = Type.String({ minLength: 1, maxLength: 2_000 })
const Patterns = Type.Array(Text, { minItems: 1, maxItems: 100 })
const DAYS = 30
const Count = Type.Integer({ minimum: 0 })
const Days = Type.Integer({ minimum: 1, maximum: 3_650 })
const People = Type.Integer({ minimum: 1, maximum: 100 })
/** With `warn`, a need that is not met is recorded, but stops nothing. The innermost setting counts. */
const Mode = Type.Optional(Type.Enum(['enforce', 'warn']))

const Need = Type.Object(
  {
    phase: Type.Enum([...PHASES]),
    /** The name of a group of events. */
    evidence: Text,
    /** The newest one may not be older. */
    withinDays: Type.Optional(Type.Number({ exclusiveMinimum: 0, maximum: 3_650 })),
    /** How many findings may be open, by severity, or suppressed. A limit also covers worse severities that have none. */
    findings: Type.Optional(
      Type.Object(
        Object.fromEntries([...SEVERITIES, 'suppressed'].map((severity) => [severity, Type.Optional(Count)])),
        {
          additionalProperties: false,
          minProperties: 1,
        },
      ),
    ),
    /** From how many different people. */
    people: Type.Optional(People),
    /** Events whose authors do not count, such as the edits of a change for its approval. */
    notBy: Type.Optional(Text),
    /** Who may approve: patterns of people's names. By default everybody but bots and those whom the forge marks as non-members. */
    approvers: Type.Optional(Patterns),
    /** Where it must have happened: a pattern of names, or production, staging or preview. */
    environment: Type.Optional(Text),
    /** Who must have signed provenance, and a pattern of the builder that it must name. */
    signer: Type.Optional(Signer),
    builder: Type.Optional(Text),
    /** Of other gates: the SHA-256 digests of the rules that count. A branch could have changed its own. */
    rules: Type.Optional(
      Type.Array(Type.String({ pattern: '^[0-9a-f]{64}$' }), { minItems: 1, maxItems: 100 }),
    ),
    /** Who may vouch for it: names of submitters, tokens or webhooks. By default everybody who may log such events. */
    reporters: Type.Optional(Patterns),
    mode: Mode,
  },
  { additionalProperties: false },
)

const Rules = Type.Object(
  {
    workloads: Type.Array(
      Type.Object(
        {
          name: Text,
          subjects: Patterns,
          mode: Mode,
          needs: Type.Array(Need, { minItems: 1, maxItems: 100 }),
        },
        { additionalProperties: false },
      ),
      { minItems: 1, maxItems: 1_000 },
    ),
    /** Older evidence meets no need. */
    days: Type.Optional(Days),
    mode: Mode,
    /** Which credentials may grant an exception, how many of them it takes, and for how long. */
    exceptions: Type.Optional(
      Type.Object(
        { grantedBy: Patterns, people: Type.Optional(People), maxDays: Type.Optional(Days) },
        { additionalProperties: false },
      ),
    ),
    /** Which credentials may release without evidence, and which must approve that afterwards. */
    emergencies: Type.Optional(
      Type.Object(
        {
          releasedBy: Patterns,
          approvedBy: Patterns,
          withinHours: Type.Number({ exclusiveMinimum: 0, maximum: 720 }),
          maxDays: Type.Optional(Days),
        },
        { additionalProperties: false },
      ),
    ),
    /** Further groups of events, or other ones under the names of the kinds of evidence. */
    events: Type.Optional(Groups),
  },
  { additionalProperties: false },
)

export interface Need extends Omit<Static<typeof Need>, 'findings'> {
  readonly findings?: Readonly<Record<string, number>>
}

export interface Workload {
  readonly name: string
  readonly subjects: readonly string[]
  /** Each has its `mode`, if any setting applies to it. */
  readonly needs: readonly Need[]
}

export interface GateRules {
  readonly workloads: readonly Workload[]
  readonly days: number
  /** The rules state `days`, which then limits the age of all evidence. */
  readonly isAgeLimited: boolean
  /** Also for an image that belongs to no workload. */
  readonly mode: 'enforce' | 'warn'
  readonly exceptions: ExceptionRules
  readonly emergencies: EmergencyRules | undefined
  /** All groups that the needs may name. */
  readonly groups: ReadonlyMap<string, Group>
}

/** Reads YAML or JSON. Throws FormatError, which names the field. */
export function readGateRules(text: string): GateRules {
  // Other commands take that policy with --policy.
  if (/^log \S/m.test(text) && !/^workloads:/m.test(text)) {
    throw new FormatError('bad-field', 'It is a trust policy, not gate rules. Give it with --ledger-policy.')
  }
  const found = withKnownPhases(parseYaml(text).value)
  if (found === null)
    throw new FormatError('missing-field', 'It is empty. See "qat gate --help" for an example.')
  checkSchema(Rules, found)
  const {
    workloads,
    events = {},
    days,
    mode,
    exceptions,
    emergencies,
  } = found as unknown as Static<typeof Rules>
  const groups = groupsWith(events)
  for (const [i, { needs }] of workloads.entries()) {
    for (const [j, need] of needs.entries()) {
      const { evidence, notBy } = need
      const place = fieldName(['workloads', i, 'needs', j])
      for (const name of [evidence, notBy]) {
        if (name === undefined || groups.has(name)) continue
        const known = [...groups.keys()].join(', ')
        throw new FormatError(
          'bad-field',
          `"${place}" names the events "${name}". The known names are: ${known}.`,
        )
      }
      const { kinds, types } = groups.get(evidence)!
      const fault = signerFault(need, types !== undefined || kinds!.includes('provenance statement'))
      if (fault !== undefined) throw new FormatError('bad-field', `"${place}" ${fault}`)
    }
  }
  return {
    workloads: workloads.map(({ mode: own = mode, needs, ...workload }) => ({
      ...workload,
      needs: needs.map((need) => ({ ...(own && { mode: own }), ...need }) as Need),
    })),
    mode: mode ?? 'enforce',
    exceptions: { grantedBy: [], people: 1, maxDays: DAYS, ...exceptions },
    emergencies: emergencies && { maxDays: DAYS, ...emergencies },
    groups,
    days: days ?? DAYS,
    isAgeLimited: days !== undefined,
  }
}

/** Spells each `phase`, which may be in any letter case, as the schema does. */
function withKnownPhases(value: Json): Json {
  if (Array.isArray(value)) return value.map(withKnownPhases)
  if (typeof value !== 'object' || value === null) return value
  return Object.fromEntries(
    Object.entries(value).map(([name, field]) => [
      name,
      name === 'phase' && typeof field === 'string'
        ? (findName(PHASES, field) ?? field)
        : withKnownPhases(field),
    ]),
  )
}

/** The first kind of workload that the subject belongs to. */
export function workloadOf(subject: string, { workloads }: GateRules): Workload | undefined {
  return workloads.find(({ subjects }) => subjects.some((pattern) => matches(pattern, subject)))
}

/** How old the evidence for a workload may be, if its age is limited. Nothing of these days may have been pruned. */
export function daysOf({ needs }: Workload, { days }: GateRules): number {
  return Math.max(days, ...needs.map(({ withinDays = 0 }) => withinDays))
}

/** The same for all workloads. */
export function daysOfAll(rules: GateRules): number {
  return Math.max(...rules.workloads.map((workload) => daysOf(workload, rules)))
}
