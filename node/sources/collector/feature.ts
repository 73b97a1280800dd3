/** Brings audit logs of other systems into the ledger, from the files and containers to which they are written, and from Okta. */
import { feature } from '../../plugin/feature.ts'
import { REWRITTEN_TYPE } from './rewritten-event.ts'

export const collector = feature({
  name: 'collector',
  config: async () => (await import('./config.ts')).CollectorConfig,
  events: {
    [REWRITTEN_TYPE]: 'A log file no longer begins with the lines that a node had read; an alert follows',
  },
  check: async (dir, config) => (await import('./config.ts')).readLogs(dir, config),
  async open(kernel, config) {
    const logs = config ? (await import('./config.ts')).readLogs(kernel.dir, config) : []
    if (logs.length === 0) return {}
    const [{ fileSource }, { oktaSource }, { openSources }] = await Promise.all([
      import('./file-source.ts'),
      import('./okta-source.ts'),
      import('../../plugin/ledger-sources.ts'),
    ])
    return openSources(
      kernel,
      'collector',
      logs.map((log) => (log.isOkta ? oktaSource : fileSource)(log, kernel)),
    )
  },
})
