/**
 * What runs in an environment, as `qat gate snapshot` records it. Every snapshot lists all images without a pass, so readers need
 * no earlier one. Other images are listed when they change, and in a full snapshot.
 */
import { array, count, instant, type Json, object, oneOf, text, texts } from '../../../src/json.ts'
import type { RecordedEvent } from '../recorded-event.ts'
import { readData } from './read-data.ts'

/** Its subject is the environment. Readers need its `data`. */
export const SNAPSHOT = 'snapshot.taken'
/** Recorded first, so that the node cannot serve a stale state. */
export const SNAPSHOT_ASKED = 'snapshot.asked'
/** With the name of the environment, it is the default source of both. */
export const ENVIRONMENT_SOURCES = '/environments/'

export const SNAPSHOT_LIMITS = { images: 20_000, places: 3, patterns: 50, textBytes: 2_000 } as const

/**
 * `excepted`: it passes by an exception or as an emergency release. `unrecorded`: it meets the rules, but no decision or
 * deployment names it. `ignored`: it was not judged.
 */
const VERDICTS = ['passed', 'excepted', 'ignored', 'refused', 'unrecorded'] as const
const CHANGES = ['started', 'changed', 'stopped'] as const

export interface RunningImage {
  readonly name: string
  /** `sha256:…`; undefined if the runtime reports none. */
  readonly digest?: string | undefined
  readonly verdict: (typeof VERDICTS)[number]
  /** In full sentences. */
  readonly why?: string | undefined
  /** Some of its pods, as `namespace/name`. */
  readonly places: readonly string[]
  /** When an earlier snapshot first found it without a pass, in ms since 1970. */
  readonly sinceMs?: number | undefined
  /** Since the previous snapshot. */
  readonly change?: (typeof CHANGES)[number] | undefined
}

/** One event of a snapshot. Only those of large environments have several. */
export interface SnapshotPart<Event extends RecordedEvent = RecordedEvent> {
  readonly event: Event
  /** The index of its request, which identifies the snapshot. */
  readonly asked: number
  /** `asked` of the snapshot that has the images which this one does not list. Undefined in a full snapshot. */
  readonly base: number | undefined
  /** From 1 to `parts`. */
  readonly part: number
  readonly parts: number
  /** How many images run. */
  readonly running: number
  /** Patterns of the images that were not judged. */
  readonly ignored: readonly string[]
  readonly images: readonly RunningImage[]
}

export interface Snapshot<Event extends RecordedEvent = RecordedEvent> {
  readonly environment: string
  readonly reporter: string
  /** In the order of the ledger; at least one. */
  readonly parts: readonly SnapshotPart<Event>[]
  /** No part is missing. Only then does it show that something has stopped. */
  readonly isComplete: boolean
}

/** One uninterrupted time in which an image ran without a pass. */
export interface ImageWithoutPass<Event extends RecordedEvent = RecordedEvent> {
  readonly environment: string
  readonly reporter: string
  /** As `last` lists it. */
  readonly image: RunningImage
  /** May be before `first`. */
  readonly sinceMs: number
  /** The first and the last of the given events that list it. */
  readonly first: Event
  readonly last: Event
  /** The snapshot in which it had stopped, had a pass or was ignored. Undefined if it still runs without a pass. */
  readonly ended?: Event
}

export function referenceOf({ name, digest }: Pick<RunningImage, 'name' | 'digest'>): string {
  return digest === undefined ? name : `${name}@${digest}`
}

export function lacksPass({ verdict, change }: RunningImage): boolean {
  return change !== 'stopped' && (verdict === 'refused' || verdict === 'unrecorded')
}

/** Undefined if the event is no valid part of a snapshot. */
export function readSnapshotPart<Event extends RecordedEvent>(event: Event): SnapshotPart<Event> | undefined {
  if (event.type !== SNAPSHOT) return undefined
  return readData(event, (data) => {
    const read = {
      event,
      asked: count(data.asked, '"asked"'),
      base: data.base === undefined ? undefined : count(data.base, '"base"'),
      part: count(data.part, '"part"'),
      parts: count(data.parts, '"parts"'),
      running: count(data.running, '"running"'),
      ignored: textsIn(data.ignored, SNAPSHOT_LIMITS.patterns),
      images: array(data.results, '"results"', 0, SNAPSHOT_LIMITS.images).map(readRunningImage),
    }
    const { asked, base = -1, part, parts } = read
    return base < asked && asked < event.index && part >= 1 && part <= parts ? read : undefined
  })
}

