/** Reads what the honest nodes hold after a run, for `judge.ts`. */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { QUERY_LIMIT_MAX } from '../../node/api/limits.ts'
import type { BlockView } from '../../node/api/results.ts'
import { createClient } from '../../node/client/transport.ts'
import { readEvidenceFolder } from '../../node/folder/evidence-folder.ts'
import { FILES } from '../../node/folder/layout.ts'
import type { Json } from '../../src/json.ts'
import { type Entry, entryFromJson } from '../../src/ledger/entry.ts'
import type { Evidence } from '../../src/ledger/evidence.ts'

/** Blocks requested at the same time. */
const WIDTH = 8
const ANSWER_MS = 30_000

/** Reads the hashes of a node's blocks by height, up to `top`. */
export async function readBlockHashes(url: string, top: number): Promise<(string | undefined)[]> {
  const client = createClient(url, { timeoutMs: ANSWER_MS })
  const hashes: (string | undefined)[] = Array.from({ length: top + 1 })
  let next = 0
  const worker = async () => {
    for (let height = next++; height <= top; height = next++) {
      hashes[height] = (await client.call<BlockView>('block.get', { height })).hash
    }
  }
  await Promise.all(Array.from({ length: WIDTH }, worker))
  return hashes
}

/** Reads the evidence in the nodes' folders; undefined for a piece that cannot be read. */
export async function readKeptEvidence(dirs: readonly string[]): Promise<(Evidence | undefined)[]> {
  const folders = await Promise.all(dirs.map((dir) => readEvidenceFolder(join(dir, FILES.evidence))))
  return folders.flat().map(({ evidence }) => evidence)
}

/** Reads the ledger's entries with events of this type. */
export async function readRecorded(url: string, type: string): Promise<Entry[]> {
  const client = createClient(url, { timeoutMs: ANSWER_MS })
  const page = await client.call<{ readonly entries: readonly { readonly entry: Json }[] }>('entry.query', {
    type,
    limit: QUERY_LIMIT_MAX,
  })
  return page.entries.map(({ entry }) => entryFromJson(entry))
}

/** Reads the peak memory of a process in MiB; 0 if it is gone. */
export async function readPeakRssMiB(pid: number | undefined): Promise<number> {
  const status = await readFile(`/proc/${pid}/status`, 'utf8').catch(() => '')
  return Math.round(Number(/VmHWM:\s+(\d+)/.exec(status)?.[1] ?? 0) / 1_024)
}
