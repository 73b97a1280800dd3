/** `qat quantum circuit`: versions of quantum circuits in the ledger, their drawings, and what changed between them. */
import { writeFile } from 'node:fs/promises'
import { basename } from 'node:path'
import type { Command } from 'commander'
import { toHex, utf8 } from '../../../../src/bytes.ts'
import { sha256 } from '../../../../src/crypto/hash.ts'
import type { JsonObject } from '../../../../src/json.ts'
import { fillIn } from '../../../../src/ledger/filled-in.ts'
import { drawText } from '../../../../src/quantum/drawing.ts'
import { drawSvg } from '../../../../src/quantum/svg.ts'
import { contextOfCall } from '../../../capture/context/call-context.ts'
import { deliverAndReport } from '../../../cli/commands/log.ts'
import {
  addDeliveryOptions,
  type DeliveryOptions,
  type RpcOptions,
  rpcOption,
  tokenOption,
  wholeNumber,
} from '../../../cli/options.ts'
import { printJson, printStatus, printText, printWarning } from '../../../cli/output.ts'
import type { Content } from '../../../client/content.ts'
import { readInput } from '../../../platform/files.ts'
import { OperationError } from '../../../platform/operation-error.ts'
import { counted, factSheet, printable, sentence, table } from '../../../platform/text.ts'
import { type CircuitSource, readSource } from '../circuit-source.ts'
import { authorOf, type Version } from '../circuit-version.ts'
import { type Change, changesBetween, distanceInWords, isSame, measureAlike } from '../compare.ts'
import { entangledText } from '../entangling.ts'
import { recordType } from '../record-types.ts'
import { warnAndCalculate } from './calculate.ts'
import { circuitInLedger, sourceOf, VERSIONS_SEARCHED, versionsOf } from './query-versions.ts'

const EXAMPLES = `
Examples:
  qat quantum circuit show bell.qasm
  qat quantum circuit show bell@3f2c
  qat quantum circuit add bell.qasm --message "Use the shorter decomposition" \\
    --key team.key
  qat quantum circuit log bell
  qat quantum circuit diff old.qasm new.qasm
  qat quantum circuit diff bell@3f2c bell.qasm

The commands read OpenQASM 2 and 3. Two sources that differ only in names,
spaces, comments and gate definitions have the same canonical hash. NAME@HASH
refers to a version in the ledger by a prefix of its source hash.
`

/** Columns and rows of a drawing in a terminal. */
const COLUMNS_MAX = 60
const DRAWN_QUBITS_MAX = 200
/** The largest circuits of public collections have a few megabytes. */
const SOURCE_BYTES_MAX = 16 * 2 ** 20
/** `log` checks the hashes of circuits that take no more steps to unroll. `show` and `diff` check all. */
const CHECKED_STEPS_MAX = 50_000
/** Larger sources are recorded by their hash. */
const SOURCE_RECORDED_MAX = 24_000

export function addCircuitCommand(program: Command): void {
  const circuit = program
    .command('circuit')
    .description('record, draw and compare quantum circuits')
    .helpCommand(false)
    .addHelpText('after', EXAMPLES)
  circuit
    .command('show')
    .description('draw a circuit, and print its hashes, statistics and entangling gates')
    .argument('<file>', 'OpenQASM 2 or 3; - for standard input; or NAME@HASH, which is fetched from a node')
    .addOption(rpcOption())
    .addOption(tokenOption())
    .option('--svg <file>', 'write the drawing as an SVG image')
    .addHelpText('after', EXAMPLES)
    .action(async (file: string, _options, command: Command) => show(file, command.optsWithGlobals()))
  const add = circuit
    .command('add')
    .description('record a version of a circuit')
    .argument('<file>', 'OpenQASM 2 or 3; - for standard input')
    .option('--name <name>', 'name of the circuit (default: the file name without its extension)')
    .option('--message <text>', 'what changed, and why')
    .option('--source <uri>', 'system that reports it (default: from the pipeline or clone)')
    .option('--secret', 'record the hashes and statistics only, not the source')
  addDeliveryOptions(add)
    .addHelpText('after', EXAMPLES)
    .action(async (file: string, _options, command: Command) => {
      const options = command.optsWithGlobals<AddOptions>()
      const contents = versionOf(file, options)
      if ((await contents).length > 0) await deliverAndReport(contents, options)
    })
  circuit
    .command('log')
    .description('list the versions of a circuit, newest first')
    .argument('<name>', 'name of the circuit')
    .addOption(rpcOption())
    .addOption(tokenOption())
    .option('--limit <count>', 'maximum number of versions', wholeNumber(1, VERSIONS_SEARCHED), 50)
    .addHelpText('after', EXAMPLES)
    .action(async (name: string, _options, command: Command) => log(name, command.optsWithGlobals()))
  circuit
    .command('diff')
    .description('show which gates changed, and whether the circuits are equivalent')
    .argument('<before>', 'a file, or NAME@HASH')
    .argument('<after>', 'a file, or NAME@HASH')
    .addOption(rpcOption())
    .addOption(tokenOption())
    .addHelpText('after', EXAMPLES)
    .action(async (before: string, after: string, _options, command: Command) =>
      diff(before, after, command.optsWithGlobals()),
    )
}

