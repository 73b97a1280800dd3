/** Prepares the lines of one log for the ledger, and tells the operator what is left out. */
import type { ToRecord } from '../../kernel/event-recorder.ts'
import type { Kernel } from '../../kernel/kernel.ts'
import { RawRecords } from '../../kernel/raw-records.ts'
import { boundedLog } from '../../platform/bounded-log.ts'
import { digestKeyIn } from '../common/digests.ts'
import type { LogConfig } from './config.ts'
import { eventOfLine, type NumberedLine } from './events.ts'

export type LogPorts = Pick<Kernel, 'clock' | 'logger' | 'dir' | 'sealRules'>
export type PrepareLine = (line: NumberedLine, file: string) => Promise<ToRecord>

export function linePreparer(config: LogConfig, kernel: LogPorts): PrepareLine {
  const { name, from } = config
  const raw = new RawRecords(name, config.raw, kernel)
  const logger = boundedLog(kernel.logger, kernel.clock.elapsed)
  const key = digestKeyIn(kernel.dir)
  return async (line, file) => {
    const { event, fault, isUnreadable, isPrivate } = await eventOfLine(line, config, kernel.sealRules(), key)
    if (fault) {
      const facts = { from, file, line: line.number, code: fault.code, error: fault.message }
      logger.warn(
        facts,
        `a line is recorded ${isUnreadable ? 'as unreadable' : 'without some mapped fields'}`,
      )
    }
    if (!isPrivate) return raw.add(event, line.text, line.record)
    if (config.raw) logger.warn({ from }, 'raw records need a digest, so "vault.rules" overrides "raw"')
    return { event }
  }
}
