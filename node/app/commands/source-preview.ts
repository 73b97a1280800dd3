/** `qat source preview`: what would a sample become, and what of it would stay in clear? */
import { type Command, InvalidArgumentError } from 'commander'
import { isObject, type Json } from '../../../src/json.ts'
import { escaped } from '../../../src/ledger/sealed.ts'
import { EXIT } from '../../cli/exit.ts'
import type { GlobalOptions } from '../../cli/options.ts'
import { printJson, printText } from '../../cli/output.ts'
import { readInput } from '../../platform/files.ts'
import { counted, printable, table } from '../../platform/text.ts'
import type { Preview, PreviewedRecord, Sample } from '../source-preview.ts'

interface Options extends GlobalOptions {
  readonly dir: string
  readonly for?: string
  readonly header?: Sample['headers']
}

const SAMPLE_BYTES_MAX = 26_214_400
/** Of the records with problems, and of the others. */
const SHOWN_MAX = 10

const EXAMPLES = `
Examples:
  qat source preview sample.json --dir ledger/alpha --for ehr
  tail -n 100 audit.jsonl | qat source preview - --dir ledger/alpha

The command reads the sample as the webhook, stream, log or table in DIR/qat.yaml
would, and applies "vault.rules". It needs no node, and records nothing.

The exit code is 0 if every record fits, and 1 otherwise. See
docs/integrations/json-records.md.
`

export function addPreviewCommand(program: Command): void {
  program
    .command('preview')
    .description('show the events that a sample would become')
    .argument('<sample>', 'a body, a part of a log, or rows as JSON; - for standard input')
    .requiredOption('--dir <dir>', 'directory with qat.yaml')
    .option(
      '--for <name>',
      'name of the webhook, stream or table, or "from" of the log (default: the only one)',
    )
    .option('--header <header>', 'header of the delivery, as "Name: value"; repeatable', withHeader)
    .addHelpText('after', EXAMPLES)
    .action(async (path: string, _options, self: Command) => preview(path, self.optsWithGlobals<Options>()))
}

function withHeader(header: string, earlier: Sample['headers'] = {}): Sample['headers'] {
  const [, name, value] = /^([\w-]+):(.*)$/.exec(header) ?? []
  if (name === undefined) throw new InvalidArgumentError('Expected a header such as "X-GitHub-Event: push".')
  return { ...earlier, [name.toLowerCase()]: value!.trim() }
}

async function preview(path: string, { dir, for: wanted, header = {}, json }: Options): Promise<void> {
  const { previewSample } = await import('../source-preview.ts')
  const body = await readInput(path, SAMPLE_BYTES_MAX)
  const result = await previewSample(dir, wanted, {
    name: path === '-' ? 'The sample' : path,
    body,
    headers: header,
  })
  if (json) printJson({ ...result })
  else printText(textOf(result))
  if (!result.ok) process.exitCode = EXIT.refused
}

function textOf({ records, warnings }: Preview): string {
  const { unfit = [], fit = [] } = Object.groupBy(records, ({ problems }) =>
    problems.length > 0 ? 'unfit' : 'fit',
  )
  const shown = new Set([...fit.slice(0, SHOWN_MAX), ...unfit.slice(0, SHOWN_MAX)])
  const encrypted = records.filter((record) => record.encrypted.length > 0).length
  const summary = [
    ...(shown.size < records.length ? [`… and ${records.length - shown.size} more: --json has all`] : []),
    ...warnings.map((warning) => `Note: ${printable(warning)}`),
    `${counted(records.length, 'record')}, ${encrypted} with encrypted fields, ${unfit.length} with problems. Nothing was recorded.`,
  ]
  const texts = records.flatMap((record, i) => (shown.has(record) ? [recordText(record, i + 1)] : []))
  return [...texts, summary.join('\n')].join('\n\n')
}

function recordText({ event, encrypted, dataSubject, problems }: PreviewedRecord, number: number): string {
  const { specversion: _, datacontenttype: __, data, ...attributes } = event
  const row = (name: string, how: string, value: Json) => [
    name,
    how,
    typeof value === 'string' ? value : JSON.stringify(value),
  ]
  const rowsOf = (value: Json, name: string, pointer: string): string[][] => {
    if (encrypted.includes(pointer)) return [row(name, 'encrypted', value)]
    if (!isObject(value) && !Array.isArray(value)) return [row(name, 'clear', value)]
    return Object.entries(value).flatMap(([key, each]) =>
      rowsOf(each, `${name}.${key}`, `${pointer}/${escaped(key)}`),
    )
  }
  const rows = [
    ...Object.entries(attributes).map(([name, value]) => row(name, 'clear', value)),
    ...(data === undefined ? [] : rowsOf(data, 'data', '')),
  ]
  return [
    table([`RECORD ${number}`, 'STORED', 'VALUE'], rows),
    ...(dataSubject === undefined ? [] : [`Erased with the data subject ${printable(dataSubject)}.`]),
    ...problems.map((problem) => `Problem: ${printable(problem)}`),
  ].join('\n')
}
