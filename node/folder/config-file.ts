/**
 * qat.yaml: how a node is set up. This file has the settings of the node itself; each feature declares its own beside its
 * code. Options and environment variables of `qat start` go before the file.
 */
import { type Static, type TObject, Type } from 'typebox'
import { FormatError } from '../../src/errors.ts'
import { isObject, type JsonObject } from '../../src/json.ts'
import { checkMemberName } from '../../src/ledger/names.ts'
import { VALIDATORS_MAX } from '../../src/limits.ts'
import { type SchemaFault, schemaFault } from '../platform/check-schema.ts'
import { editedText } from '../platform/json-fault.ts'
import { proxiesIn } from '../platform/proxies.ts'
import { text } from '../platform/setting.ts'
import { parseYaml, type YamlText } from '../platform/yaml-text.ts'

const CONFIG_BYTES_MAX = 1_048_576

export const LOG_LEVELS = ['trace', 'debug', 'info', 'warn', 'error', 'silent'] as const
export const VERIFIERS = ['wasm', 'openssl'] as const
export const SCRUB_HOURS = 24
export const ARCHIVE_KEEP_MIB = 256

const { Optional } = Type
const strict = { additionalProperties: false }
const Multiaddrs = (description: string) =>
  Type.Array(text('libp2p multiaddr, such as /ip4/0.0.0.0/tcp/9480'), {
    minItems: 1,
    maxItems: 8,
    description,
  })

export type NodeSettings = Static<typeof NodeSettings>
export const NodeSettings = Type.Object(
  {
    name: text('The name of the node in the ledger', 63),
    listen: Multiaddrs('Addresses on which the node listens for peers'),
    rpc: Type.Object(
      {
        host: text('The address that JSON-RPC and the web pages listen on'),
        port: Type.Integer({
          minimum: 0,
          maximum: 65_535,
          description: 'The port of JSON-RPC and the web pages',
        }),
        names: Optional(
          Type.Array(text('Host name or address'), {
            maxItems: 64,
            description: 'Additional host names by which clients reach the node, such as that of a proxy',
          }),
        ),
        tls: Optional(
          Type.Object(
            {
              cert: text('PEM file of the TLS certificate, relative to the data directory', 4_096),
              key: text('PEM file of its private key', 4_096),
            },
            { ...strict, description: 'TLS certificate and key. Without them, the server uses plain HTTP' },
          ),
        ),
        tls12ForWebhooks: Optional(
          Type.Boolean({
            default: false,
            description: 'Whether webhook senders may use TLS 1.2. Everything else still needs TLS 1.3',
          }),
        ),
        trustProxy: Optional(
          Type.Array(text('Address or network, such as 10.0.0.0/8', 64), {
            minItems: 1,
            maxItems: 64,
            description: 'Reverse proxies whose X-Forwarded headers are trusted',
          }),
        ),
        openReads: Optional(
          Type.Boolean({
            default: false,
            description: 'Whether anyone who can connect may read everything without a token',
          }),
        ),
      },
      { ...strict, description: 'The server for clients and browsers' },
    ),
    peers: Optional(
      Type.Array(
        Type.Object(
          {
            name: text('The name of the peer in the ledger', 63),
            peerId: text('libp2p peer id, which authenticates the peer when the node connects', 128),
            addresses: Multiaddrs('Where the peer listens'),
          },
          strict,
        ),
        {
          maxItems: VALIDATORS_MAX,
          description:
            'Peer addresses, for when those in the ledger are outdated. The node tries both. Membership is still decided by the ledger alone',
        },
      ),
    ),
    logLevel: Optional(
      Type.Enum([...LOG_LEVELS], { default: 'info', description: 'The lowest level to log' }),
    ),
    scrubHours: Optional(
      Type.Integer({
        minimum: 1,
        maximum: 500,
        default: SCRUB_HOURS,
        description: 'The longest time between two scrubs of the store. A small store is scrubbed more often',
      }),
    ),
    archive: Optional(
      Type.Object(
        {
          to: text(
            'A bucket as s3://BUCKET/PREFIX, the URL of an Azure container, or a directory relative to the data directory',
            2_048,
          ),
          keepMiB: Optional(
            Type.Integer({
              minimum: 1,
              maximum: 2 ** 30,
              default: ARCHIVE_KEEP_MIB,
              description: 'How much of the newest archived blocks also stays on the local disk',
            }),
          ),
        },
        {
          ...strict,
          description: 'Where the node moves final blocks. Without it, all stay on the local disk',
        },
      ),
    ),
    verifier: Optional(
      Type.Enum([...VERIFIERS], {
        default: 'wasm',
        description: 'Implementation that verifies ML-DSA signatures; openssl is several times slower',
      }),
    ),
  },
  { description: 'The settings of a node' },
)

/** A configuration as somebody wrote it. */
export class ConfigFile {
  readonly value: JsonObject
  readonly #text: YamlText

  /** Throws FormatError. */
  constructor(bytes: Uint8Array) {
    if (bytes.length > CONFIG_BYTES_MAX)
      throw new FormatError(
        'too-large',
        `It has ${bytes.length} bytes, but at most ${CONFIG_BYTES_MAX} are read.`,
      )
    this.#text = parseYaml(editedText(bytes))
    if (!isObject(this.#text.value))
      throw new FormatError(
        'bad-field',
        'It must have settings, each as "name: value". See "qat node config explain".',
      )
    this.value = this.#text.value
  }

  /** Returns the settings if they match the schema. Throws FormatError, which names the line and the field. */
  check<S extends TObject>(schema: S): Static<S> {
    this.#refuse(schemaFault(schema, this.value))
    return this.value as Static<S>
  }

  /** Checks one setting, if the file has it. Throws as `check`. */
  checkSection(name: string, schema: TObject): void {
    const section = this.value[name]
    if (section !== undefined) this.#refuse(schemaFault(schema, section, [name]))
  }

  #refuse(fault: SchemaFault | undefined): void {
    if (fault) throw new FormatError('bad-field', `Line ${this.#text.lineOf(fault.path)}: ${fault.why}`)
  }
}

/** Checks the node's own settings, and not those of features. Throws FormatError. */
export function nodeSettings(file: ConfigFile): NodeSettings {
  const settings = file.check(NodeSettings)
  for (const { name } of settings.peers ?? []) checkMemberName(name)
  proxiesIn(settings.rpc.trustProxy ?? [])
  return settings
}
