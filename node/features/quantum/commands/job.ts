/** `qat quantum job`: records a hybrid job from a shell, and shows what the ledger has of one. */
import { randomUUID } from 'node:crypto'
import { type Command, Option } from 'commander'
import { formatInstant, isObject, type JsonObject } from '../../../../src/json.ts'
import { fillIn } from '../../../../src/ledger/filled-in.ts'
import type { CountsDistance } from '../../../../src/quantum/counts.ts'
import { contextOfCall } from '../../../capture/context/call-context.ts'
import { deliverAndReport } from '../../../cli/commands/log.ts'
import { deliver } from '../../../cli/deliver.ts'
import { readData } from '../../../cli/event-input.ts'
import { reportKept } from '../../../cli/not-recorded.ts'
import {
  addDeliveryOptions,
  type DeliveryOptions,
  type RpcOptions,
  rpcOption,
  tokenOption,
} from '../../../cli/options.ts'
import { printJson, printText } from '../../../cli/output.ts'
import { startedMs } from '../../../cli/started.ts'
import type { Content } from '../../../client/content.ts'
import { OperationError } from '../../../platform/operation-error.ts'
import { printable, table } from '../../../platform/text.ts'
import { checkRecord } from '../check-record.ts'
import { readSource } from '../circuit-source.ts'
import { countsIn, plausibilityOf } from '../plausibility.ts'
import type { Recorded } from '../read-record.ts'
import { RECORD_NAMES, type RecordName, recordType } from '../record-types.ts'
import { about, beginOf, inOrder } from '../time-line.ts'
import { recordsIn } from './query-records.ts'
import { sourceOf, VERSIONS_SEARCHED, versionsOf } from './query-versions.ts'

const EXAMPLES = `
Examples:
  JOB=$(qat quantum job start "H2 energy")
  qat quantum job event "$JOB" --type execution --data @run.json
  qat quantum job end "$JOB" --outcome success
  qat quantum job show "$JOB"
  qat prove --subject "$JOB" --out job.html

A hybrid job is a classical program together with everything that it runs on
quantum computers. All its records carry its id. The Python package qat-audit
writes the same records for Qiskit, Cirq and other SDKs. See
docs/guides/quantum.md.
`

/** Each takes a simulation of up to a second. */
const DISTANCES_MAX = 50
/** Circuits that take more steps to unroll are not simulated. A few bytes of source could make any number. */
const STEPS_MAX = 100_000

/** `qat quantum circuit add` records circuits. */
const IN_JOBS = RECORD_NAMES.filter((name) => name !== 'circuit.version')

export function addJobCommand(program: Command): void {
  const job = program
    .command('job')
    .description('record hybrid quantum jobs, and show their timeline')
    .helpCommand(false)
    .addHelpText('after', EXAMPLES)
  const recording = (name: string, description: string) =>
    addDeliveryOptions(
      job.command(name).description(description).option('--source <uri>', 'system that reports it'),
    ).addHelpText('after', EXAMPLES)
  recording('start', 'record the start of a job, and print its id')
    .argument('<name>', 'what the job does')
    .option('--parent <id>', 'id of the parent job')
    .action(async (name: string, { parent }: { parent?: string }, command: Command) => {
      const id = randomUUID()
      const data = { job: id, name, ...(parent !== undefined && { parent }) }
      const options = command.optsWithGlobals<Options>()
      const [delivery] = await deliver(await contentsOf(id, 'job.started', data, options), options, {
        startMs: startedMs(),
      })
      if (delivery?.outcome === 'refused') throw delivery.reason
      if (delivery?.outcome === 'kept') reportKept(delivery)
      // Scripts read the id from standard output.
      if (options.json) printJson({ job: id })
      else printText(id)
    })
  recording('event', 'record what happened in a job')
    .argument('<id>', 'id of the job')
    .addOption(new Option('--type <name>', 'kind of record').choices(IN_JOBS).makeOptionMandatory())
    .requiredOption('--data <json>', 'JSON, @FILE, or - for standard input; "job" is filled in')
    .action(async (id: string, { type, data }: { type: RecordName; data: string }, command: Command) => {
      const given = await readData(data)
      const about = isObject(given) ? { job: id, ...given } : given
      const options = command.optsWithGlobals<Options>()
      await deliverAndReport(contentsOf(id, type, about as JsonObject, options), options)
    })
  recording('end', 'record the end of a job')
    .argument('<id>', 'id of the job')
    .addOption(
      new Option('--outcome <outcome>', 'outcome of the job')
        .choices(['success', 'failure', 'cancelled'])
        .default('success'),
    )
    .action(async (id: string, { outcome }: { outcome: string }, command: Command) => {
      const options = command.optsWithGlobals<Options>()
      await deliverAndReport(contentsOf(id, 'job.ended', { job: id, outcome }, options), options)
    })
  job
    .command('show')
    .description('show the timeline of a job')
    .argument('<id>', 'id of the job')
    .addOption(rpcOption())
    .addOption(tokenOption())
    .addHelpText('after', EXAMPLES)
    .action(async (id: string, _options, command: Command) => show(id, command.optsWithGlobals()))
}

