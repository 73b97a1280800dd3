/** The member `webhooks` of qat.yaml: who may send events, and how they prove themselves. */

import { basename, join, resolve } from 'node:path'
import { type Static, Type } from 'typebox'
import { errorMessage } from '../../../src/errors.ts'
import { isUriReference } from '../../../src/ledger/uri.ts'
import { compareFingerprints } from '../../folder/fingerprints.ts'
import { FILES, FolderError } from '../../folder/layout.ts'
import { parseBrokerAddress } from '../../platform/broker.ts'
import { readTextFile } from '../../platform/files.ts'
import { text } from '../../platform/setting.ts'
import { isSafeForTokens } from '../../rpc/host.ts'
import { loadMapping, MappingSetting } from '../common/mapping.ts'
import { CONNECTORS } from './connectors/list.ts'
import type { Connector } from './delivery/connector.ts'
import { isFor, type Secret } from './delivery/schemes.ts'
import { JSON_CONNECTOR, jsonConnector } from './json-connector.ts'
import type { ApiAccess, Hook } from './receive.ts'
import type { Stream } from './stream-desk.ts'

/** Somebody who sees one delivery can try secrets on it, as fast as a machine allows. */
const SECRET_CHARS_MIN = 16
const CONNECTOR_NAMES = [...Object.keys(CONNECTORS), JSON_CONNECTOR].sort()

const name = (description: string) => Type.String({ pattern: '^[a-z0-9][a-z0-9-]{0,63}$', description })
const ONE_PLACE = { additionalProperties: false, minProperties: 1, maxProperties: 1 }
const SecretPlace = Type.Object(
  {
    file: Type.Optional(text('File that holds the secret, relative to the data directory')),
    env: Type.Optional(text('Environment variable that holds the secret')),
  },
  ONE_PLACE,
)

/** Where the sender answers questions, and a token for it. */
const api = (description: string, example: string) =>
  Type.Object(
    {
      api: text(`The address, such as ${example}`),
      token: Type.Object(SecretPlace.properties, { ...ONE_PLACE, description: 'A token for this address' }),
    },
    { additionalProperties: false, description },
  )

/** See EntraOptions. */
const EntraConfig = Type.Object(
  {
    tenant: Type.String({ pattern: '^[0-9a-f-]{36}$', description: 'The id of your tenant' }),
    audience: text('The application that you have registered for this webhook'),
    sender: Type.Optional(text("The sending application (default: Azure's action groups)")),
    authority: Type.Optional(text('Authority of a national cloud, such as https://login.microsoftonline.us')),
  },
  {
    additionalProperties: false,
    description: 'Authenticate with Microsoft Entra ID tokens instead of secrets',
  },
)

/** See GoogleOptions. */
const GoogleConfig = Type.Object(
  {
    audience: text('The audience of the tokens: the address of the webhook, unless you have set another'),
    account: text('The e-mail address of the sending service account'),
  },
  {
    additionalProperties: false,
    description: 'Authenticate with Google tokens instead of secrets, for Pub/Sub',
  },
)

