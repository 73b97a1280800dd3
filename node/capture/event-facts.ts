/** Finds facts in the data of events from any system: CDEvents, webhooks, and what `qat` records. */
import type { Json } from '../../src/json.ts'
import { at } from './members.ts'

/** A CDEvent keeps the fields of the system that it is from in `customData`. */
export function withCustom(data: unknown): unknown {
  const custom = valueAt(data, 'customData')
  return typeof custom === 'object' ? { ...custom, ...(data as object) } : data
}

export function scalarAt(data: unknown, path: string): string | undefined {
  const value = valueAt(data, path)
  return ['string', 'number', 'boolean'].includes(typeof value) && value !== '' ? String(value) : undefined
}

export function valueAt(data: unknown, path: string): unknown {
  return at(data as Json | undefined, path)
}

const COMMITS = [
  'head_commit.id',
  'workflow_run.head_sha',
  'workflow_job.head_sha',
  'check_run.head_sha',
  'deployment.sha',
  // What the reviewer has seen: there may be a newer version since.
  'review.commit_id',
  'pull_request.head.sha',
  'object_attributes.sha',
  'after',
  'commit_oid',
  'commit',
  'revision',
  'sha',
]

/** A Git commit that the event names: what most events of one pipeline have in common. */
export function commitOf(event: { readonly data?: unknown }): string | undefined {
  const data = withCustom(event.data)
  return [...COMMITS.map((path) => scalarAt(data, path)), scalarAt(event, 'commit')].find((text) =>
    /^(?!0+$)[0-9a-f]{40}([0-9a-f]{24})?$/.test(text ?? ''),
  )
}

/** Such as "build finished" for dev.cdevents.build.finished.0.2.0. */
export function kindInWords(type: string): string {
  const words = type
    // The reversed domain name of who defined the type.
    .replace(/^(?:com|dev|io|net|org)\.[\w-]+\.(?=.)/, '')
    .split('.')
    .filter((word) => !/^v?\d+$/.test(word))
  return words.slice(-2).join(' ').replaceAll(/[-_]/g, ' ') || type
}
