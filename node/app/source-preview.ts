/** What a sample would become in the ledger. It takes the steps of a node with keys that are thrown away, and writes nothing. */
import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { Type } from 'typebox'
import { QatError } from '../../src/errors.ts'
import { sameJson } from '../../src/exact-json.ts'
import type { JsonObject } from '../../src/json.ts'
import { sealedFields } from '../../src/ledger/sealed.ts'
import { draftOf } from '../client/seal-events.ts'
import { loadSealRules, ruleFor, type SealRule } from '../client/seal-rules.ts'
import { checkConfig, FILES, readConfigFile } from '../folder/layout.ts'
import { VaultConfig } from '../kernel/seal-config.ts'
import { untimely } from '../ledger/intake/event-time.ts'
import { stampEvent } from '../ledger/intake/gateway.ts'
import { OperationError } from '../platform/operation-error.ts'
import { CollectorConfig, readLogs } from '../sources/collector/config.ts'
import { previewLog } from '../sources/collector/preview.ts'
import { hasKeyedId } from '../sources/common/digests.ts'
import type { Mapping } from '../sources/common/mapping.ts'
import { PostgresConfig, readOutboxes } from '../sources/postgres/config.ts'
import { previewRows } from '../sources/postgres/preview.ts'
import { openConnector, type SenderConfig, WebhooksConfig } from '../sources/webhooks/config.ts'
import { nameOf } from '../sources/webhooks/inbox.ts'
import { previewDelivery } from '../sources/webhooks/preview.ts'

export interface Sample {
  readonly name: string
  readonly body: Uint8Array
  readonly headers: Readonly<Record<string, string>>
}

export interface PreviewedRecord {
  /** With its values in clear, or the substitute if its rule does not fit. */
  readonly event: JsonObject
  /** JSON Pointers into `data`. */
  readonly encrypted: readonly string[]
  /** Whose erasure makes them unreadable. */
  readonly dataSubject?: string
  readonly problems: readonly string[]
}

export interface Preview {
  readonly ok: boolean
  readonly for: string
  readonly records: readonly PreviewedRecord[]
  readonly warnings: readonly string[]
}

type Read = ReturnType<typeof previewDelivery>

interface Source {
  /** The first is the full one. */
  readonly names: readonly string[]
  /** The setting `source`, whose text names no person. */
  readonly pattern: string
  readonly mapping: Mapping | undefined
  read(sample: Sample, rules: readonly SealRule[], key: Uint8Array): Read | Promise<Read>
}

/** The other sections do not matter here, so a file with only these will do. */
const Settings = Type.Partial(
  Type.Object({
    webhooks: WebhooksConfig,
    collector: CollectorConfig,
    postgres: PostgresConfig,
    vault: VaultConfig,
  }),
)
const PSEUDONYM = 'person:(pseudonym)'
const ANYBODY = { name: 'preview', sources: ['*'], types: ['*'] }

/** @param wanted the name of a webhook, stream or outbox table, or the `from` of a log */
export async function previewSample(
  dir: string,
  wanted: string | undefined,
  sample: Sample,
): Promise<Preview> {
  const { sources, rules } = await sourcesIn(dir)
  const [source, ...others] = sources.filter(({ names }) => wanted === undefined || names.includes(wanted))
  if (!source || others.length > 0) {
    const all = sources.map(({ names }) => names[0]).join(', ')
    const none = `${join(dir, FILES.config)} has no webhook, stream or log.`
    throw new OperationError('usage', all ? `Give --for with one of: ${all}.` : none)
  }
  const read = await source.read(sample, rules, randomBytes(32))
  if (read.length === 0) throw new OperationError('file', `${sample.name} has no records.`)
  const firsts = new Map(read.map(({ event }, i) => [nameOf(event), i] as const).reverse())
  const records = read.map(({ event, fault }) => {
    const first = firsts.get(nameOf(event))!
    const reused = sameJson(event, read[first]!.event)
      ? []
      : [`Record ${first + 1} has the same id, but other content.`]
    const { problems, ...record } = underRules(event, rules, source.pattern)
    return { ...record, problems: [...(fault ? [fault.message] : []), ...problems, ...reused] }
  })
  const events = read.flatMap(({ event, fault }) => (fault ? [] : [event]))
  return {
    ok: records.every(({ problems }) => problems.length === 0),
    for: source.names[0]!,
    records,
    warnings: events.length === 0 ? [] : warningsAbout(events, source.mapping, rules),
  }
}