interface Options extends DeliveryOptions {
  readonly source?: string
}

async function contentsOf(
  subject: string,
  name: RecordName,
  data: JsonObject,
  options: Options,
): Promise<Content[]> {
  checkRecord(name, data)
  const context = await contextOfCall(options.source === undefined)
  const event = {
    specversion: '1.0',
    id: randomUUID(),
    source: options.source ?? context.source,
    type: recordType(name),
    subject,
    datacontenttype: 'application/json',
    data,
  }
  return [{ events: [fillIn(event, context.attributes)] }]
}

async function show(job: string, options: RpcOptions): Promise<void> {
  const lines: Recorded[] = []
  for await (const found of recordsIn({ ...options, subject: job, order: 'asc' })) {
    if (found.subject === job) lines.push(found)
  }
  if (lines.length === 0) {
    const how = `To find a job by its name: qat query --type '*.job.started.v1' --text NAME`
    throw new OperationError('not-found', `The ledger has no job with the id ${job}. ${how}`)
  }
  const distances = await distancesOf(lines, options)
  if (options.json) {
    for (const line of lines) {
      const { time, name, data, source, entry } = line
      const countsDistance = distances.get(line)
      printJson({ time, name, data, source, entry, ...(countsDistance && { countsDistance }) })
    }
    return
  }
  // Others can record something about this job.
  const isFromSeveral = new Set(lines.map(({ source }) => source)).size > 1
  const rows = inOrder(lines).map((line) => [
    formatInstant(beginOf(line)).slice(0, 23).replace('T', ' '),
    line.name,
    printable(about(line)),
    line.entry.slice(0, 16),
    ...(isFromSeveral ? [printable(line.source)] : []),
  ])
  printText(table(['TIME (UTC)', 'RECORD', 'WHAT', 'ENTRY', ...(isFromSeveral ? ['FROM'] : [])], rows))
  if (distances.size > 0) printText(distancesText(distances))
  printText(`\nTo prove these records: qat prove --subject ${printable(job)} --out job.html`)
}

/** How far the counts of each execution are from its simulated circuit, as far as the ledger has that circuit. */
async function distancesOf(
  lines: readonly Recorded[],
  options: RpcOptions,
): Promise<ReadonlyMap<Recorded, CountsDistance>> {
  const executions = lines.flatMap((line) => {
    const recorded = line.name === 'execution' ? countsIn(line.data) : undefined
    return recorded ? [{ line, ...recorded }] : []
  })
  const compared = executions.slice(0, DISTANCES_MAX)
  const missing = new Set(compared.map(({ sourceHash }) => sourceHash))
  const found = new Map<Recorded, CountsDistance>()
  for (const name of new Set(compared.map((each) => each.name))) {
    for await (const { data } of versionsOf(name, options, VERSIONS_SEARCHED)) {
      const source = missing.has(data.sourceHash) ? sourceOf(data) : undefined
      if (source) {
        missing.delete(data.sourceHash)
        // One circuit at a time, because each may be large.
        for (const { line, sourceHash, angles, counts } of compared) {
          if (sourceHash !== data.sourceHash) continue
          const circuit = readSource(source, { inputs: angles, stepsMax: STEPS_MAX }).read?.circuit
          const distance = circuit && plausibilityOf(circuit, counts)
          if (distance) found.set(line, distance)
        }
      }
      if (missing.size === 0) break
    }
  }
  // In the order of the time line.
  return new Map(compared.flatMap(({ line }) => (found.has(line) ? [[line, found.get(line)!]] : [])))
}

function distancesText(distances: ReadonlyMap<Recorded, CountsDistance>): string {
  const rows = [...distances].map(([{ time, entry }, { distance, expected, shots }]) => [
    ...[time.slice(0, 23).replace('T', ' '), entry.slice(0, 16), String(shots)],
    ...[distance.toFixed(3), expected.toFixed(3)],
  ])
  return `
${table(['TIME (UTC)', 'ENTRY', 'SHOTS', 'DISTANCE', 'BY SHOTS ALONE'], rows)}
The total variation distance (0 to 1) between the counts and the simulated
circuit, and its mean on a noiseless machine. Hardware noise increases it.`
}
