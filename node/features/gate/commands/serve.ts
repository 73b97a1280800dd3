/** `qat gate serve`: reads the ledger ahead, and answers the API server of Kubernetes until it is stopped. */
import { errorMessage } from '../../../../src/errors.ts'
import { goOnWithoutOutput, printJson, printText } from '../../../cli/output.ts'
import { stopRequest } from '../../../cli/stop-request.ts'
import type { Group } from '../../../history/groups.ts'
import { boundedLog } from '../../../platform/bounded-log.ts'
import { systemClock } from '../../../platform/clock.ts'
import { createLogger } from '../../../platform/logger.ts'
import { createMeters } from '../../../platform/metrics.ts'
import { OperationError } from '../../../platform/operation-error.ts'
import { systemCode } from '../../../platform/system-code.ts'
import { TlsFiles } from '../../../platform/tls-files.ts'
import { Admission } from '../admission.ts'
import { createAdmissionServer } from '../admission-server.ts'
import { followRules } from '../follow-rules.ts'
import { Gate } from '../gate.ts'
import type { Wanted } from '../gate-log.ts'
import { daysOfAll } from '../gate-rules.ts'
import { selectionOf, unreadGroups } from '../gate-selection.ts'
import { dataFor, loadRules } from '../rules-file.ts'
import { openLog } from './open-log.ts'
import type { LogOptions } from './options.ts'

export interface ServeOptions extends LogOptions {
  readonly policy: string
  readonly trustedRoot?: string
  readonly source: string
  readonly tlsCert: string
  readonly tlsKey: string
  readonly clientCa?: string
  readonly host: string
  readonly port: number
  readonly logLevel: string
}

/** Question and answer are recorded one after the other while the API server waits. */
const RECORD_S = 4
const READ_MS = 2_000

function wantedOf(days: number, groups: readonly Group[], withData: readonly string[]): Wanted {
  const selection = selectionOf(groups)
  return { days, selection, earlier: selection, withData }
}

export async function serve(options: ServeOptions): Promise<void> {
  const { source, host, port, tlsCert: cert, tlsKey: key, clientCa: ca, json } = options
  goOnWithoutOutput()
  const stopped = stopRequest()
  const clock = systemClock
  const unbounded = createLogger('gate', options.logLevel)
  const logger = boundedLog(unbounded, clock.elapsed)
  const rules = await loadRules(options.policy, options.trustedRoot)
  const tls = await TlsFiles.open({
    paths: { cert, key, ...(ca !== undefined && { ca }) },
    clock,
    logger,
    expiry: { use: 'gate', what: 'the TLS certificate of the gate', remedy: `Renew ${cert}` },
  })
  try {
    const logOptions = { ...options, timeout: RECORD_S, json: true } as const
    let days = daysOfAll(rules.rules)
    let groups = unreadGroups(rules.rules, [])
    let withData = dataFor(rules)
    let log = await openLog(logOptions, wantedOf(days, groups, withData), (notice) =>
      unbounded.warn({}, notice),
    )
    let admission = new Admission({ gate: new Gate(log, rules), record: log.record, rules, source, clock })
    const lookAtRules = followRules({
      path: options.policy,
      trustedRoot: options.trustedRoot,
      rules,
      // Only the operator causes these lines, and waits for each.
      logger: unbounded,
      // New rules may need older or other events, and no decision by the old ones holds for them.
      async use(rules) {
        const needed = Math.max(days, daysOfAll(rules.rules))
        const all = [...groups, ...unreadGroups(rules.rules, groups)]
        const data = [...new Set([...withData, ...dataFor(rules)])]
        // Only then: a node could keep stricter rules out by refusing this read.
        if (needed > days || all.length > groups.length || data.length > withData.length)
          log = await log.reopen(wantedOf(needed, all, data))
        days = needed
        groups = all
        withData = data
        admission = new Admission({ gate: new Gate(log, rules), record: log.record, rules, source, clock })
      },
    })
    const meters = createMeters({})
    const readAt = meters.gauge('admission_read_timestamp_seconds', 'When the ledger was last read')
    readAt.set(clock.now() / 1_000)
    const app = createAdmissionServer({
      admission: { review: (asked) => admission.review(asked) },
      tls,
      meters,
      logger,
    })
    const url = await app.listen({ host, port }).catch((error: unknown) => {
      if (systemCode(error) !== 'EADDRINUSE') throw error
      throw new OperationError(
        'not-started',
        `Port ${port} on ${host} is in use: choose another with --port.`,
      )
    })
    const stopReading = clock.every(READ_MS, () => {
      void lookAtRules()
      admission.readAhead().then(
        () => readAt.set(clock.now() / 1_000),
        (error: unknown) => logger.warn({ error: errorMessage(error) }, 'the ledger cannot be read'),
      )
    })
    if (json) printJson({ event: 'ready', url, pid: process.pid })
    else printText(`The gate answers the API server at ${url}/admission. Ctrl-C stops it.`)
    if (process.connected) process.send?.({ event: 'ready' })
    await stopped
    stopReading()
    await app.close()
  } finally {
    tls.close()
  }
}