export const WebhooksConfig = Type.Object(
  {
    hooks: Type.Optional(
      Type.Array(
        Type.Object(
          {
            name: name('The last part of the address: /webhooks/NAME'),
            connector: Type.Enum(CONNECTOR_NAMES, {
              description: 'Connector for the sending system',
            }),
            secrets: Type.Optional(
              Type.Array(SecretPlace, {
                minItems: 1,
                maxItems: 8,
                description: 'Secrets that authenticate the sender. List two during a rotation',
              }),
            ),
            entra: Type.Optional(EntraConfig),
            google: Type.Optional(GoogleConfig),
            source: text('Pattern of the event sources that the sender may use'),
            mixedBatches: Type.Optional(
              Type.Boolean({
                default: false,
                description: 'Before protocol version 3: batch its events of different sources and types',
              }),
            ),
            fields: Type.Optional(
              Type.Array(
                Type.String({ pattern: '^[A-Za-z0-9-]\\w*(\\.[A-Za-z0-9-]\\w*)*$', maxLength: 256 }),
                {
                  maxItems: 64,
                  description:
                    'Fields to record from messages of an unknown format, as paths such as build.number',
                },
              ),
            ),
            mapping: Type.Optional(MappingSetting),
            redeliver: Type.Optional(
              api(
                "GitHub only: the hook's API address, to request redelivery of missed deliveries",
                'https://api.github.com/repos/acme/web/hooks/7',
              ),
            ),
            findings: Type.Optional(
              api(
                'SonarQube only: the server from which the findings of each analysis are fetched',
                'https://sonar.example',
              ),
            ),
          },
          { additionalProperties: false },
        ),
        { maxItems: 64, description: 'Webhooks of this node' },
      ),
    ),
    streams: Type.Optional(
      Type.Array(
        Type.Object(
          {
            name: name('Name of the stream in entries'),
            from: text('nats://host:4222/STREAM or kafka://host:9092/TOPIC'),
            connector: Type.Optional(
              Type.Enum(CONNECTOR_NAMES, {
                default: 'cloudevents',
                description: 'Connector for the system that writes the messages',
              }),
            ),
            source: text("Pattern of the event sources that the stream's producers may use"),
            mapping: Type.Optional(MappingSetting),
          },
          { additionalProperties: false },
        ),
        { maxItems: 64, description: 'NATS JetStream streams and Kafka topics that this node reads' },
      ),
    ),
  },
  { additionalProperties: false, description: 'Events of systems that cannot sign entries themselves' },
)

/** Who sends events to a node. */
export interface Senders {
  readonly hooks: readonly Hook[]
  readonly streams: readonly Stream[]
}

/** Throws FolderError as `openHooks`. */
export async function openSenders(
  dir: string,
  config: Static<typeof WebhooksConfig>,
  env?: Readonly<Record<string, string | undefined>>,
): Promise<Senders> {
  return { hooks: await openHooks(dir, config, env), streams: openStreams(dir, config) }
}

/**
 * Reads the secrets. Throws FolderError, which names the file and the field, if the configuration is not usable.
 * @param env of the node. Without it, secrets in variables are left out.
 */
