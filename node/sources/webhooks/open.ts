/** Opens the feature on a node that has webhooks or streams. */
import { isDeepStrictEqual } from 'node:util'
import type { Static } from 'typebox'
import { errorMessage } from '../../../src/errors.ts'
import { corruptFileText } from '../../folder/fingerprints.ts'
import type { Kernel } from '../../kernel/kernel.ts'
import type { OpenFeature } from '../../plugin/feature.ts'
import { openSenders, type Senders, type WebhooksConfig } from './config.ts'
import { take } from './desk.ts'
import { startRedelivery } from './github-redelivery.ts'
import { openInbox } from './inbox.ts'
import { meterInbox, meterStreams } from './meters.ts'
import { webhookMethods } from './methods.ts'
import type { Received } from './receive.ts'
import { Recorder } from './recorder.ts'
import { webhookRoutes } from './routes.ts'
import { digestKeys } from './seal-delivery.ts'
import { findingsFollower } from './sonarqube-findings.ts'
import type { StreamPorts } from './streams.ts'

/** How long a delivery that the ledger has may stay in the files of the inbox. */
const PURGE_MS = 10_000

/** Asks GitHub for what was missed, and reads streams, until `signal` aborts. Resolves when no stream is read any more. */
async function ask(
  { hooks, streams }: Senders,
  ports: StreamPorts & Pick<Kernel, 'dir'>,
  signal: AbortSignal,
): Promise<void> {
  const repeated = hooks.flatMap(({ name, redeliver }) => (redeliver ? [{ name, ...redeliver }] : []))
  await Promise.all([
    startRedelivery(repeated, ports, signal),
    // Few nodes read streams.
    streams.length > 0 &&
      import('./streams.ts').then(({ startStreams }) => startStreams(streams, ports, signal)),
  ])
}

const findingsOf = ({ hooks }: Senders) =>
  hooks.flatMap(({ name, source, findings }) => (findings ? [{ name, source, findings }] : []))

/** What comes from other files than qat.yaml. */
const filesOf = ({ hooks, streams }: Senders) => [
  hooks.map(({ secrets, redeliver }) => ({ secrets, redeliver })),
  [...hooks, ...streams].map(({ connector }) => connector.mapping?.written),
]

const disabledText = (name: string): string =>
  `The webhook ${name} is disabled, because its secret is corrupt. Restore the file that the node's log names, and run "qat node reload".`

export async function open(
  kernel: Kernel,
  config: Static<typeof WebhooksConfig>,
): Promise<OpenFeature<typeof WebhooksConfig>> {
  let settings = config
  let senders = await openSenders(kernel.dir, settings, process.env)
  for (const { name, corruptSecret } of senders.hooks) {
    if (!corruptSecret) continue
    const error = `${corruptFileText(corruptSecret)} Then run "qat node reload".`
    kernel.logger.error({ hook: name, error }, 'a webhook is disabled, because its secret is corrupt')
  }
  kernel.warnBy(() =>
    senders.hooks.flatMap(({ name, corruptSecret }) => (corruptSecret ? [disabledText(name)] : [])),
  )
  const inbox = await openInbox(kernel)
  meterInbox(inbox, kernel)
  const recorder = new Recorder(inbox, kernel)
  let recording: Promise<void> | undefined
  let asking = Promise.resolve()
  let askAgain = () => {}
  const { dir, clock, logger, meters, sealRules, sealEvents } = kernel
  const sealing = { sealRules, sealEvents, digestKey: digestKeys(dir, () => senders.hooks) }
  const record = async (received: Received) => {
    const taken = await take(received, inbox, kernel, sealing)
    recorder.arrived()
    return taken
  }
  const ports = { dir, clock, logger, meters, sealRules, take: record, messages: meterStreams(kernel) }
  const findingsFollowers = () => findingsOf(senders).map((hook) => findingsFollower(hook, kernel, record))
  let followers = findingsFollowers()
  return {
    methods: webhookMethods(inbox, recorder),
    routes: webhookRoutes(() => senders.hooks, kernel, record),
    followers: () => followers,
    start(signal) {
      recording = recorder.run(signal)
      void inbox.purge()
      const stopPurging = clock.every(PURGE_MS, () => void inbox.purge())
      signal.addEventListener('abort', stopPurging, { once: true })
      let present = new AbortController()
      askAgain = () => {
        present.abort()
        present = new AbortController()
        const until = AbortSignal.any([signal, present.signal])
        asking = asking
          .then(() => ask(senders, ports, until))
          .catch((error: unknown) => logger.error({ error: errorMessage(error) }, 'streams are not read'))
      }
      askAgain()
    },
    async reload(changed = {}) {
      const next = await openSenders(kernel.dir, changed, process.env)
      const isSame =
        isDeepStrictEqual(changed, settings) && isDeepStrictEqual(filesOf(next), filesOf(senders))
      if (isSame) return 'unchanged'
      return () => {
        const hasOtherFindings = !isDeepStrictEqual(findingsOf(next), findingsOf(senders))
        settings = changed
        senders = next
        if (hasOtherFindings) followers = findingsFollowers()
        askAgain()
      }
    },
    async close() {
      await Promise.all([recording, asking])
      await inbox.close()
    },
  }
}
