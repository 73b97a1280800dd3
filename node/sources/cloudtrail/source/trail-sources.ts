/** The sources of a trail: one looks for new files, and another listens to the queue that names them. */
import { COLLECTORS } from '../../../api/reporter.ts'
import type { Kernel } from '../../../kernel/kernel.ts'
import type { LedgerSource } from '../../../plugin/ledger-sources.ts'
import { CLOUDTRAIL } from '../../common/cloudtrail-record.ts'
import { KeyRing, readKeyFile } from '../files/key-ring.ts'
import { openTrail } from '../files/open.ts'
import type { TrailConfig } from './config.ts'
import { TrailQueue } from './queue.ts'
import { Trail } from './trail.ts'

const COMMON = {
  principal: { name: COLLECTORS.cloudtrail, sources: ['arn:*'], types: [`${CLOUDTRAIL}*`] },
  failure: 'a CloudTrail trail cannot be read',
}
/** CloudTrail delivers every five minutes. */
const LOOK_MS = 60_000
/** With a queue, the node still looks, because messages may get lost. */
const LOOK_BESIDE_QUEUE_MS = 3_600_000

export function trailSources(config: TrailConfig, kernel: Pick<Kernel, 'clock' | 'logger'>): LedgerSource[] {
  const { from, keys, queue: url } = config
  const trail = untilOpen(async () => {
    const ring = new KeyRing(keys === undefined ? undefined : await readKeyFile(keys))
    return new Trail({ ...config, store: await openTrail(from), keys: ring, kernel })
  })
  const files: LedgerSource = {
    ...COMMON,
    name: from,
    async read(pass) {
      let isComplete = true
      const fail = (part: string, error: unknown) => {
        isComplete = false
        pass.fail(part, error)
      }
      await (await trail()).look({ ...pass, fail })
      return url !== undefined && isComplete ? LOOK_BESIDE_QUEUE_MS : LOOK_MS
    },
  }
  if (url === undefined) return [files]
  const queue = untilOpen(() => TrailQueue.open(url))
  const messages: LedgerSource = {
    ...COMMON,
    name: url,
    async read(pass) {
      const opened = await trail()
      await (await queue()).receive(pass, (news) => opened.news(pass, news))
      return 0
    },
  }
  return [files, messages]
}

/** Keeps the first result, and tries again after a failure. */
function untilOpen<T>(open: () => Promise<T>): () => Promise<T> {
  let opened: Promise<T> | undefined
  return () => {
    opened ??= open().catch((error: unknown) => {
      opened = undefined
      throw error
    })
    return opened
  }
}
