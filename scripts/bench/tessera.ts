/**
 * Measures Tessera, which a user might choose for a transparency log with one operator: its POSIX storage on the same
 * disk. Tessera is a library, so `go/tessera/main.go` puts a small HTTP server in front of it.
 */
import type { GoRival } from './go-build.ts'
import { preparePost } from './lean-http.ts'
import type { Outcome } from './load.ts'
import { DEFAULTS, loopOver, RECORD_BYTES, untilEachTakes } from './rival.ts'

/** Tessera writes a batch when it is full or old enough. So the best size is one that the clients can fill. */
const SETUPS = [
  { name: DEFAULTS, clients: [1, 256, 1_024], flags: [] },
  { name: 'low latency', clients: [1], flags: ['-batch-size=1'] },
  { name: 'high throughput', clients: [2_048, 4_096], flags: ['-batch-size=1024'] },
]

export const TESSERA: GoRival = {
  name: 'Tessera',
  main: '.',
  title: 'Tessera, one process with POSIX storage, integrated entries of 1 KB',
  unit: 'entries',
  setups: (program) =>
    SETUPS.map(({ name, clients, flags }) => ({
      name,
      clients,
      async start(programs, dir, port) {
        programs.start(program, [`-dir=${dir}`, `-listen=127.0.0.1:${port}`, ...flags])
        const adds = { urls: [`http://127.0.0.1:${port}`], request: () => ADD, outcomeOf }
        await untilEachTakes(programs, adds)
        return (clients, seconds, callsMin) => loopOver(adds, clients, seconds, callsMin)
      },
    })),
}

/** One request serves for all entries: without its optional antispam, Tessera appends a repeated entry again. */
const ADD = preparePost('/add', 'x'.repeat(RECORD_BYTES))

/** Interprets an answer: success is the index of the entry. */
export function outcomeOf(body: string): Outcome {
  return /^\d+$/.test(body) ? 'done' : { failed: body.slice(0, 200) }
}
