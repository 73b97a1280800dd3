/** Records who reads the entries that auditors have marked as sensitive, and optionally who reads the ledger at all. */
import { Type } from 'typebox'
import { feature } from '../../plugin/feature.ts'
import { sensitiveMethods } from './methods.ts'
import { Sensitive } from './sensitive.ts'
import { SENSITIVE_TYPES } from './sensitive-event.ts'

export const sensitive = feature({
  name: 'sensitive',
  config: Type.Object(
    {
      recordReaders: Type.Optional(
        Type.Boolean({
          default: false,
          description: 'Record everybody who reads or counts entries on this node, once an hour',
        }),
      ),
    },
    { additionalProperties: false, description: 'The record of who reads the ledger' },
  ),
  events: {
    [SENSITIVE_TYPES.marked]: 'An entry was marked as sensitive',
    [SENSITIVE_TYPES.unmarked]: 'The mark was removed',
    [SENSITIVE_TYPES.read]: 'A sensitive entry was read',
    [SENSITIVE_TYPES.queried]: 'A reader made the first read of this hour on a node',
  },
  async open(kernel, config) {
    let settings = config
    const entries = new Sensitive(kernel)
    kernel.sensitiveBy(() => entries.indexes())
    return {
      methods: sensitiveMethods(entries, kernel),
      onShow: entries.onShow,
      onReader: (visitor) => (settings?.recordReaders ? entries.onReader(visitor) : undefined),
      async reload(next) {
        if (next?.recordReaders === settings?.recordReaders) return 'unchanged'
        return () => {
          settings = next
        }
      },
    }
  },
})
