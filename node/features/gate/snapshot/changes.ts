/** Compares what runs with the previous snapshot, and writes the data of the events that running.ts reads. */
import { utf8 } from '../../../../src/bytes.ts'
import { formatInstant, type JsonObject } from '../../../../src/json.ts'
import { known } from '../../../capture/members.ts'
import { lacksPass, type RunningImage, referenceOf, type Snapshot } from '../../../history/model/running.ts'

/** Limits how far back the next run must read. */
const FULL_EVERY_MS = 12 * 3_600_000
/** Leaves room in an entry for the patterns and the attributes of a pipeline. */
const PART_BYTES = 24_000

export interface Previous {
  /** When it was recorded, in ms since 1970. */
  readonly atMs: number
  /** By their references. */
  readonly images: ReadonlyMap<string, RunningImage>
  /** The full snapshot that it builds on was found. Otherwise, `images` may lack some that have a pass. */
  readonly isWhole: boolean
  /** What the next snapshot builds on. Undefined if it must be a full one. */
  readonly base: number | undefined
}

/** @param snapshots of one environment and reporter, the oldest first */
export function previousOf(snapshots: readonly Snapshot[], nowMs: number): Previous | undefined {
  const chain: Snapshot[] = []
  for (const each of snapshots.filter(({ isComplete }) => isComplete).reverse())
    if (chain.length === 0 || chain[0]!.parts[0]!.base === each.parts[0]!.asked) chain.unshift(each)
  if (chain.length === 0) return undefined
  const images = new Map<string, RunningImage>()
  for (const { event, images: listed } of chain.flatMap(({ parts }) => parts)) {
    for (const image of listed) {
      const sinceMs = lacksPass(image) ? (image.sinceMs ?? event.recordedMs) : undefined
      if (image.change === 'stopped') images.delete(referenceOf(image))
      else images.set(referenceOf(image), { ...image, sinceMs })
    }
  }
  const [oldest, newest] = [chain[0]!.parts[0]!, chain.at(-1)!.parts[0]!]
  const isWhole = oldest.base === undefined
  const isRecent = isWhole && nowMs - oldest.event.recordedMs < FULL_EVERY_MS
  return { atMs: newest.event.recordedMs, images, isWhole, base: isRecent ? newest.asked : undefined }
}

/** All that runs, with its change, and then what has stopped. */
export function withChanges(
  running: readonly RunningImage[],
  previous: Previous | undefined,
): RunningImage[] {
  const gone = new Map(previous?.images)
  const current = running.map((image): RunningImage => {
    const before = gone.get(referenceOf(image))
    gone.delete(referenceOf(image))
    if (!before) return { ...image, change: 'started' }
    return {
      ...image,
      sinceMs: lacksPass(image) ? before.sinceMs : undefined,
      change: before.verdict === image.verdict ? undefined : 'changed',
    }
  })
  const stopped = [...gone.values()].map(
    ({ name, digest, verdict }): RunningImage => ({ name, digest, verdict, places: [], change: 'stopped' }),
  )
  return [...current, ...stopped]
}

export function imageJson({ sinceMs, places, ...rest }: RunningImage): JsonObject {
  return known({
    ...rest,
    places: places.length > 0 ? [...places] : undefined,
    since: sinceMs === undefined ? undefined : formatInstant(sinceMs),
  })
}

interface Header {
  readonly asked: number
  readonly base: number | undefined
  readonly policy: JsonObject
  readonly ignored: readonly string[]
}

/** The data of one event, or of as many as the images need. */
export function partsOf(images: readonly RunningImage[], { ignored, ...header }: Header): JsonObject[] {
  const listed = images.filter((image) => header.base === undefined || image.change || lacksPass(image))
  const parts: JsonObject[][] = [[]]
  let bytes = 0
  for (const image of listed.map(imageJson)) {
    const size = utf8(JSON.stringify(image)).length + 1
    bytes += size
    if (bytes > PART_BYTES) {
      parts.push([])
      bytes = size
    }
    parts.at(-1)!.push(image)
  }
  const shared = known({
    ...header,
    running: images.filter(({ change }) => change !== 'stopped').length,
    ignored: ignored.length > 0 ? [...ignored] : undefined,
    parts: parts.length,
  })
  return parts.map((results, i) => ({ ...shared, part: i + 1, results }))
}
