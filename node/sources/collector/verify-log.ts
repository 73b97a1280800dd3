/** Looks for each line of a log in a ledger, and for records that the log was rewritten. The ledger is verified as it is read. */
import { formatInstant } from '../../../src/json.ts'
import { matches } from '../../../src/ledger/pattern.ts'
import type { LogToRead } from '../../../src/light/open-log.ts'
import { COLLECTORS } from '../../api/reporter.ts'
import { isUnavailable } from '../../blob/blob-store.ts'
import { OperationError } from '../../platform/operation-error.ts'
import type { Progress } from '../../platform/progress.ts'
import {
  eventsOfLog,
  type Ignored,
  ignoredIn,
  type LogExtent,
  type LoggedEvent,
  shortDigest,
} from '../common/log-events.ts'
import { KINDS } from './config.ts'
import { JSON_KIND, KIND_ATTRIBUTE } from './json-log.ts'
import { isBlank, type Line, linesIn } from './lines.ts'
import type { LogFile, OpenLog } from './log-files.ts'
import { chained, fingerprint } from './read-part.ts'
import { REWRITTEN_TYPE } from './rewritten-event.ts'

/** A line, with the place of its last byte in the file. */
interface PlacedLine {
  readonly file: string
  readonly end: number
  readonly sha256: string
}

export interface LogReport extends LogExtent {
  readonly ok: boolean
  readonly files: number
  readonly lines: number
  /** The sources whose events have counted. */
  readonly sources: readonly string[]
  /** Lines that the ledger does not have. */
  readonly absent: readonly PlacedLine[]
  /** Files that a node has found rewritten, with the entry that says so. */
  readonly rewritten: readonly { readonly file: string; readonly index: number; readonly recorded: string }[]
  /** Lines of these files that were recorded only afterwards, although they precede older ones. */
  readonly changed: readonly PlacedLine[]
  /** Last lines that were cut off. No node records them, so they are not compared. */
  readonly incomplete: readonly PlacedLine[]
  /** Files that could not be read to their end. */
  readonly unreadable?: readonly { readonly file: string; readonly because: string }[]
  /** If lines are absent: the sources whose events lack digests, because rules encrypt them. */
  readonly encrypted?: readonly string[]
  /** By reporter: how many events did not count. */
  readonly ignored?: Readonly<Record<string, number>>
}

export interface WhoCounts {
  /** Beside the nodes' collector and connectors. */
  readonly reporters?: readonly string[] | undefined
  /** Patterns. By default, a file belongs to the source that was the first to have one of its lines. */
  readonly sources?: readonly string[] | undefined
}

/** What the ledger has of one log. */
interface Collected {
  readonly source: string
  /** By short digest: the index of the first entry with this line. */
  readonly lines: Map<string, number>
  readonly rewrites: LoggedEvent[]
  isEncrypted?: true
}

/** Throws OperationError if no file can be read at all, and what an invalid ledger throws. */
export async function verifyLog(
  all: AsyncIterable<LogFile> | Iterable<LogFile>,
  ledger: LogToRead,
  onProgress: Progress['update'],
  who: WhoCounts = {},
): Promise<LogReport> {
  const ignored: Ignored = new Map()
  const { logs, extent } = await collectedIn(ledger, who, ignored, onProgress)
  const sources = new Set<string>()
  const absent: PlacedLine[] = []
  const changed: PlacedLine[] = []
  const incomplete: PlacedLine[] = []
  const rewritten: LogReport['rewritten'][number][] = []
  const failed: { readonly file: string; readonly error: Error }[] = []
  let [files, lines] = [0, 0]
  for await (const { name: file, open } of all) {
    let log: OpenLog | undefined
    try {
      log = await open()
      if (!log) {
        const message = `${file} was renamed or removed before it was read, as by a rotation. Run the command again.`
        throw new OperationError('file', message, { path: file })
      }
      const own = who.sources || logs.length <= 1 ? logs[0] : await firstToHave(log, logs)
      const rewrite = own && (await rewriteOf(log, own))
      if (rewrite) rewritten.push({ file, index: rewrite.index, recorded: formatInstant(rewrite.recordedMs) })
      let later: PlacedLine[] = []
      const onCutOff = ({ sha256, end }: Line) => incomplete.push({ file, end, sha256 })
      for await (const { sha256, end, text } of linesIn(log.read(0), 0, onCutOff)) {
        const index = own?.lines.get(shortDigest(sha256))
        if (index === undefined && isBlank({ text })) continue
        lines++
        if (index === undefined) absent.push({ file, end, sha256 })
        else sources.add(own!.source)
        if (index === undefined || !rewrite) continue
        if (index >= rewrite.index) later.push({ file, end, sha256 })
        else {
          for (const line of later) changed.push(line)
          later = []
        }
      }
    } catch (error) {
      if (!isUnavailable(error)) throw error
      failed.push({ file, error })
    } finally {
      await log?.close()
    }
    files++
  }
  if (failed[0] && lines === 0) throw failed[0].error
  const unreadable = failed.map(({ file, error }) => ({ file, because: error.message }))
  const encrypted = logs.filter(({ isEncrypted }) => isEncrypted).map(({ source }) => source)
  const ok = lines > 0 && absent.length + rewritten.length + unreadable.length === 0
  return {
    ok,
    files,
    lines,
    sources: [...sources],
    absent,
    rewritten,
    changed,
    incomplete,
    ...(unreadable.length > 0 && { unreadable }),
    ...(absent.length > 0 && encrypted.length > 0 && { encrypted }),
    ...ignoredIn(ignored),
    ...extent,
  }
}

