/** Did anything run without a pass, or without a recorded decision or deployment? Only snapshots can tell. */
import {
  type ImageWithoutPass,
  imagesWithoutPass,
  lacksPass,
  type RunningImage,
  referenceOf,
  SNAPSHOT,
  type Snapshot,
  snapshotsIn,
} from '../../../history/model/running.ts'
import type { RecordedEvent } from '../../../history/recorded-event.ts'
import { firstOfEach } from '../../../history/series.ts'
import { counted } from '../../../platform/text.ts'
import { type Item, timeCell } from '../populations/population.ts'
import { type Answer, type Asked, gapOf, reportersOf, someOf, type Table, tableOf } from './answer.ts'
import { minuteOf, spanOf } from './times.ts'

interface Listed {
  readonly event: RecordedEvent
  readonly image: RunningImage
}

const COLUMNS = [
  'image',
  'digest',
  'verdict',
  'places',
  'first_seen',
  'last_seen',
  'ended',
  'images_running',
  'ignored',
]

export function running(asked: Asked): Answer {
  const { events, fromMs, toMs } = asked.period
  const known = snapshotsIn(events).filter((snapshot) => eventOf(snapshot).recordedMs < toMs)
  const snapshots = known.filter((snapshot) => asked.isDuring(eventOf(snapshot)))
  const images = imagesWithoutPass(events).filter(
    ({ sinceMs, ended }) => sinceMs < toMs && (!ended || ended.recordedMs >= fromMs),
  )
  const excepted = exceptedIn(snapshots)
  const items = [...images.map(imageItem), ...excepted.map(exceptedItem), ...snapshots.map(snapshotItem)]
  const population = { columns: COLUMNS, items, types: [SNAPSHOT] }
  const whole = snapshots.filter(({ isComplete }) => isComplete)
  if (images.length === 0 && whole.length === 0) {
    const text =
      'The ledger has no complete snapshot in this period, so it cannot tell what has run. Record snapshots with "qat gate snapshot".'
    return { ...gapOf('no snapshot recorded', text), lacks: SNAPSHOT, population }
  }
  const partial = snapshots.length - whole.length
  const series = [...Map.groupBy(whole, (each) => JSON.stringify([each.environment, each.reporter])).values()]
  const byEnvironment = Map.groupBy(whole, ({ environment }) => environment)
  const pauses = [...byEnvironment.values()].map((each) => longestPause(each, asked))
  const stopped = known.map(({ environment }) => environment).filter((name) => !byEnvironment.has(name))
  const ignored = ignoredIn(whole)
  const distinct = new Set(images.map(({ image }) => referenceOf(image))).size
  const finding =
    distinct > 0
      ? `${counted(distinct, 'image')} without a pass: ${someOf(images.map(({ image }) => image.name))}`
      : `no image without a pass in ${counted(whole.length, 'snapshot')} of ${someOf(whole.map((each) => each.environment))}; up to ${spanOf(Math.max(...pauses))} without one`
  const short = [
    finding,
    stopped.length > 0 && `no snapshot of ${someOf(stopped)}`,
    partial > 0 && counted(partial, 'incomplete snapshot'),
    ignored.length > 0 && `not judged: ${someOf(ignored)}`,
  ]
    .filter(Boolean)
    .join('; ')
  const relied =
    excepted.length > 0
      ? `${counted(excepted.length, 'image')} ran by a gate exception or as an emergency release: ${someOf(excepted.map(({ image }) => image.name))}. `
      : ''
  const cited = [
    ...images.flatMap(({ first, ended }) => (ended ? [first, ended] : [first])),
    ...excepted.map(({ event }) => event),
    ...series.map((each) => eventOf(each.at(-1)!)),
  ]
  return {
    found: distinct > 0 || partial > 0 ? 'exceptions' : stopped.length > 0 ? 'gap' : 'evidence',
    short,
    text: `The ledger shows ${short}. ${relied}What ran only between two snapshots, or in another environment, is not known. ${reportersOf(snapshots.length > 0 ? snapshots.map(eventOf) : cited)}`,
    plots: [],
    tables: [exceptions(images), environments(series, asked)].filter(({ rows }) => rows.length > 0),
    cited,
    population,
  }
}

