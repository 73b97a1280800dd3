/** One seeded trial: changes one byte in a file of a stopped, crashed or running node, and checks all that follows. */
import assert from 'node:assert/strict'
import { cpSync, existsSync, globSync, readFileSync, rmSync, statSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { opensslSuite } from '../../../node/crypto/openssl.ts'
import { checkOtherFiles } from '../../../node/folder/check-files.ts'
import { answerFrom } from '../../../node/ledger/sync/answer.ts'
import { checkDirectory } from '../../../node/store/check/check-directory.ts'
import { Random } from '../../consensus/sim/random.ts'
import { aimsIn } from './aims.ts'
import { REFUSED } from './sample.ts'

const MODES = ['stopped', 'crashed', 'running', 'running'] as const
const REPAIRED_SHARE = 0.2

/** Throws if the trial shows a wrong answer, an unclear error, or a change that fsck does not name. */
export async function runTrial(sample, seed: number) {
  const random = new Random(seed)
  const mode = MODES[seed % MODES.length]
  const root = join(sample.root, `trial-${seed}`)
  const dir = join(root, 'node')
  let isRefused = false
  let change: Awaited<ReturnType<typeof changeByte>> | undefined
  const compare = async (node, isExempt = (_question: string, _answer: string) => false) => {
    for (const [question, answer] of await sample.ask(node)) {
      if (isExempt(question, answer)) continue
      assert.equal(answer, sample.expected.get(question), `The answer to "${question}" is wrong.`)
    }
  }
  const rightOrRefused = (node) =>
    compare(node, (_, answer) => {
      isRefused ||= answer === REFUSED
      return answer === REFUSED
    })
  const withNode = async (use, at = dir) => {
    const node = await sample.open(at)
    await use(node).finally(node.close)
  }
  try {
    cpSync(join(sample.root, mode === 'running' ? 'before' : mode), dir, { recursive: true })
    if (mode !== 'running') change = await changeByte(dir, random)
    else {
      await withNode(async (node) => {
        await sample.finish(node)
        // A node that has read before has the indexes of its tables in memory.
        if (random.chance(0.5)) await compare(node)
        change = await changeByte(dir, random)
        if (random.chance(0.7)) await rightOrRefused(node)
        if (random.chance(0.5)) await node.compact().then(() => rightOrRefused(node))
      })
    }
    // A running node may have replaced its log by a table, which it writes from memory, or repaired or rebuilt the file.
    const path = join(dir, change.file)
    const isGone = !existsSync(path) || readFileSync(path)[change.at] === change.original
    const findings = await fsck(sample, dir)
    const names = (text: string) => findings.kept.some(({ where, what }) => `${where} ${what}`.includes(text))
    if (isGone) assert.deepEqual(findings.kept, [])
    else
      assert.ok(findings.damage && names(nameOf(change.file)), `fsck found ${JSON.stringify(findings.kept)}.`)
    // A node may repair the file, and would leave nothing for --repair to do.
    const copy = join(root, 'copy')
    cpSync(dir, copy, { recursive: true })
    await withNode(rightOrRefused, copy)
    const isRepaired = change.file.startsWith('store') && !isGone && random.chance(REPAIRED_SHARE)
    if (isRepaired) {
      const { findings, repair } = await checkDirectory(taskOf(sample, dir), {
        fetch: async (from) => answerFrom(sample.peer, await sample.peer.certificates.newest(), from),
        keys: ['ada'],
      })
      // The first check has already replaced a wrong STOPPED, which leaves nothing to repair.
      // What the repair could not restore must be reported: by the mark of the store, or by a finding.
      const mayDiffer = (question: string) =>
        (/^(?:promise|queue|certificate)/.test(question) && repair?.recovering) ||
        (question.startsWith('queue') && findings.count('pending') > 0) ||
        (question === 'certificate' && findings.count('certificate') > 0)
      await withNode((node) => compare(node, mayDiffer))
      assert.deepEqual((await fsck(sample, dir)).kept, [])
    }
    return { mode, aim: change.aim, isRefused, isRepaired }
  } catch (cause) {
    throw new Error(`Trial ${seed}, ${mode}, ${JSON.stringify(change)}: ${cause.message}`, { cause })
  } finally {
    rmSync(root, { recursive: true, force: true })
  }
}

/** Half of the changes are aimed at a structure. The others hit any byte of any file. */
async function changeByte(dir: string, random: Random) {
  const files = globSync('**', { cwd: dir })
    .filter((file) => !basename(file).startsWith('LOG'))
    .filter((file) => statSync(join(dir, file)).isFile() && statSync(join(dir, file)).size > 0)
    .sort()
  let [aim, file] = ['random', random.pick(files)]
  let at = random.int(0, statSync(join(dir, file)).size - 1)
  if (random.chance(0.5)) {
    const aims = files.flatMap((each) =>
      Object.entries(aimsIn(each, readFileSync(join(dir, each)))).map(([name, offsets]) => ({
        name,
        each,
        offsets,
      })),
    )
    aim = random.pick([...new Set(aims.map(({ name }) => name))])
    const target = random.pick(aims.filter(({ name }) => name === aim))
    file = target.each
    at = random.pick(target.offsets)
  }
  const mask = random.chance(0.5) ? 1 << random.int(0, 7) : random.int(1, 255)
  const handle = await open(join(dir, file), 'r+')
  const { buffer } = await handle.read(Buffer.alloc(1), 0, 1, at)
  await handle.write(Uint8Array.of(buffer[0] ^ mask), 0, 1, at).finally(() => handle.close())
  return { aim, file, at, mask, original: buffer[0] }
}

function taskOf({ genesis }, dir: string) {
  return { directory: join(dir, 'store'), genesis, name: 'ada', suite: opensslSuite, onProgress: () => {} }
}

async function fsck(sample, dir: string) {
  const { findings, store } = await checkDirectory(taskOf(sample, dir))
  await checkOtherFiles({ dir, name: 'ada', members: store.members, findings })
  return findings
}

/** What fsck calls a file. */
function nameOf(file: string): string {
  return file.includes('blocks') ? `block ${Number.parseInt(basename(file), 10)} ` : basename(file)
}
