/** RFC 3161 time stamps as a feature of a node: outside authorities confirm when its certificates existed. */
import { join } from 'node:path'
import { STAMP_EVENTS } from '../../../src/light/anchors.ts'
import { FILES, FolderError } from '../../folder/layout.ts'
import { feature } from '../../plugin/feature.ts'
import { DEFAULT_INTERVAL_SECONDS, TimestampsConfig } from './config.ts'

/** A node without the setting does not load the ASN.1 library. */
const load = () => import('./authority.ts')

export const timestamps = feature({
  name: 'timestamps',
  config: TimestampsConfig,
  check: async (dir, config) => (await load()).openAuthorities(dir, config),
  events: {
    [STAMP_EVENTS.certificate]: 'A checkpoint certificate that got a time stamp, or a part of it',
    [STAMP_EVENTS.token]: 'The RFC 3161 token of an outside authority for that certificate',
  },
  async open(kernel, config) {
    if (!config) return {}
    const authorities = await (await load()).openAuthorities(kernel.dir, config)
    const { Stamping } = await import('./stamping.ts')
    const stamping = new Stamping(
      kernel,
      authorities,
      1_000 * (config.intervalSeconds ?? DEFAULT_INTERVAL_SECONDS),
    )
    let running: Promise<void> | undefined
    return {
      start(signal) {
        if (kernel.sources.length > 0) {
          const path = join(kernel.dir, FILES.config)
          const message = `${path} is not usable: An observer cannot get time stamps, because it may be behind. Move "timestamps" to a member of the ledger.`
          throw new FolderError('folder-damaged', message, { path })
        }
        running = stamping.run(signal)
      },
      close: () => running,
    }
  },
})
