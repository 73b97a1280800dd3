/** Searches files as an investigator would: also inside base64, hex, zip archives and LevelDB's compressed tables. */
import { cp, mkdtemp, readdir, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { inflateRawSync } from 'node:zlib'
import { ClassicLevel } from 'classic-level'
import { readZip } from '../../src/light/zip.ts'

/** A page holds an archive in base64, whose proofs hold entries in base64, whose payloads are in base64. */
const DEPTH = 5
const ENCODINGS = [
  { name: 'base64', run: /[\w+/-]{11,}/g, offsets: 4 },
  { name: 'hex', run: /[0-9a-f]{16,}/gi, offsets: 2 },
] as const

/** Those of the texts that occur in the bytes. Binary values are given in Latin-1. */
export function foundIn(bytes: Buffer, texts: readonly string[]): string[] {
  const found = new Set<string>()
  for (const layer of layersOf(bytes, DEPTH))
    for (const text of texts) if (layer.includes(text)) found.add(text)
  return texts.filter((text) => found.has(text))
}

/** Returns a line for each text in each file. No process may write to the files meanwhile. */
export async function foundBelow(dir: string, texts: readonly string[]): Promise<string[]> {
  const lines: string[] = []
  for (const file of await readdir(dir, { recursive: true, withFileTypes: true })) {
    if (!file.isFile()) continue
    const path = join(file.parentPath, file.name)
    const bytes = file.name === 'CURRENT' ? await recordsOf(file.parentPath) : await readFile(path)
    lines.push(...foundIn(bytes, texts).map((text) => `${path}: ${text}`))
  }
  return lines
}

function* layersOf(bytes: Buffer, depth: number): Generator<string> {
  const text = bytes.toString('latin1')
  yield text
  if (depth === 0) return
  if (text.startsWith('PK\x03\x04'))
    for (const file of readZip(bytes, (packed) => inflateRawSync(packed)))
      yield* layersOf(Buffer.from(file.unpack()), depth - 1)
  for (const { name, run, offsets } of ENCODINGS)
    for (const each of new Set(text.match(run)))
      for (let offset = 0; offset < offsets; offset++)
        yield* layersOf(Buffer.from(each.slice(offset), name), depth - 1)
}

/** Reads a copy, because opening a store changes its files. */
async function recordsOf(store: string): Promise<Buffer> {
  const copy = await mkdtemp(join(tmpdir(), 'qat-search-'))
  await cp(store, copy, { recursive: true })
  const level = new ClassicLevel<Buffer, Buffer>(copy, { keyEncoding: 'buffer', valueEncoding: 'buffer' })
  try {
    return Buffer.concat((await level.iterator().all()).flat())
  } finally {
    await level.close()
    await rm(copy, { recursive: true })
  }
}
