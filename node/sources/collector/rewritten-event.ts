/** The event by which a node records that a log file no longer begins with the lines that it had read. */
import { randomUUID } from 'node:crypto'
import type { JsonObject } from '../../../src/json.ts'
import type { LogConfig } from './config.ts'

export const REWRITTEN_TYPE = 'dev.quantum-audit-trail.log.rewritten.v1'

/** @param digests of what was read, and of lines that the file still has, by which `qat source collector verify` recognizes it */
export function rewrittenEvent(
  { name: kind, source }: LogConfig,
  node: string,
  file: string,
  lines: number,
  digests: { readonly chain: string; readonly kept: string[] } | undefined,
): JsonObject {
  return {
    specversion: '1.0',
    // Nobody can record an event with this id first.
    id: randomUUID(),
    source,
    type: REWRITTEN_TYPE,
    subject: source,
    datacontenttype: 'application/json',
    data: { kind, node, file, lines, ...digests },
  }
}
