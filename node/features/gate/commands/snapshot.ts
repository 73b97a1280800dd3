/** `qat gate snapshot`: records what runs, and prints what has changed or lacks a pass. */
import { isText } from '../../../../src/json.ts'
import { asOfSentence } from '../../../../src/light/view-age.ts'
import { printJson, printText } from '../../../cli/output.ts'
import {
  ENVIRONMENT_SOURCES,
  lacksPass,
  type RunningImage,
  referenceOf,
  SNAPSHOT_LIMITS,
} from '../../../history/model/running.ts'
import { inFile, readTextInput } from '../../../platform/files.ts'
import { OperationError } from '../../../platform/operation-error.ts'
import { counted, printable, table } from '../../../platform/text.ts'
import { loadRules } from '../rules-file.ts'
import { imageJson } from '../snapshot/changes.ts'
import { INPUT_BYTES_MAX, readUses } from '../snapshot/input.ts'
import { type Taken, takeSnapshot, wantedFor } from '../snapshot/take.ts'
import { openLog } from './open-log.ts'
import type { LogOptions } from './options.ts'

export interface SnapshotOptions extends LogOptions {
  readonly policy: string
  readonly trustedRoot?: string
  readonly environment: string
  readonly source?: string
  readonly ignore?: readonly string[]
}

const NAME_BYTES_MAX = 200
const SHOWN_MAX = 50

/** Returns whether all that runs has a pass. */
export async function snapshot(path: string, options: SnapshotOptions): Promise<boolean> {
  checkOptions(options)
  const { environment, ignore: ignored = [] } = options
  const source = options.source ?? ENVIRONMENT_SOURCES + encodeURIComponent(environment)
  const rules = await loadRules(options.policy, options.trustedRoot)
  const text = await readTextInput(path, INPUT_BYTES_MAX)
  const uses = inFile(path, () => readUses(text))
  const log = await openLog(options, wantedFor(rules))
  const taken = await takeSnapshot(log, rules, { environment, source, uses, ignored })
  const { images, entries, asOf } = taken
  const passed = !images.some(lacksPass)
  if (options.json) printJson({ passed, environment, entries, images: images.map(imageJson), asOf })
  else printText(textOf(environment, taken))
  return passed
}

function checkOptions({ environment, ignore = [] }: SnapshotOptions): void {
  const { patterns } = SNAPSHOT_LIMITS
  const isName = (name: string) => isText(name, NAME_BYTES_MAX) && name === name.trim()
  if (!isName(environment))
    throw new OperationError('usage', '--environment must be a short name, such as "production".')
  if (ignore.length > patterns || !ignore.every(isName))
    throw new OperationError(
      'usage',
      `--ignore takes up to ${patterns} short patterns, such as "kube-system/*".`,
    )
}

function textOf(environment: string, { images, entries, asOf }: Taken): string {
  const changed = images.filter(({ change }) => change !== undefined)
  const rows = changed
    .slice(0, SHOWN_MAX)
    .map(({ change, verdict, name, digest }) => [
      change!,
      change === 'stopped' ? '' : verdict,
      referenceOf({ name, digest: digest?.slice(0, 19) }),
    ])
  const running = images.filter(({ change }) => change !== 'stopped')
  const having = (wanted: RunningImage['verdict']) => running.filter(({ verdict }) => verdict === wanted)
  const lacking = running.filter(lacksPass)
  const ignored = having('ignored').length
  const isOfSystem = ({ places }: RunningImage) => places.some((place) => place.startsWith('kube-system/'))
  const count = lacking.length === 0 ? 'No image runs' : counted(lacking.length, 'image runs', 'images run')
  const place = entries.length === 1 ? `is entry ${entries[0]}` : `begins at entry ${entries[0]}`
  const paragraphs = [
    [
      `${printable(environment)}: ${counted(running.length, 'image')}${ignored > 0 ? ` (${ignored} ignored)` : ''}`,
      asOfSentence(asOf),
    ],
    rows.length > 0
      ? [table(['CHANGE', 'VERDICT', 'IMAGE'], rows), ...restOf(changed)]
      : ['Nothing has changed.'],
    detailsOf('By an exception:', having('excepted')),
    detailsOf('Without a pass:', lacking),
    lacking.some(isOfSystem) ? [`To exempt the cluster's own images, add: --ignore "kube-system/*"`] : [],
    [`${count} without a pass. The snapshot ${place}.`],
  ]
  return paragraphs.flatMap((lines) => (lines.length > 0 ? lines.join('\n') : [])).join('\n\n')
}

function detailsOf(title: string, images: readonly RunningImage[]): string[] {
  const lines = images
    .slice(0, SHOWN_MAX)
    .flatMap((image) => [
      `  ${referenceOf(image)}`,
      `    ${image.why}`,
      ...(image.places.length > 0 ? [`    Found in ${image.places.join(', ')}.`] : []),
    ])
  return lines.length > 0 ? [title, ...lines.map(printable), ...restOf(images)] : []
}

function restOf({ length }: readonly RunningImage[]): string[] {
  return length > SHOWN_MAX ? [`--json lists ${length - SHOWN_MAX} more.`] : []
}
