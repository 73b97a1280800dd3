/** The section `vault` of qat.yaml. `loadSealRules` reads its rules. */
import { type Static, Type } from 'typebox'

const Rule = Type.Object(
  {
    source: Type.Optional(Type.String({ description: 'Pattern of the sources; by default all' })),
    type: Type.Optional(Type.String({ description: 'Pattern of the types; by default all' })),
    seal: Type.Optional(Type.Array(Type.String(), { description: 'Fields to encrypt, such as data.before' })),
    dataSubject: Type.String({ description: 'Field that identifies the person, such as data.patient' }),
    pseudonym: Type.Optional(
      Type.Boolean({ description: "Also encrypt that field, and make the person's pseudonym the subject" }),
    ),
  },
  { additionalProperties: false },
)

export type VaultConfig = Static<typeof VaultConfig>
export const VaultConfig = Type.Object(
  {
    rules: Type.Union([Type.Array(Rule, { minItems: 1 }), Type.String({ minLength: 1 })], {
      description: 'Rules as for "qat log --seal-rules", or the path of their file',
    }),
  },
  {
    additionalProperties: false,
    description: 'Fields that the node encrypts in the events of its sources and of tokens',
  },
)
