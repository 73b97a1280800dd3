/** The events of a log, and what a node may record for it. */
import { hash } from 'node:crypto'
import type { JsonObject } from '../../../src/json.ts'
import { matches } from '../../../src/ledger/pattern.ts'
import { COLLECTORS } from '../../api/reporter.ts'
import { ruleFor, type SealRule, sealsSource } from '../../client/seal-rules.ts'
import type { LedgerSource } from '../../plugin/ledger-sources.ts'
import { readableEvent } from '../../plugin/readable-event.ts'
import { type DigestKey, keyedDigest, withoutDigests } from '../common/digests.ts'
import { loggedEvent } from '../common/event.ts'
import type { MappedRecord } from '../common/mapping.ts'
import type { LogConfig } from './config.ts'
import { mapLine } from './json-log.ts'
import type { LogKind } from './kinds/kind.ts'
import type { Line } from './lines.ts'
import { REWRITTEN_TYPE } from './rewritten-event.ts'

export interface NumberedLine extends Omit<Line, 'end'> {
  /** Among the lines of its file that are not empty, from 1. Records of an API have none. */
  readonly number?: number
}

export interface LineEvent extends MappedRecord {
  /** The event has nothing of the line's content. */
  readonly isUnreadable?: true
  /** Rules may encrypt the line's content, so the event has no digest of it. */
  readonly isPrivate?: true
}

/** The same for the same line, so that the ledger takes it once, also from several nodes. */
export async function eventOfLine(
  line: NumberedLine,
  config: LogConfig,
  rules: readonly SealRule[],
  key: () => Promise<DigestKey>,
): Promise<LineEvent> {
  const { kind, source } = config
  const found = 'mapping' in kind ? mapLine(line, kind.mapping, source) : readLine(line, kind, source)
  const { event, isUnreadable } = found
  const isPrivate = isUnreadable || 'mapping' in kind ? isPrivateLog(config, rules) : ruleFor(event, rules)
  if (!isPrivate) return found
  const digest = line.sha256.slice(0, 32)
  let id = String(event.id)
  if (id.includes(digest)) id = id.replace(digest, idByPlace(event, line) ?? keyedDigest(await key(), digest))
  return { ...found, event: withoutDigests(event, id), isPrivate: true }
}

function readLine({ record, sha256 }: NumberedLine, kind: LogKind, source: string): LineEvent {
  const event = record && readableEvent(() => loggedEvent(kind.happeningOf(record, source), sha256))
  // The ledger refuses an event for which this log may not speak.
  if (event && matches(`${source}*`, String(event.source))) return { event }
  const unreadable = { source, type: `${kind.types}unreadable`, subject: source, data: {} }
  return { event: loggedEvent(unreadable, sha256), isUnreadable: true }
}

/** All nodes agree on it without a key. The time tells the lines of one file from those of the next. */
function idByPlace({ type, time }: JsonObject, { number }: NumberedLine): string | undefined {
  if (time === undefined || number === undefined) return undefined
  return hash('sha256', JSON.stringify([number, type, time])).slice(0, 32)
}

const sourcesOf = ({ kind, source }: LogConfig): string => ('mapping' in kind ? source : `${source}*`)

export function isPrivateLog(config: LogConfig, rules: readonly SealRule[]): boolean {
  return sealsSource(rules, sourcesOf(config))
}

export function sourceFacts(config: LogConfig): Omit<LedgerSource, 'read'> {
  const types = [`${config.kind.types}*`, REWRITTEN_TYPE]
  return {
    name: config.from,
    failure: 'a log cannot be read now',
    principal: { name: COLLECTORS.logs, sources: [sourcesOf(config)], types },
  }
}
