/** A bucket that goes down, loses responses, confirms uploads that it has not kept, and loses objects. */

import { BlobStore } from '../../../node/blob/blob-store.ts'
import type { Driver } from '../../../node/blob/driver.ts'
import { parseSegmentPath, type SegmentName } from '../../../node/store/blocks/archive/segment-name.ts'
import type { Random } from '../../consensus/sim/random.ts'
import { flipped } from '../files.ts'
import type { Life } from '../life.ts'

export interface StoredObject {
  /** Undefined unless it is a segment. */
  readonly name: SegmentName | undefined
  /** Undefined if it is lost. */
  bytes: Uint8Array | undefined
  /** Whether it was stored as it was sent. */
  readonly arrived: boolean
  /** Until then, a power cut may lose it, as in a directory. */
  isFlushed: boolean
  /** When it was last written or read. */
  usedMs: number
  /** Set once it has decayed: the heights whose local copies were gone by then, or may go without a check. */
  excused?: (height: number) => boolean
}

const REQUEST_MS_MAX = 20

export class SimBucket {
  isDown = false
  /** The chances that a request fails before or after its effect, and that an upload is confirmed but not kept. */
  errors = 0
  falseUploads = 0
  readonly counts = { bucketErrors: 0, falseUploads: 0 }
  readonly objects = new Map<string, StoredObject>()
  /** Grows with every change. */
  version = 0
  readonly #random: Random
  readonly #now: () => number

  constructor(random: Random, now: () => number) {
    this.#random = random
    this.#now = now
  }

  heal(): void {
    this.isDown = false
    this.errors = this.falseUploads = 0
  }

  cutPower(): void {
    this.version++
    for (const [path, { isFlushed }] of this.objects)
      if (!isFlushed && this.#random.chance(0.5)) this.objects.delete(path)
  }

  /** Bytes with a flipped bit, or none. */
  spoiled(bytes: Uint8Array): Uint8Array | undefined {
    return this.#random.chance(0.5) ? flipped(bytes, this.#random) : undefined
  }

  /** `onChange` is called before each change, and may end the life. */
  open(life: Life, onChange: () => void): BlobStore {
    const { objects } = this
    const written: StoredObject[] = []
    const failIfDue = () => {
      if (!this.isDown && !this.#random.chance(this.errors)) return
      this.counts.bucketErrors++
      throw new Error('simulated outage')
    }
    const request = async <T>(effect: () => T): Promise<T> => {
      await new Promise<void>((resolve) => life.later(this.#random.int(1, REQUEST_MS_MAX), resolve))
      failIfDue()
      const result = effect()
      failIfDue()
      return result
    }
    const change = (effect: () => unknown) => {
      if (life.alive) onChange()
      return request(() => {
        this.version++
        effect()
      })
    }
    const driver: Driver = {
      name: 'bucket',
      prefix: '',
      // BlobStore then sets no timer of the system.
      isLocal: true,
      list: (directory) =>
        request(() => ({
          entries: [...objects]
            .filter(([path, { bytes }]) => bytes && path.startsWith(directory))
            .map(([path]) => ({ path, version: async () => undefined })),
        })),
      open: () => Promise.reject(new Error('An archive is read by ranges.')),
      range: (path, start, end) =>
        request(() => {
          const object = objects.get(path)
          if (object) object.usedMs = this.#now()
          return object?.bytes && [object.bytes.slice(start, end)]
        }),
      write: (path, sent) =>
        change(() => {
          const before = objects.get(path)
          // The only copy of freed blocks may be uploaded again. No client can defend that against such a bucket.
          const arrived = before?.arrived || !path.endsWith('.seg') || !this.#random.chance(this.falseUploads)
          if (!arrived) this.counts.falseUploads++
          const bytes = arrived ? new Uint8Array(sent) : this.spoiled(new Uint8Array(sent))
          const isFlushed = before?.arrived === true && before.isFlushed
          objects.set(path, { name: parseSegmentPath(path), bytes, arrived, isFlushed, usedMs: this.#now() })
          written.push(objects.get(path)!)
        }),
      remove: (path) => change(() => objects.delete(path)),
      flush: (inherited = '') =>
        change(() => {
          for (const object of [...written.splice(0), objects.get(inherited)])
            if (object) object.isFlushed = true
        }),
      explain: (error) => ({ reason: (error as Error).message, isTemporary: true }),
    }
    return new BlobStore(driver)
  }
}