const eventOf = ({ parts }: Snapshot): RecordedEvent => parts[0]!.event

/** Each once for an environment. No decision of the period need cite their exceptions. */
function exceptedIn(snapshots: readonly Snapshot[]): Listed[] {
  const all = snapshots
    .flatMap(({ parts }) => parts)
    .flatMap(({ event, images }) =>
      images.filter(({ verdict }) => verdict === 'excepted').map((image) => ({ event, image })),
    )
  return firstOfEach(all, ({ event, image }) => JSON.stringify([event.subject, referenceOf(image)]))
}

function ignoredIn(snapshots: readonly Snapshot[]): string[] {
  return [...new Set(snapshots.flatMap(({ parts }) => parts[0]!.ignored))]
}

function reasonOf({ image: { why, verdict } }: ImageWithoutPass): string {
  return (
    why ??
    (verdict === 'unrecorded'
      ? 'No recorded decision or deployment names it.'
      : 'It does not meet the rules.')
  )
}

function exceptions(images: readonly ImageWithoutPass[]): Table {
  const rows = images.map((each) => [
    each.environment,
    referenceOf(each.image),
    minuteOf(each.sinceMs),
    each.ended ? minuteOf(each.ended.recordedMs) : 'not ended',
    reasonOf(each),
    each.first,
  ])
  return tableOf(
    'Exceptions',
    ['Environment', 'Image', 'First seen (UTC)', 'Ended (UTC)', 'Reason', 'Entry'],
    rows,
  )
}

function longestPause(snapshots: readonly Snapshot[], { period, endMs }: Asked): number {
  const taken = snapshots.map((each) => eventOf(each).recordedMs).sort((a, b) => a - b)
  const times = [Math.max(period.fromMs, period.foundedMs), ...taken, endMs]
  return times.reduce((longest, ms, i) => Math.max(longest, ms - (times[i - 1] ?? ms)), 0)
}

function environments(series: readonly (readonly Snapshot[])[], asked: Asked): Table {
  const rows = series.map((snapshots) => {
    const last = snapshots.at(-1)!
    return [
      last.environment,
      last.reporter,
      snapshots.length.toLocaleString('en'),
      spanOf(longestPause(snapshots, asked)),
      ignoredIn(snapshots).join(', ') || 'nothing',
      eventOf(last),
    ]
  })
  return tableOf(
    'Snapshots',
    ['Environment', 'Reported by', 'Count', 'Longest time without one', 'Not judged', 'Last entry'],
    rows,
  )
}

function cellsOf({ name, digest, verdict, places }: RunningImage): Record<string, string | undefined> {
  return { image: name, digest, verdict, places: places.join(' ') }
}

function exceptedItem({ event, image }: Listed): Item {
  return { of: event, result: 'no exception', reason: image.why, cells: cellsOf(image) }
}

function imageItem(found: ImageWithoutPass): Item {
  const { image, sinceMs, first, last, ended } = found
  return {
    of: first,
    result: 'exception',
    reason: reasonOf(found),
    related: ended ? [ended] : [],
    cells: {
      ...cellsOf(image),
      first_seen: timeCell(sinceMs),
      last_seen: timeCell(last.recordedMs),
      ended: timeCell(ended?.recordedMs),
    },
  }
}

function snapshotItem(snapshot: Snapshot): Item {
  const { parts, isComplete } = snapshot
  const item = {
    of: eventOf(snapshot),
    related: parts.slice(1).map(({ event }) => event),
    cells: { images_running: parts[0]!.running, ignored: parts[0]!.ignored.join(' ') },
  }
  if (!isComplete) return { ...item, result: 'exception', reason: 'parts of the snapshot are missing' }
  if (!parts.some(({ images }) => images.some(lacksPass))) return { ...item, result: 'no exception' }
  return { ...item, result: 'not counted', reason: 'its images without a pass have rows of their own' }
}