/** The logs are kept apart: otherwise whoever can write to one could vouch for an edited line of another. */
async function collectedIn(
  ledger: LogToRead,
  { reporters = [], sources }: WhoCounts,
  ignored: Ignored,
  onProgress: Progress['update'],
): Promise<{ readonly logs: readonly Collected[]; readonly extent: LogExtent }> {
  const logs = new Map<string, Collected>()
  const kinds = Object.values(KINDS)
  const types = [...kinds.map((kind) => kind.types), REWRITTEN_TYPE]
  const wanted = {
    types,
    attribute: KIND_ATTRIBUTE,
    collector: COLLECTORS.logs,
    reporters,
    ignored,
    onProgress,
  }
  const { extent, events } = await eventsOfLog(ledger, wanted)
  for await (const event of events) {
    const { type, data, index } = event
    const isRewrite = type === REWRITTEN_TYPE
    const isMapped = isRewrite ? data.kind === JSON_KIND : event.isMarked
    const known = isRewrite ? KINDS[String(data.kind)] : kinds.find((each) => type.startsWith(each.types))
    const kind = isMapped ? { source: undefined } : known
    if (!kind || (isRewrite && event.isByConnector)) continue
    // Each line of a cloud's log names a source of its own, and a rewrite is about the whole file.
    const isNamed = sources?.some((pattern) => matches(pattern, event.source))
    if (isNamed === false && !(isRewrite && kind.source !== undefined)) continue
    const source = sources?.join(', ') ?? (kind.source === undefined ? event.source : `${kind.source}*`)
    const log: Collected = logs.get(source) ?? { source, lines: new Map(), rewrites: [] }
    logs.set(source, log)
    if (isRewrite) log.rewrites.push(event)
    else if (typeof data.sha256 === 'string') {
      const digest = shortDigest(data.sha256)
      if (!log.lines.has(digest)) log.lines.set(digest, index)
    } else if (!event.isByConnector) log.isEncrypted = true
  }
  return { logs: [...logs.values()], extent }
}

/** The log that had a line of the file first. A line that is no record decides only if no record is known. */
async function firstToHave(file: OpenLog, logs: readonly Collected[]): Promise<Collected | undefined> {
  let first: { readonly log: Collected; readonly index: number; readonly isRecord: boolean } | undefined
  for await (const { sha256, record } of linesIn(file.read(0), 0)) {
    const [digest, isRecord] = [shortDigest(sha256), record !== undefined]
    for (const log of logs) {
      const index = log.lines.get(digest)
      if (index === undefined) continue
      if (!first || (isRecord === first.isRecord ? index < first.index : isRecord))
        first = { log, index, isRecord }
    }
  }
  return first?.log
}

/** The first rewrite of this file, under whatever name. A copy that begins with all that the node had read is intact. */
async function rewriteOf(file: OpenLog, { rewrites }: Collected): Promise<LoggedEvent | undefined> {
  if (rewrites.length === 0) return undefined
  const keptOf = ({ data }: LoggedEvent) => [data.kept].flat().map(String)
  const wanted = new Set(rewrites.flatMap((rewrite) => [...keptOf(rewrite), String(rewrite.data.chain)]))
  const found = new Set<string>()
  let chain = ''
  for await (const line of linesIn(file.read(0), 0)) {
    chain = chained(chain, line)
    for (const each of [fingerprint(line.sha256), chain]) if (wanted.has(each)) found.add(each)
  }
  return rewrites.find(
    (rewrite) => keptOf(rewrite).some((line) => found.has(line)) && !found.has(String(rewrite.data.chain)),
  )
}