export async function openHooks(
  dir: string,
  { hooks = [] }: Static<typeof WebhooksConfig>,
  env?: Readonly<Record<string, string | undefined>>,
): Promise<readonly Hook[]> {
  const path = join(dir, FILES.config)
  const corrupt = (await compareFingerprints(dir)).corrupt.map((file) => resolve(dir, file))
  return Promise.all(
    hooks.map(
      async (
        {
          name,
          connector,
          secrets = [],
          entra,
          google,
          source,
          mixedBatches,
          fields = [],
          redeliver,
          findings,
        },
        i,
      ) => {
        const refuse = (why: string) =>
          new FolderError('folder-damaged', `${path} is not usable: "webhooks.hooks[${i}]": ${why}`)
        if (hooks.findIndex((other) => other.name === name) !== i)
          throw refuse(`The name "${name}" is taken.`)
        if ([secrets[0], entra, google].filter(Boolean).length !== 1)
          throw refuse('It needs "secrets", "entra" or "google", and only one of them.')
        if (entra?.authority !== undefined && !isSafeForTokens(entra.authority))
          throw refuse('"entra.authority" must be an address such as https://login.microsoftonline.us.')
        const opened = openConnector(dir, hooks[i]!, refuse)
        const { verify } = opened
        const isKnown = (place: Static<typeof SecretPlace>) => place.file !== undefined || env !== undefined
        const read = async (place: Static<typeof SecretPlace>): Promise<Secret> => {
          const from = place.file ?? place.env!
          const value =
            place.file === undefined
              ? env?.[from]
              : await readTextFile(resolve(dir, from)).catch((cause: unknown) => {
                  throw refuse(`The secret cannot be read: ${errorMessage(cause)}`)
                })
          if (value === undefined) throw refuse(`The environment variable "${from}" is not set.`)
          const secret = value.trim()
          if (secret.length < SECRET_CHARS_MIN) {
            throw refuse(
              `The secret "${from}" has ${secret.length} characters. Use ${SECRET_CHARS_MIN} or more random ones.`,
            )
          }
          // Entries name the secret. They must not show where it is.
          return { name: basename(from), value: secret }
        }
        const corruptSecret = corrupt.find((path) =>
          secrets.some(({ file }) => file && resolve(dir, file) === path),
        )
        // A corrupt secret may be easy to guess, such as a sector of zeros.
        const own = corruptSecret ? [] : await Promise.all(secrets.filter(isKnown).map(read))
        const useless = own.find(({ value }) => !verify.some((scheme) => isFor(scheme, value)))
        if (useless) {
          const isStandard = verify.every(({ kind }) => kind === 'standard-webhooks')
          throw refuse(
            isStandard
              ? `The secret "${useless.name}" must begin with "whsec_", followed by the key in base64.`
              : `The secret "${useless.name}" begins with "whsec_", but ${connector} does not use Standard Webhooks.`,
          )
        }
        if (redeliver && connector !== 'github') throw refuse('"redeliver" is for the connector github.')
        if (redeliver && !isSafeForTokens(redeliver.api)) {
          throw refuse(
            '"redeliver.api" must be an address such as https://api.github.com/repos/acme/web/hooks/7.',
          )
        }
        if (findings && connector !== 'sonarqube') throw refuse('"findings" is for the connector sonarqube.')
        if (findings && !isSafeForTokens(findings.api))
          throw refuse('"findings.api" must be an address such as https://sonar.example.')
        const usable = async ({
          api,
          token,
        }: {
          api: string
          token: Static<typeof SecretPlace>
        }): Promise<ApiAccess> => {
          return { api: api.replace(/\/$/, ''), token: isKnown(token) ? (await read(token)).value : '' }
        }
        return {
          name,
          connector: opened,
          secrets: own,
          ...(corruptSecret && { corruptSecret }),
          source,
          fields,
          ...(mixedBatches && { mixedBatches }),
          // Loaded only by nodes that need it.
          ...(entra && { tokens: (await import('./delivery/tokens.ts')).entraTokens(entra) }),
          ...(google && { tokens: (await import('./delivery/tokens.ts')).googleTokens(google) }),
          ...(redeliver && { redeliver: await usable(redeliver) }),
          ...(findings && { findings: await usable(findings) }),
        }
      },
    ),
  )
}

export interface SenderConfig {
  readonly connector?: string
  readonly mapping?: Static<typeof MappingSetting>
  readonly source: string
  readonly fields?: readonly string[]
}

export function openConnector(
  dir: string,
  { connector = 'cloudevents', mapping, source, fields }: SenderConfig,
  refuse: (why: string) => Error,
): Connector {
  if ((connector === JSON_CONNECTOR) !== (mapping !== undefined))
    throw refuse('"connector: json" needs "mapping", and no other connector takes it.')
  if (mapping === undefined) return CONNECTORS[connector]!
  if (fields) throw refuse('List the fields in "mapping.data" instead of "fields".')
  if (!isUriReference(source)) throw refuse('"source" must be an address, such as https://app.example.')
  try {
    return jsonConnector(loadMapping(dir, mapping))
  } catch (error) {
    throw refuse(errorMessage(error))
  }
}

/** Throws FolderError as `openHooks`. */
export function openStreams(dir: string, { streams = [] }: Static<typeof WebhooksConfig>): readonly Stream[] {
  return streams.map(({ name, from, source }, i) => {
    const refuse = (why: string) =>
      new FolderError(
        'folder-damaged',
        `${join(dir, FILES.config)} is not usable: "webhooks.streams[${i}]": ${why}`,
      )
    if (streams.findIndex((other) => other.name === name) !== i) throw refuse(`The name "${name}" is taken.`)
    const connector = openConnector(dir, streams[i]!, refuse)
    try {
      return { name, address: parseBrokerAddress(from), connector, source, secrets: [] }
    } catch (error) {
      throw refuse(errorMessage(error))
    }
  })
}
