/** Takes events from systems that cannot sign entries themselves: each proves itself to the node, which signs. */
import { feature } from '../../plugin/feature.ts'
import { purgeUnusedInbox } from './inbox.ts'

export const webhooks = feature({
  name: 'webhooks',
  config: async () => (await import('./config.ts')).WebhooksConfig,
  // The command does not see the environment of the node.
  check: async (dir, config) => (await import('./config.ts')).openSenders(dir, config),
  async open(kernel, config) {
    if (!config) return { start: () => purgeUnusedInbox(kernel) }
    return (await import('./open.ts')).open(kernel, config)
  },
})
