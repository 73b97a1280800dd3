/** Reads what runs: a list of pods, or names and digests as lines or in JSON. */
import { FormatError } from '../../../../src/errors.ts'
import { isObject, type Json } from '../../../../src/json.ts'
import { referenceOf, SNAPSHOT_LIMITS } from '../../../history/model/running.ts'
import { parseJsonText } from '../../../platform/json-fault.ts'
import { readImage } from '../images.ts'
import { type ImageUse, usesInPods } from './pod-list.ts'

/** kubectl prints about 20 kB for a pod. */
export const INPUT_BYTES_MAX = 268_435_456
const HEADER = /^\W*(?:name|image|repository)\W+digest\W*$/i

/** Throws FormatError. */
export function readUses(text: string): ImageUse[] {
  const uses = /^\s*(?:\{|\[\s*(?:["{\]]|$))/.test(text) ? usesInJson(text) : usesInLines(text)
  if (new Set(uses.map(referenceOf)).size <= SNAPSHOT_LIMITS.images) return uses
  const message = `It has more than ${SNAPSHOT_LIMITS.images} different images. Divide them into several environments.`
  throw new FormatError('too-large', message)
}

function usesInJson(text: string): ImageUse[] {
  const value = parseJsonText(text, INPUT_BYTES_MAX)
  const items = isObject(value) ? value.items : value
  // kubectl also prints an empty list when it has failed.
  if (Array.isArray(items) && items.length === 0) throw empty()
  if (isObject(value)) return usesInPods(value)
  return (value as Json[]).map((item, i) => {
    const words = isObject(item) ? [item.name, item.digest] : [item]
    const isText = words.every((word) => typeof word === 'string')
    return useOf(isText ? words.join(' ') : JSON.stringify(item), `Item ${i + 1}`)
  })
}

function usesInLines(text: string): ImageUse[] {
  const lines = text
    .split('\n')
    .map((line, i) => ({ line: line.replace(/#.*/, '').trim(), number: i + 1 }))
    .filter(({ line }) => line !== '' && !HEADER.test(line))
  if (lines.length === 0) throw empty()
  if (lines.length === 1 && lines[0]!.line === 'none') return []
  return lines.map(({ line, number }) => useOf(line, `Line ${number}`))
}

function useOf(written: string, where: string): ImageUse {
  const words = written.replace(/^docker-pullable:\/\//, '').split(/[\s,;"]+/)
  const image = readImage(words.filter((word) => word !== '').join('@'))
  if (image?.digest !== undefined) return image
  const message =
    `${where} is no name with a digest: ${JSON.stringify(written.slice(0, 120))}. Write NAME@sha256:DIGEST ` +
    'with all 64 digits, or use: kubectl get pods -A -o json'
  throw new FormatError('bad-field', message)
}

function empty(): FormatError {
  const message =
    'It lists nothing, so the command that made it may have failed. If nothing runs, give the single word "none".'
  return new FormatError('missing-field', message)
}
