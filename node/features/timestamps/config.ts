/** The section `timestamps` of qat.yaml. */
import { Type } from 'typebox'
import { text } from '../../platform/setting.ts'

export const DEFAULT_INTERVAL_SECONDS = 86_400

export const TimestampsConfig = Type.Object(
  {
    authorities: Type.Array(
      Type.Object(
        {
          url: Type.String({
            pattern: '^https?://[^\\s@#]+$',
            maxLength: 1_024,
            description: 'Where the node posts its RFC 3161 requests',
          }),
          roots: text(
            "PEM file with the authority's root certificate, and any intermediates that its tokens lack",
          ),
        },
        { additionalProperties: false },
      ),
      { minItems: 1, maxItems: 8, description: 'The time-stamping authorities' },
    ),
    intervalSeconds: Type.Optional(
      Type.Integer({
        minimum: 1,
        maximum: 31 * DEFAULT_INTERVAL_SECONDS,
        default: DEFAULT_INTERVAL_SECONDS,
        description: 'Time between two stamps by one authority',
      }),
    ),
  },
  { additionalProperties: false, description: "RFC 3161 time stamps of the node's checkpoint certificates" },
)