async function sourcesIn(
  dir: string,
): Promise<{ readonly sources: Source[]; readonly rules: readonly SealRule[] }> {
  const file = await readConfigFile(dir)
  const {
    webhooks = {},
    collector = { logs: [] },
    postgres = { outboxes: [] },
    vault,
  } = checkConfig(dir, () => file.check(Settings))
  const sender = (kind: string, config: SenderConfig & { readonly name: string }): Source => {
    const name = `${kind}/${config.name}`
    const refuse = (why: string) =>
      new OperationError('file', `${join(dir, FILES.config)} is not usable: ${name}: ${why}`)
    const connector = openConnector(dir, config, refuse)
    const hook = { name, connector, source: config.source, fields: config.fields ?? [] }
    return {
      names: [name, config.name],
      pattern: config.source,
      mapping: connector.mapping,
      read: (...all) => previewDelivery(hook, ...all),
    }
  }
  const logs = readLogs(dir, collector).map(
    (log, i): Source => ({
      names: [collector.logs[i]!.from, log.from],
      pattern: log.source,
      mapping: 'mapping' in log.kind ? log.kind.mapping : undefined,
      read: (...all) => previewLog(log, ...all),
    }),
  )
  const tables = readOutboxes(dir, postgres).map(
    (outbox): Source => ({
      names: [outbox.table, outbox.source],
      pattern: outbox.source,
      mapping: outbox.mapping,
      read: ({ body }) => previewRows(outbox, body),
    }),
  )
  const { hooks = [], streams = [] } = webhooks
  return {
    sources: [
      ...hooks.map((hook) => sender('webhook', hook)),
      ...streams.map((each) => sender('stream', each)),
      ...logs,
      ...tables,
    ],
    rules: await loadSealRules(dir, vault?.rules),
  }
}

function underRules(event: JsonObject, rules: readonly SealRule[], pattern: string): PreviewedRecord {
  const draft = draftOf(event, rules, Date.now(), [pattern])
  if (!draft) return { event, encrypted: [], problems: refusalsOf(event) }
  const key = { id: randomBytes(32).toString('hex'), bytes: randomBytes(32) }
  const { event: sealed, fault } = draft.seal({ key, pseudonym: draft.owner.pseudonym && PSEUDONYM })
  return {
    event: { ...sealed, data: fault ? { ...(sealed.data as JsonObject), original: event } : event.data! },
    encrypted: sealedFields(sealed).map(({ pointer }) => pointer),
    dataSubject: draft.owner.subject,
    problems: [...(fault ? [fault.message] : []), ...refusalsOf(sealed)],
  }
}

function refusalsOf(event: JsonObject): string[] {
  try {
    const { claim } = stampEvent(event, ANYBODY, 'preview.example/ledger', Date.now())
    const error = untimely([claim], Date.now())
    return error ? [error.message] : []
  } catch (error) {
    if (error instanceof QatError) return [error.message]
    throw error
  }
}

function warningsAbout(
  events: readonly JsonObject[],
  mapping: Mapping | undefined,
  rules: readonly SealRule[],
): string[] {
  const warnings = [...(mapping?.fields ?? [])]
    .filter(([name]) => !events.some((event) => name in event || name in (event.data as JsonObject)))
    .map(([name, { from }]) => `No record has "${name}" at ${from}.`)
  const types = new Set(events.filter((event) => !ruleFor(event, rules)).map(({ type }) => type))
  if (rules.length === 0) warnings.push('qat.yaml has no "vault.rules", so everything stays in clear.')
  else if (types.size > 0)
    warnings.push(`No rule matches these types, which stay in clear: ${[...types].join(', ')}.`)
  if (events.some(hasKeyedId))
    warnings.push(
      "Records without an id get a keyed digest as their id, with which the node's operator can test a guess.",
    )
  return warnings
}
