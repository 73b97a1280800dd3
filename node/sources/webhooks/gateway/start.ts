/** Starts a gateway: its configuration, its spool, its server, and the forwarding to nodes. */

import { join } from 'node:path'
import { Type } from 'typebox'
import { needPinnedPolicy } from '../../../client/pinned-policies.ts'
import { ledgerOf, readReply } from '../../../client/replies.ts'
import { askUntil } from '../../../client/rpc.ts'
import { loadSealRules } from '../../../client/seal-rules.ts'
import { openNamedKey } from '../../../client/sign-input.ts'
import type { Passphrase } from '../../../crypto/keyfile.ts'
import { checkConfig, FILES, FolderError, readConfigFile } from '../../../folder/layout.ts'
import { VaultConfig } from '../../../kernel/seal-config.ts'
import type { EventVerdict } from '../../../kernel/service.ts'
import { boundedLog } from '../../../platform/bounded-log.ts'
import { systemClock } from '../../../platform/clock.ts'
import { createLogger } from '../../../platform/logger.ts'
import { createMeters } from '../../../platform/metrics.ts'
import type { IsProxy } from '../../../platform/proxies.ts'
import { Spool } from '../../../spool/spool.ts'
import { digestKeyIn } from '../../common/digests.ts'
import { openHooks, openStreams, WebhooksConfig } from '../config.ts'
import { startRedelivery } from '../github-redelivery.ts'
import { type Keep, keepAll } from '../keep-all.ts'
import { meterStreams } from '../meters.ts'
import type { Hook, Received } from '../receive.ts'
import { webhookRoutes } from '../routes.ts'
import { digestKeys } from '../seal-delivery.ts'
import type { Stream } from '../stream-desk.ts'
import { startStreams } from '../streams.ts'
import type { Senders } from './conflicts.ts'
import { Forwarder } from './forwarder.ts'
import { gatewaySealer } from './sealer.ts'
import { createGatewayServer } from './server.ts'
import { SourceOrder } from './source-order.ts'

export interface GatewayOptions {
  readonly dir: string
  /** File of the private key. */
  readonly key: string
  /** By default the passphrase of the key comes from the environment. */
  readonly passphraseFor?: (path: string) => Promise<Passphrase>
  readonly nodes: readonly string[]
  readonly ledger?: string | undefined
  /** The file of the trust policy, which proves the readers of encrypted fields. By default, the pinned one. */
  readonly policy?: string | undefined
  readonly listen: { readonly host: string; readonly port: number }
  readonly isProxy: IsProxy
  readonly logLevel: string
}

export interface RunningGateway {
  readonly url: string
  stop(): Promise<void>
}

/** The settings of a gateway are in qat.yaml, as those of a node. */
const GatewaySettings = Type.Object(
  { webhooks: WebhooksConfig, vault: Type.Optional(VaultConfig) },
  { additionalProperties: false },
)
const ASK_MS = 5_000

export async function startGateway(settings: GatewayOptions): Promise<RunningGateway> {
  const { dir, nodes, listen, isProxy } = settings
  const file = await readConfigFile(dir)
  const { webhooks: config, vault } = checkConfig(dir, () => file.check(GatewaySettings))
  const hooks = await openHooks(dir, config, process.env)
  const rules = await loadSealRules(dir, vault?.rules)
  const streams = openStreams(dir, config)
  if (hooks.some(({ findings }) => findings)) {
    const why = '"findings" needs a node, because it follows the ledger. Give it to the webhook of a node.'
    throw new FolderError('folder-damaged', `${join(dir, FILES.config)} is not usable: ${why}`)
  }
  const signer = await openNamedKey(settings.key, settings.passphraseFor)
  const spool = new Spool(join(dir, 'spool'))
  const ledger = settings.ledger ?? (await spool.ledgerAt(nodes[0]!)) ?? (await askLedger(spool, nodes[0]!))
  const clock = systemClock
  const logger = boundedLog(createLogger('gateway', settings.logLevel), clock.elapsed)
  const senders: Senders = new Map<string, Hook | Stream>([
    ...hooks.map((hook) => [`webhook/${hook.name}`, hook] as const),
    ...streams.map((stream) => [`stream/${stream.name}`, stream] as const),
  ])
  const forwarder = new Forwarder({ spool, ledger, signer, nodes, senders, clock, logger })
  const order = new SourceOrder()
  const keep: Keep = async (received, clear) => {
    const { events } = received
    const leave = await order.enter(events)
    const answers = await forwarder.submitEvents(received, clear).finally(leave)
    return answers.map((answer): EventVerdict => {
      if ('error' in answer) return answer
      return answer.duplicate ? { duplicate: true } : undefined
    })
  }
  const { policy } = settings
  if (vault && policy === undefined) await needPinnedPolicy(ledger, '"vault.rules" needs a trust policy.')
  const secret = vault && (await digestKeyIn(dir)())
  const sealEvents = gatewaySealer({ rules, policy, secret, spool, ledger, signer, nodes, logger })
  const sealRules = () => rules
  const sealing = { sealRules, sealEvents, digestKey: digestKeys(dir, () => hooks) }
  const take = (received: Received) => keepAll(received, keep, sealing)
  const ports = { clock, logger, sealRules, meters: createMeters({}) }
  const routes = webhookRoutes(() => hooks, ports, take)
  const app = await createGatewayServer(routes, isProxy, logger)
  const url = await app.listen(listen)
  const ending = new AbortController()
  const repeated = hooks.flatMap(({ name, redeliver }) => (redeliver ? [{ name, ...redeliver }] : []))
  const running = Promise.all([
    forwarder.run(ending.signal),
    startStreams(streams, { ...ports, take, messages: meterStreams(ports) }, ending.signal),
    startRedelivery(repeated, { ...ports, dir }, ending.signal),
  ])
  return {
    url,
    async stop() {
      await app.close()
      ending.abort()
      await running
    },
  }
}

async function askLedger(spool: Spool, rpc: string): Promise<string> {
  const ledger = readReply(await askUntil({ rpc }, 'access.get', () => ({}), ASK_MS), ledgerOf)
  await spool.rememberLedger(rpc, ledger)
  return ledger
}
