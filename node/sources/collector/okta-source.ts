/** Imports the System Log of an Okta organization page by page. The cursor is the link to the next page. */
import { hash } from 'node:crypto'
import { isObject } from '../../../src/json.ts'
import type { LedgerSource } from '../../plugin/ledger-sources.ts'
import type { LogConfig } from './config.ts'
import { sourceFacts } from './events.ts'
import { firstLink, isBadLink, pageAt } from './okta-log.ts'
import { type LogPorts, linePreparer } from './prepare-line.ts'

/** Okta's rate limits count the requests of a minute. */
const EVERY_MS = 30_000
const RETRY_MS = { min: 10_000, max: 60_000 }

export function oktaSource(config: LogConfig, kernel: LogPorts): LedgerSource {
  const { from, since } = config
  const prepare = linePreparer(config, kernel)
  // With another first day, the node reads the log again.
  const cursor = `${from} since ${since}`
  return {
    ...sourceFacts(config),
    retryMs: RETRY_MS,
    async read({ out, clock, signal }) {
      const link = (await out.cursors.get(cursor)) || firstLink(from, since, clock.now())
      const page = await pageAt(link, signal).catch(async (error: unknown) => {
        // The next pass begins again, and the ledger takes no event twice.
        if (isBadLink(error)) await out.cursors.set(cursor, '')
        throw error
      })
      const found = page.records.map((value) => {
        const text = JSON.stringify(value)
        const record = isObject(value) ? value : undefined
        return prepare({ text, record, sha256: hash('sha256', text) }, from)
      })
      await out.record(await Promise.all(found))
      await out.cursors.set(cursor, page.next)
      return found.length > 0 ? 0 : EVERY_MS
    },
  }
}
