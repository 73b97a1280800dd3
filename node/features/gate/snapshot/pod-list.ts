/** The images in a list of pods, as kubectl or the API server prints it. */
import { FormatError } from '../../../../src/errors.ts'
import { isObject, type Json, type JsonObject } from '../../../../src/json.ts'
import { at, objectsAt, textAt } from '../../../capture/members.ts'
import { type Image, INVALID_NAME, readImage } from '../images.ts'

/** One use of an image, such as a container. */
export interface ImageUse extends Image {
  readonly namespace?: string
  readonly pod?: string
  /** Only if it has finished: when it started, in ms since 1970. */
  readonly ranAtMs?: number
}

const STATUSES = {
  initContainers: 'initContainerStatuses',
  containers: 'containerStatuses',
  ephemeralContainers: 'ephemeralContainerStatuses',
} as const

/** With a name, it is the digest in a registry. Without one, it is the local id of the image. */
const IMAGE_ID = /^(?:[a-z-]+:\/\/)?(?<name>[^@]+@)?(?:sha256:)?(?<hex>[0-9a-f]{64})$/

/** Throws FormatError. */
export function usesInPods(list: JsonObject): ImageUse[] {
  const { items, kind } = list
  if (!Array.isArray(items) || (kind !== undefined && kind !== 'List' && kind !== 'PodList'))
    throw new FormatError('bad-field', 'It is no list of pods. Use: kubectl get pods -A -o json')
  if (at(list, 'metadata.continue'))
    throw new FormatError('bad-field', 'It is only one page of the list. Use: kubectl get pods -A -o json')
  return items.flatMap((pod, i) => {
    const isPod = isObject(pod) && (pod.kind ?? 'Pod') === 'Pod'
    if (isPod && ['spec.containers', 'status.containerStatuses'].some((path) => objectsAt(pod, path).length))
      return usesInPod(pod)
    throw new FormatError('bad-field', `Item ${i + 1} is no pod. Use: kubectl get pods -A -o json`)
  })
}

function usesInPod(pod: JsonObject): ImageUse[] {
  const place = {
    namespace: textAt(pod, 'metadata.namespace') ?? 'default',
    pod: textAt(pod, 'metadata.name') ?? 'unnamed',
  }
  const phase = at(pod, 'status.phase')
  const isFinished = phase === 'Succeeded' || phase === 'Failed'
  const containers = Object.entries(STATUSES).flatMap(([list, statuses]) =>
    paired(objectsAt(pod, `spec.${list}`), objectsAt(pod, `status.${statuses}`)).flatMap(([spec, status]) => {
      const image = imageOf(spec?.image ?? status?.image, status?.imageID)
      const terminated = at(status, 'state.terminated')
      // An init container has prepared what still runs, and another container may be restarted.
      if (isFinished || (terminated && list === 'ephemeralContainers')) {
        // After an eviction, the status may have neither an image nor a time.
        const ranAtMs = timeAt(terminated, 'startedAt') || timeAt(pod, 'status.startTime')
        return status?.imageID || (terminated && image.digest) ? [{ ...image, ranAtMs }] : []
      }
      const isWaiting = status
        ? at(status, 'state.waiting') !== undefined
        : phase === 'Pending' || list === 'ephemeralContainers'
      // Until a tag is pulled, nobody knows which image it will be.
      return isWaiting && image.digest === undefined ? [] : [image]
    }),
  )
  const mounted = objectsAt(pod, 'spec.volumes')
    .filter((volume) => !isFinished && volume.image !== undefined)
    .map((volume) => imageOf(at(volume, 'image.reference'), undefined))
  return [...containers, ...mounted].map((use) => ({ ...use, ...place }))
}

/** Each container with its status, and any status that has no container. */
function paired(
  specs: readonly JsonObject[],
  statuses: readonly JsonObject[],
): (readonly [spec: JsonObject | undefined, status: JsonObject | undefined])[] {
  const named = (among: readonly JsonObject[], { name }: JsonObject) =>
    among.find((each) => each.name === name)
  return [
    ...statuses.map((status) => [named(specs, status), status] as const),
    ...specs.filter((spec) => !named(statuses, spec)).map((spec) => [spec, undefined] as const),
  ]
}

/** The name is the one that the admission webhook sees. The digest is the runtime's, because a tag can have moved. */
function imageOf(reference: Json | undefined, imageId: Json | undefined): ImageUse {
  // One pod with a malformed reference must not prevent the snapshot of all others.
  const asked = readImage(typeof reference === 'string' ? reference.trim() : '') ?? {
    name: INVALID_NAME,
  }
  const { name, hex } = (typeof imageId === 'string' && IMAGE_ID.exec(imageId)?.groups) || {}
  if (hex === undefined || (name === undefined && asked.digest !== undefined)) return asked
  return { name: asked.name, digest: `sha256:${hex}` }
}

function timeAt(value: Json | undefined, path: string): number {
  return Date.parse(textAt(value, path) ?? '') || 0
}