function readRunningImage(value: Json): RunningImage {
  const { name, digest, verdict, why, places, since, change } = object(value, 'An image')
  const { textBytes } = SNAPSHOT_LIMITS
  return {
    name: text(name, '"name"', textBytes),
    verdict: oneOf(verdict, '"verdict"', VERDICTS),
    places: textsIn(places, SNAPSHOT_LIMITS.places),
    ...(digest !== undefined && { digest: text(digest, '"digest"', textBytes) }),
    ...(why !== undefined && { why: text(why, '"why"', textBytes) }),
    ...(since !== undefined && { sinceMs: instant(since, '"since"') }),
    ...(change !== undefined && { change: oneOf(change, '"change"', CHANGES) }),
  }
}

function textsIn(value: Json | undefined, max: number): string[] {
  return texts(value ?? [], 'A list', 0, max, SNAPSHOT_LIMITS.textBytes)
}

/**
 * The snapshots among these events, in the order of their requests: a slow run does not replace a later one.
 * @param events in the order of the ledger
 */
export function snapshotsIn<Event extends RecordedEvent>(events: readonly Event[]): Snapshot<Event>[] {
  const all = events.flatMap((event) => readSnapshotPart(event) ?? []).sort((a, b) => a.asked - b.asked)
  const runs = Map.groupBy(all, ({ event, asked, parts }) =>
    JSON.stringify([event.subject, event.reporter, asked, parts]),
  )
  return [...runs.values()].map((parts) => ({
    environment: parts[0]!.event.subject,
    reporter: parts[0]!.event.reporter,
    parts,
    isComplete: new Set(parts.map(({ part }) => part)).size === parts[0]!.parts,
  }))
}

/** Only the same reporter replaces a snapshot, so nobody can hide what somebody else has found. */
function seriesIn<Event extends RecordedEvent>(events: readonly Event[]): Snapshot<Event>[][] {
  const keyOf = ({ environment, reporter }: Snapshot) => JSON.stringify([environment, reporter])
  return [...Map.groupBy(snapshotsIn(events), keyOf).values()]
}

/** Of each environment and reporter, the newest complete snapshot and any later ones. They tell what lacks a pass now. */
export function currentSnapshots<Event extends RecordedEvent>(events: readonly Event[]): Snapshot<Event>[] {
  return seriesIn(events).flatMap((series) => {
    const newest = series.findLastIndex(({ isComplete }) => isComplete)
    return series.slice(Math.max(0, newest))
  })
}

/** All that these events show to have run without a pass, the earliest first. */
export function imagesWithoutPass<Event extends RecordedEvent>(
  events: readonly Event[],
): ImageWithoutPass<Event>[] {
  return seriesIn(events)
    .flatMap(withoutPassIn)
    .sort((a, b) => a.sinceMs - b.sinceMs)
}

function withoutPassIn<Event extends RecordedEvent>(
  series: readonly Snapshot<Event>[],
): ImageWithoutPass<Event>[] {
  const past: ImageWithoutPass<Event>[] = []
  const open = new Map<string, ImageWithoutPass<Event>>()
  for (const { environment, reporter, parts, isComplete } of series) {
    const unlisted = new Map(open)
    for (const { event, images } of parts) {
      for (const image of images.filter(lacksPass)) {
        const key = referenceOf(image)
        const stated = Math.min(image.sinceMs ?? event.recordedMs, event.recordedMs)
        const { first, sinceMs } = open.get(key) ?? { first: event, sinceMs: stated }
        open.set(key, { environment, reporter, image, sinceMs, first, last: event })
        unlisted.delete(key)
      }
    }
    for (const [key, found] of isComplete ? unlisted : []) {
      past.push({ ...found, ended: parts.at(-1)!.event })
      open.delete(key)
    }
  }
  return [...past, ...open.values()]
}