async function show(path: string, { svg, ...options }: RpcOptions & { svg?: string }): Promise<void> {
  const file = await fileAt(path, options)
  const { sourceHash, read, problem } = file
  if (svg !== undefined) {
    if (!read) throw unread(path, file)
    await writeFile(svg, drawSvg(read.circuit))
  }
  const entangling = read && (await warnAndCalculate('entanglingGates', read.circuit))
  if (options.json) {
    const { interactions = undefined, ...figures } = read?.summary ?? {}
    const facts = {
      sourceHash,
      ...(read && { canonicalHash: read.canonicalHash }),
      ...figures,
      ...(read && { unrolled: true }),
      subset: read !== undefined,
    }
    printJson({
      ...facts,
      ...(interactions && { interactions }),
      ...(entangling && { entanglement: entangling }),
      ...(problem && { problem: describe(file) }),
    })
    return
  }
  if (problem) printWarning(`This source has no canonical hash. ${problem.message}`)
  else if (read && read.circuit.operations.length > 0 && read.circuit.qubits <= DRAWN_QUBITS_MAX)
    printText(`${drawText(read.circuit, COLUMNS_MAX)}\n`)
  printText(
    factSheet([
      ['Source', sourceHash],
      ['Circuit', read?.canonicalHash],
      ['Qubits', read?.summary.qubits],
      ['Depth', read?.summary.depth],
      ['Gates', read && gatesText(read.summary.gates)],
      ['Measured', read && counted(read.summary.measurements, 'time')],
      ['Entangled', entangling && entangledText(entangling)],
    ]),
  )
  if (read)
    printText('\nDepth and gates are those of the unrolled circuit: rzz, for example, counts as cx, rz, cx.')
}

interface AddOptions extends DeliveryOptions {
  readonly name?: string
  readonly message?: string
  readonly source?: string
  readonly secret?: true
}

/** Returns nothing to record if the ledger has this version as the newest one. */
async function versionOf(path: string, options: AddOptions): Promise<Content[]> {
  if (path === '-' && options.name === undefined)
    throw new OperationError('usage', 'A circuit from standard input needs a name. Give it with --name.')
  const file = await readCircuitFile(path)
  const name = options.name ?? basename(path).replace(/\.[^.]*$/, '')
  const [context, parent] = await Promise.all([
    contextOfCall(options.source === undefined),
    newest(name, options),
  ])
  // Anyone who may log can record this source, with the hash of another circuit.
  if (parent?.data.sourceHash === file.sourceHash && parent.data.canonicalHash === file.read?.canonicalHash) {
    if (options.json) printJson({ name, sourceHash: file.sourceHash, entry: parent.entry, duplicate: true })
    else printText(`The ledger already has this version of ${printable(name)}, in entry ${parent.entry}.`)
    return []
  }
  if (file.problem) printWarning(`The ledger records only the hash of the source. ${file.problem.message}`)
  const author = context.attributes.actor
  const hasSource = !options.secret && file.source.length <= SOURCE_RECORDED_MAX
  const { interactions: _, ...figures } = file.read?.summary ?? { interactions: undefined }
  const data = {
    sourceHash: file.sourceHash,
    ...(file.read ? { canonicalHash: file.read.canonicalHash, figures: figures as JsonObject } : {}),
    ...(file.problem && { beyond: file.problem.message }),
    ...(parent && { parent: parent.data.sourceHash }),
    ...(typeof author === 'string' && { author }),
    ...(options.message !== undefined && { message: options.message }),
    ...(hasSource && file.problem?.code !== 'bad-utf8' && { source: new TextDecoder().decode(file.source) }),
  }
  const event = {
    specversion: '1.0',
    // The same version is the same event, however often it is recorded.
    id: `circuit:${toHex(sha256(utf8(JSON.stringify([name, data]))))}`,
    source: options.source ?? context.source,
    type: recordType('circuit.version'),
    subject: name,
    datacontenttype: 'application/json',
    data,
  }
  const events: JsonObject[] = [event]
  const entangling = file.read && (await warnAndCalculate('entanglingGates', file.read.circuit))
  if (entangling && entangling.events.length > 0) {
    const about = { canonicalHash: file.read!.canonicalHash, ...entangling } as JsonObject
    events.push({ ...event, id: `entanglement:${event.id}`, type: recordType('entanglement'), data: about })
  }
  return events.map((each) => ({ events: [fillIn(each, context.attributes)] }))
}

