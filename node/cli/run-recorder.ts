/** Records the events of `qat run`. A failure here changes neither the command nor its exit code. */

import { randomUUID } from 'node:crypto'
import { basename } from 'node:path'
import { errorMessage } from '../../src/errors.ts'
import type { JsonObject } from '../../src/json.ts'
import { fillIn } from '../../src/ledger/filled-in.ts'
import { contextOfCall } from '../capture/context/call-context.ts'
import { type Artifacts, type Ended, finishedEvent, type Run, startedEvent } from '../capture/run-events.ts'
import { deliver } from './deliver.ts'
import { reportKept } from './not-recorded.ts'
import type { DeliveryOptions } from './options.ts'
import { printWarning } from './output.ts'

export interface RunOptions extends DeliveryOptions {
  readonly name?: string
  readonly source?: string
  readonly subject?: string
}

export interface Recorder {
  started(time: string, before: Artifacts): Promise<void>
  /** Returns whether the ledger has both events. */
  finished(time: string, ended: Ended, before: Artifacts, after: Artifacts): Promise<boolean>
}

/** Seconds for the end of a command if the ledger has not answered at its start. */
const SHORT_S = 0.1

export async function createRecorder(
  options: RunOptions,
  command: readonly string[],
  traceparent: string,
): Promise<Recorder> {
  const { source, subject, attributes, headcommit } = await contextOfCall(
    options.source === undefined || options.subject === undefined,
  )
  const name = options.name ?? (typeof attributes.job === 'string' ? attributes.job : basename(command[0]!))
  const run: Run = {
    id: randomUUID(),
    name,
    command,
    isNamed: options.name !== undefined,
    source: options.source ?? source,
    subject: options.subject ?? subject ?? name,
    ...(typeof attributes.link === 'string' && { link: attributes.link }),
  }
  let fate: 'recorded' | 'kept' | 'failed' = 'recorded'

  const record = async (make: () => JsonObject, isQuiet = false): Promise<void> => {
    // The command line is wrong, or the ledger refuses this submitter: the second event would fail as the first.
    if (fate === 'failed') return
    try {
      const event = fillIn(
        { ...make(), ...(headcommit !== undefined && { headcommit }) },
        { ...attributes, traceparent },
      )
      const timeout = fate === 'kept' && !options.require ? SHORT_S : options.timeout
      const limited = { ...options, ...(timeout !== undefined && { timeout }) }
      const [delivery] = await deliver([{ events: [event] }], limited, { isQuiet })
      if (delivery?.outcome === 'refused') throw delivery.reason
      if (delivery?.outcome === 'kept' && fate === 'recorded') {
        reportKept(delivery)
        fate = 'kept'
      }
    } catch (error) {
      fate = 'failed'
      printWarning(`The command is not recorded: ${errorMessage(error)}`)
    }
  }
  return {
    started: (time, before) => record(() => startedEvent(run, time, before)),
    async finished(time, ended, before, after) {
      await record(() => finishedEvent(run, time, ended, before, after), true)
      return fate === 'recorded'
    },
  }
}
