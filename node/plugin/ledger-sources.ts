/** Runs sources that record in the node's own ledger, and keep their cursors in its directory. */
import type { JsonObject } from '../../src/json.ts'
import type { Stage } from '../api/stages.ts'
import { Cursors } from '../kernel/cursors.ts'
import { EventRecorder, type RecorderPorts, type ToRecord } from '../kernel/event-recorder.ts'
import { findingOf } from '../kernel/finding-event.ts'
import type { Kernel } from '../kernel/kernel.ts'
import type { Principal } from '../kernel/service.ts'
import type { OpenFeature } from './feature.ts'
import type { Pass, Source } from './source.ts'
import { runSource } from './source-runner.ts'

export interface LedgerSource extends Source<LedgerOutput> {
  /** What the source may record. Sources with the same object share the limit of pending events. */
  readonly principal: Principal
}

type Finding = Omit<Parameters<typeof findingOf>[0], 'reporter' | 'ledger' | 'now'>

export interface LedgerOutput {
  /** The name of this node. */
  readonly node: string
  /** A source moves its cursor only after `record` has resolved. */
  readonly cursors: Pick<Cursors, 'get' | 'set'>
  /** Resolves once the ledger has all of these events. */
  record(events: readonly ToRecord[], stage?: Stage): Promise<void>
  /** Those of the events that the ledger does not have. */
  missing(events: readonly JsonObject[]): Promise<JsonObject[]>
  /** The data of the event that a node has recorded with the source and id of this one. */
  found(event: JsonObject): Promise<JsonObject | undefined>
  /** Raises an alert. The node keeps it until the ledger has it. */
  alert(finding: Finding): Promise<void>
}

export type OutputPorts = RecorderPorts & Pick<Kernel, 'name' | 'ledger' | 'outbox'>

/** @param feature the name of the store with the cursors */
export async function openSources(
  kernel: Kernel,
  feature: string,
  sources: readonly LedgerSource[],
): Promise<OpenFeature> {
  const cursors = await Cursors.open(kernel, feature)
  let running: Promise<unknown> | undefined
  return {
    start(signal) {
      const groups = [...Map.groupBy(sources, ({ principal }) => principal)]
      running = Promise.all(
        groups.flatMap(([principal, group]) => {
          const outputFor = ledgerOutput(kernel, principal, cursors)
          return group.map((source) => runSource(source, outputFor, kernel, signal))
        }),
      )
    },
    async close() {
      await running
      await cursors.close()
    },
  }
}

export function ledgerOutput(
  kernel: OutputPorts,
  principal: Principal,
  cursors: LedgerOutput['cursors'],
): (pass: Pick<Pass, 'signal' | 'progress'>) => LedgerOutput {
  const { name, ledger, clock, outbox } = kernel
  const recorder = new EventRecorder(kernel, principal)
  return ({ signal, progress }) => {
    const watched = async <T>(work: Promise<T>): Promise<T> => {
      const result = await work
      progress()
      return result
    }
    return {
      node: name,
      cursors,
      record: (events, stage) => watched(recorder.record(events, signal, stage)),
      missing: (events) => watched(recorder.missing(events)),
      found: (event) => watched(recorder.found(event)),
      alert: (finding) => outbox.record(findingOf({ ...finding, reporter: name, ledger, now: clock.now() })),
    }
  }
}
