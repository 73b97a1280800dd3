/** The setting `archive` of a node, as its store needs it. */
import { resolve, sep } from 'node:path'
import { OperationError } from '../platform/operation-error.ts'
import { refuseCredentials, SEGMENT_BYTES } from '../store/blocks/archive/api.ts'
import type { ArchiveSetting } from '../store/transfer/api.ts'
import { ARCHIVE_KEEP_MIB, type NodeSettings } from './config-file.ts'
import { FILES } from './layout.ts'

/** Undefined if the node has no archive. Throws OperationError `usage`. */
export function archiveSetting(
  dir: string,
  { name, archive }: Pick<NodeSettings, 'name' | 'archive'>,
): ArchiveSetting | undefined {
  if (!archive) return undefined
  const keepBytes = (archive.keepMiB ?? ARCHIVE_KEEP_MIB) * 2 ** 20
  const segmentBytes = Math.min(keepBytes, SEGMENT_BYTES)
  return { address: addressOf(dir, archive.to), node: name, keepBytes, segmentBytes }
}

function addressOf(dir: string, to: string): string {
  const refuse = (why: string) => new OperationError('usage', `archive.to in ${FILES.config} ${why}.`)
  refuseCredentials(to, `archive.to in ${FILES.config}`)
  if (/^(s3|https?):\/\/[^/]/.test(to)) return to.replace(/\/+$/, '')
  if (/^[a-z][a-z0-9+.-]+:/i.test(to)) {
    throw refuse('is neither a directory, nor s3://BUCKET/PREFIX, nor the URL of an Azure container')
  }
  const path = resolve(dir, to)
  if (`${path}${sep}`.startsWith(`${resolve(dir, FILES.store)}${sep}`)) {
    throw refuse('is inside the store, which a repair replaces. Choose another directory')
  }
  return path
}
