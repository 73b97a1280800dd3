/** Moves the rows of outbox tables in PostgreSQL into the ledger. */
import { feature } from '../../plugin/feature.ts'
import { UNREADABLE_ROW_TYPE } from './unreadable-row.ts'

export const postgres = feature({
  name: 'postgres',
  config: async () => (await import('./config.ts')).PostgresConfig,
  events: {
    [UNREADABLE_ROW_TYPE]: 'A row of an outbox table cannot become an event, and stays in the table',
  },
  check: async (dir, config) => (await import('./config.ts')).readOutboxes(dir, config),
  async open(kernel, config) {
    const outboxes = config ? (await import('./config.ts')).readOutboxes(kernel.dir, config) : []
    if (outboxes.length === 0) return {}
    const [{ OutboxSource }, { openSources }] = await Promise.all([
      import('./outbox-source.ts'),
      import('../../plugin/ledger-sources.ts'),
    ])
    return openSources(
      kernel,
      'postgres',
      outboxes.map((each) => new OutboxSource(each)),
    )
  },
})
