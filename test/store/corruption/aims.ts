/** The bytes of a node's files at which a change is most likely to go unnoticed, or to abort a reader. */
import { Fields } from '../../../node/store/base/coding.ts'
import { visitEntries } from '../../../node/store/records/leveldb/table-block.ts'

const span = (start: number, end: number) => Array.from({ length: end - start }, (_, i) => start + i)

/** The offsets in a file, by the name of the structure that they belong to. */
export function aimsIn(file: string, bytes: Buffer): Record<string, number[]> {
  if (file.endsWith('.ldb')) return inTable(bytes)
  if (file.endsWith('.log')) return inLog(bytes)
  if (file.endsWith('.idx')) return inIndex(bytes)
  const kind = /MANIFEST|CURRENT|STOPPED|blocks|parity/.exec(file)?.[0] ?? 'state of a feature'
  return { [kind]: span(0, bytes.length) }
}

function inTable(bytes: Buffer): Record<string, number[]> {
  const footerAt = bytes.length - 48
  const footer = new Fields(bytes, footerAt)
  const [namesAt, , indexAt, indexBytes] = Array.from({ length: 4 }, () => footer.varint())
  const [keys, tags, lengths, ends] = [[], [], [], []]
  let filtersAt = 0
  visitEntries(bytes.subarray(indexAt, indexAt + indexBytes), (_, at) => {
    const handle = new Fields(bytes, indexAt + at)
    const [blockAt, size] = [handle.varint(), handle.varint()]
    let entryAt = blockAt
    visitEntries(bytes.subarray(blockAt, blockAt + size), (_key, start, end) => {
      const tagAt = Math.max(entryAt + 3, blockAt + start - 8)
      lengths.push(...span(entryAt, entryAt + 3))
      keys.push(...span(entryAt + 3, tagAt))
      tags.push(tagAt, tagAt + 1)
      entryAt = blockAt + end
    })
    filtersAt = blockAt + size + 5
    ends.push(...span(entryAt, filtersAt))
  })
  return {
    'table: key': keys,
    'table: kind or sequence number of a row': tags,
    'table: length in a row': lengths,
    'table: end of a block': ends,
    'table: filter': span(filtersAt, indexAt),
    'table: end of the filter': span(namesAt - 10, namesAt - 5),
    'table: index': span(indexAt, footerAt),
    'table: footer': span(footerAt, bytes.length),
  }
}

function inIndex(bytes: Buffer): Record<string, number[]> {
  const footerAt = bytes.length - 66
  const directoryAt = bytes.readUIntBE(footerAt + 24, 6)
  const filterAt = directoryAt + 40 * bytes.readUIntBE(footerAt + 18, 6)
  return {
    'index: page': span(0, directoryAt),
    'index: directory': span(directoryAt, filterAt),
    'index: filter': span(filterAt, footerAt),
    'index: footer': span(footerAt, bytes.length),
  }
}

function inLog(bytes: Buffer): Record<string, number[]> {
  const headers = []
  for (let at = 0; at < bytes.length; ) {
    const left = 32_768 - (at % 32_768)
    if (left >= 7) headers.push(at)
    at += left >= 7 ? 7 + bytes.readUInt16LE(at + 4) : left
  }
  return {
    'log: length': headers.flatMap((at) => [at + 4, at + 5]),
    'log: length of the last record': headers.slice(-1).flatMap((at) => [at + 4, at + 5]),
    'log: checksum or type': headers.flatMap((at) => [at, at + 3, at + 6]),
  }
}