/** The ledger may be out of reach, or not for this caller to read. Then the new version names no parent. */
async function newest(name: string, options: RpcOptions): Promise<Version | undefined> {
  try {
    for await (const version of versionsOf(name, options, 1)) return version
  } catch (error) {
    printStatus(`The previous version is unknown, so the record does not name it. ${sentence(error)}`)
  }
  return undefined
}

async function log(
  name: string,
  { limit, ...options }: RpcOptions & { readonly limit: number },
): Promise<void> {
  const versions: Version[] = []
  for await (const version of versionsOf(name, options, limit)) versions.push(version)
  if (versions.length === 0)
    throw new OperationError('not-found', `The ledger has no circuit with the name ${name}.`)
  if (options.json) {
    for (const { data, ...version } of versions) printJson({ ...version, ...data })
    return
  }
  const rows = versions.map((version) => [
    version.recorded.slice(0, 19).replace('T', ' '),
    version.data.sourceHash.slice(0, 12),
    canonicalText(version.data),
    printable(authorOf(version)),
    printable(version.data.message ?? ''),
  ])
  printText(table(['RECORDED (UTC)', 'SOURCE', 'CIRCUIT', 'BY', 'MESSAGE'], rows))
}

/** Anyone who may log can record the hash of another circuit. */
function canonicalText(data: Version['data']): string {
  const { canonicalHash } = data
  if (canonicalHash === undefined) return '(not read)'
  const source = sourceOf(data)
  const read = source && readSource(source, { stepsMax: CHECKED_STEPS_MAX }).read
  return read && read.canonicalHash !== canonicalHash ? '(false)' : canonicalHash.slice(0, 12)
}

async function diff(first: string, second: string, options: RpcOptions): Promise<void> {
  const [before, after] = await Promise.all([first, second].map((place) => circuitAt(place, options)))
  const isEqual = before!.canonicalHash === after!.canonicalHash
  const changes = isEqual ? [] : changesBetween(before!.circuit, after!.circuit)
  const distance = isEqual ? 0 : await warnAndCalculate('distanceBetween', before!.circuit, after!.circuit)
  const isMeasuredAlike = measureAlike(before!.circuit, after!.circuit)
  if (options.json) {
    const hashes = { before: before!.canonicalHash, after: after!.canonicalHash }
    const equivalence =
      distance === undefined ? {} : { equivalent: isMeasuredAlike && isSame(distance), distance }
    printJson({ ...hashes, same: isEqual, ...equivalence, changes })
    return
  }
  if (isEqual) return printText('Both are the same circuit: their canonical hashes are equal.')
  printText(changes ? changes.map(changeText).join('\n') : 'There are too many changes to list.')
  printText(`\n${distanceInWords(distance, isMeasuredAlike)}`)
}

const SIGNS = { added: '+', removed: '-', changed: '~' } as const
const changeText = ({ is, at, operation, before }: Change) =>
  `${SIGNS[is]} ${String(at).padStart(4)}  ${before === undefined ? '' : `${before} → `}${operation}`

async function circuitAt(place: string, options: RpcOptions) {
  const file = await fileAt(place, options)
  if (!file.read) throw unread(place, file)
  return file.read
}

/** Throws OperationError if the file cannot be read. */
async function readCircuitFile(path: string): Promise<CircuitSource> {
  return readSource(await readInput(path, SOURCE_BYTES_MAX))
}

/** @param place a file, or `NAME@HASH` in the ledger */
function fileAt(place: string, options: RpcOptions): Promise<CircuitSource> {
  const [, name, hash] = /^(.+)@([0-9a-f]{1,64})$/.exec(place) ?? []
  return name === undefined ? readCircuitFile(place) : circuitInLedger(name, hash!, options)
}

function unread(path: string, { problem }: CircuitSource): OperationError {
  return new OperationError('refused', `${path} cannot be read as a circuit. ${problem?.message ?? ''}`)
}

const describe = ({ problem }: CircuitSource) =>
  problem && { code: problem.code, message: problem.message, ...problem.facts }

function gatesText(gates: Readonly<Record<string, number>>): string {
  const counts = Object.entries(gates).toSorted(([, a], [, b]) => b - a)
  return counts.map(([gate, times]) => `${gate} ${times}`).join(', ') || 'none'
}
