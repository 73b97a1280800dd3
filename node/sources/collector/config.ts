/** The member `collector` of qat.yaml: the logs of other systems that this node brings into the ledger. */
import { join, resolve } from 'node:path'
import { type Static, Type } from 'typebox'
import { errorMessage } from '../../../src/errors.ts'
import { isUriReference } from '../../../src/ledger/uri.ts'
import { FILES, FolderError } from '../../folder/layout.ts'
import { RawConfig } from '../../kernel/raw-records.ts'
import { day, text } from '../../platform/setting.ts'
import { isSafeForTokens } from '../../rpc/host.ts'
import { loadMapping, MappingSetting } from '../common/mapping.ts'
import { JSON_KIND } from './json-log.ts'
import { azureMonitor } from './kinds/azure-monitor.ts'
import { googleCloudAudit } from './kinds/google-cloud-audit.ts'
import { keycloak } from './kinds/keycloak.ts'
import type { LogKind, MappedKind } from './kinds/kind.ts'
import { kubernetesAudit } from './kinds/kubernetes-audit.ts'
import { okta } from './kinds/okta.ts'
import { vault } from './kinds/vault.ts'

export const KINDS: Readonly<Record<string, LogKind>> = {
  'azure-monitor': azureMonitor,
  'google-cloud-audit': googleCloudAudit,
  keycloak,
  'kubernetes-audit': kubernetesAudit,
  okta,
  vault,
}

export const CollectorConfig = Type.Object(
  {
    logs: Type.Array(
      Type.Object(
        {
          kind: Type.Enum([...Object.keys(KINDS), JSON_KIND], {
            description: 'The system that writes the log, or json for any other',
          }),
          from: text(
            "A file or directory relative to the node's data directory, or the URL of a container or of Okta",
          ),
          source: Type.Optional(text('The source of the events, for logs that do not name one')),
          since: Type.Optional(day('First day to read, such as 2026-03-01 (default: all available days)')),
          mapping: Type.Optional(MappingSetting),
          raw: Type.Optional(RawConfig),
        },
        { additionalProperties: false },
      ),
      { maxItems: 64, description: 'The logs' },
    ),
  },
  {
    additionalProperties: false,
    description: 'Cloud and server logs that this node records in the ledger',
  },
)

export interface LogConfig {
  /** Of its kind. */
  readonly name: string
  readonly kind: LogKind | MappedKind
  /** An absolute path, or an address. */
  readonly from: string
  /** It is read by the API of Okta at this address. */
  readonly isOkta: boolean
  readonly source: string
  /** Empty if all days count. */
  readonly since: string
  readonly raw: Static<typeof RawConfig> | undefined
}

/** Throws FolderError, which names the file and the field. */
export function readLogs(dir: string, { logs }: Static<typeof CollectorConfig>): readonly LogConfig[] {
  return logs.map(({ kind: name, from, source, since = '', raw, mapping }, i) => {
    const unusable = (why: string) =>
      new FolderError(
        'folder-damaged',
        `${join(dir, FILES.config)} is not usable: "collector.logs[${i}]": ${why}`,
      )
    if ((name === JSON_KIND) !== (mapping !== undefined))
      throw unusable('The kind json needs "mapping", and no other kind takes it.')
    let kind: LogConfig['kind']
    try {
      kind = mapping ? { types: '', source: undefined, mapping: loadMapping(dir, mapping) } : KINDS[name]!
    } catch (error) {
      throw unusable(errorMessage(error))
    }
    const isAddress = /^https?:\/\//.test(from)
    const place = isAddress ? from.replace(/\/+$/, '') : resolve(dir, from)
    const isOkta = isAddress && kind === okta
    const speaker = source ?? (isOkta ? place : kind.source)
    const refuse = (why: string) => unusable(`${why} such as "https://k8s.example".`)
    if (speaker === undefined)
      throw refuse(`A log of the kind ${name} does not say where it is from. Add "source",`)
    if (!isUriReference(speaker)) throw refuse('"source" must be an address,')
    if (isOkta && !isSafeForTokens(place)) throw refuse('"from" must be the address of your organization,')
    return { name, kind, from: place, isOkta, source: speaker, since, raw }
  })
}
