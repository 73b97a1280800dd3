/** Runs the commands of the README, the tutorials and the guides for each role, as written, against a devnet. */
import assert from 'node:assert/strict'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { createClient } from '../../node/client/transport.ts'
import { type Devnet, startDevnet } from '../../node/devnet/devnet.ts'
import { planQkd } from '../../node/features/qkd/commands/new-ledger.ts'
import type { JsonObject } from '../../src/json.ts'
import { freeDevnetPort } from '../support/free-ports.ts'
import { GuideShell, writeQat } from '../support/guide-shell.ts'
import { commandsOfGuide, GUIDES } from '../support/guides.ts'

const ROOT = fileURLToPath(new URL('../..', import.meta.url))

const EVENT = { type: 'com.example.made', source: 'https://ci.example', subject: 'web' }

/** The port of a devnet's first node, as guides name it, and how far up other ports begin. */
const PORT = 8480

describe('guides', function () {
  this.timeout(600_000)
  let dir: string
  let devnet: Devnet
  let port: number
  let shell: GuideShell | undefined
  /** Of an entry, where a guide says ID. */
  let id: string

  before(async () => {
    dir = await mkdtemp(join(tmpdir(), 'qat-guides-'))
    await writeQat(dir)
    port = await freeDevnetPort(4)
    const features = [planQkd({ mode: 'prefer' })]
    devnet = await startDevnet({ dir: join(dir, '.devnet'), port, features, logLevel: 'warn' })
    const event = { ...EVENT, specversion: '1.0', id: 'first' }
    const client = createClient(devnet.nodes[0]!.rpc, { token: devnet.token })
    id = String(((await client.call('event.submit', { event, wait: 'final' })) as JsonObject).id)
  })
  after(async () => {
    await devnet?.stop()
    await rm(dir, { recursive: true, force: true, maxRetries: 20 }) // nodes may still be writing
  })

  afterEach(() => shell?.close())

  it('the example program of the README', async () => {
    const [, example] = /^```js\n(.*?)^```/ms.exec(await readFile(join(ROOT, 'README.md'), 'utf8'))!
    const program = example!.replace('quantum-audit-client', join(ROOT, 'node/client/index.ts'))
    await writeFile(join(dir, 'readme.mts'), onPort(program, port))
    shell = new GuideShell(dir, dir, { QAT_TOKEN: devnet.token })
    assert.match(await shell.run(`'${process.execPath}' readme.mts`), /web@1\.5\.1/)
  })

  for (const guide of GUIDES) {
    it(guide.file, async () => {
      // Each guide has its own reader, who has not pinned the policies of another one.
      const home = await mkdtemp(join(dir, 'home-'))
      shell = new GuideShell(dir, dir, { HOME: home, QAT_RPC: devnet.nodes[0]!.rpc })
      for (const line of await commandsOfGuide(guide))
        await shell.run(onPort(line, port).replace(/\bID\b/, id))
    })
  }
})

/** Puts the ports of this run in the place of those in the guide: 8480 and the following, and 9480 and the following. */
function onPort(line: string, port: number): string {
  return line.replace(/\b([89]4[89]\d)\b/g, (given) => String(Number(given) - PORT + port))
}
