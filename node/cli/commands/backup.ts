/** `qat node backup`: writes all final blocks to one file that can be verified. */
import { access } from 'node:fs/promises'
import { join } from 'node:path'
import type { Command } from 'commander'
import type { QatError } from '../../../src/errors.ts'
import { count, object } from '../../../src/json.ts'
import { encodeSyncAnswer } from '../../../src/light/sync.ts'
import { nodeAddress } from '../../client/connection.ts'
import { genesisBytes, readReply } from '../../client/replies.ts'
import { askUntil, type Target } from '../../client/rpc.ts'
import { useNativeCode } from '../../crypto/native.ts'
import { opensslSuite } from '../../crypto/openssl.ts'
import { verifyQueue } from '../../crypto/verify-queue.ts'
import { archiveSetting } from '../../folder/archive-setting.ts'
import { FILES, readNodeFolder } from '../../folder/layout.ts'
import { answerFrom } from '../../ledger/sync/answer.ts'
import { isMounted } from '../../platform/durable-file.ts'
import { reasonOf } from '../../platform/files.ts'
import { OperationError } from '../../platform/operation-error.ts'
import { factSheet } from '../../platform/text.ts'
import { LedgerStore } from '../../store/ledger-store.ts'
import { openStoreDirectory } from '../../store/open-store.ts'
import { type BackupResult, writeBackup } from '../../store/transfer/api.ts'
import { type GlobalOptions, rpcUnless, tokenOption } from '../options.ts'
import { printJson, printText } from '../output.ts'
import { createProgress } from '../progress.ts'
import { syncFrom } from '../sync-source.ts'
import { inUseText, reworded } from '../text/store-advice.ts'

interface Options extends GlobalOptions {
  readonly rpc?: string
  readonly token?: string
  readonly dir?: string
  readonly out: string
  readonly force?: true
}

const EXAMPLES = `
Examples:
  From a running node:
    qat node backup --rpc http://10.0.0.7:8480 --token "$QAT_TOKEN" \\
      --out ledger.qat-backup
  From the directory of a stopped node:
    qat node backup --dir ledger/alpha --out ledger.qat-backup

The file contains genesis and all blocks up to the latest checkpoint
certificate. The command verifies certificates, hash chain and signatures while
it writes. Compare the printed genesis id with the one that you know. The file
contains no keys or tokens, so back up the *.key files separately.
`

const QUESTION_MS = 30_000

export function addBackupCommand(program: Command): void {
  program
    .command('backup')
    .description('write all final blocks to a file')
    .option(
      '--rpc <url>',
      'back up from the running node at this address (env: QAT_RPC)',
      nodeAddress('--rpc'),
    )
    .addOption(tokenOption())
    .option('--dir <dir>', 'back up from the data directory of a stopped node')
    .requiredOption('--out <file>', 'file to write')
    .option('--force', 'replace the file if it exists')
    .addHelpText('after', EXAMPLES)
    .action(async (_options, command: Command) => {
      const options = command.optsWithGlobals<Options>()
      const { dir } = options
      await backup(options).catch((error: unknown) => {
        throw dir === undefined ? error : reworded(error, (each) => adviceFor(dir, each))
      })
    })
}

/** Waiting does not help here, because a stopped node neither repairs nor certifies anything. */
function adviceFor(dir: string, { code, facts }: QatError): string | undefined {
  if (code === 'store-locked')
    return `${inUseText(dir)} To back up a running node, give --rpc instead of --dir.`
  if (code === 'archive-unavailable' && facts.lost) {
    return `Block ${facts.height} is missing or corrupt in this node's archive. Run "qat node fsck ${dir}", or back up another node with --rpc.`
  }
  if (code === 'store-unusable' && facts.height === 0) {
    return `The store of ${dir} has no final block to back up. Back up another node with --rpc, or use an earlier backup.`
  }
  return undefined
}

interface Source {
  readonly genesis: Uint8Array
  /** Height of the newest final block, for the progress bar. */
  readonly target: number
  readonly answer: (from: number) => Promise<Uint8Array>
  readonly close: () => Promise<void>
}

async function backup({ token, dir, out, force, json, ...options }: Options): Promise<void> {
  const rpc = rpcUnless(options.rpc, dir)
  if ((rpc === undefined) === (dir === undefined)) {
    throw new OperationError('usage', 'Give either --rpc for a running node, or --dir for a stopped one.')
  }
  if (!force && (await exists(out))) {
    throw new OperationError('file', `${out} exists. Give another name, or --force to replace it.`, {
      path: out,
    })
  }
  if (await isMounted(out)) {
    throw new OperationError('file', `${out} is a mount point, so it cannot be replaced. Give another name.`)
  }
  useNativeCode()
  const source =
    rpc !== undefined
      ? await runningNode({ rpc, ...(token !== undefined && { token }) })
      : await stoppedNode(dir!)
  const progress = createProgress(json === true)
  // Leaves room in the thread pool for disk access beside thousands of signatures.
  const suite = verifyQueue(opensslSuite).ordinary
  try {
    const { genesis, answer, target } = source
    const result = await writeBackup(out, genesis, answer, suite, target, (done, total) =>
      progress.update('Backing up', done, total, 'blocks'),
    ).catch((cause: unknown) => {
      if (!(cause instanceof Error && 'syscall' in cause)) throw cause
      throw new OperationError(
        'file',
        `${out} could not be written: ${reasonOf(cause)}.`,
        { path: out },
        { cause },
      )
    })
    progress.end()
    if (json) printJson({ ...result, file: out })
    else printText(sheet(result, out))
  } finally {
    progress.end()
    await source.close()
  }
}

async function runningNode(node: Target): Promise<Source> {
  const ask = (method: 'genesis.get' | 'checkpoint.get') => askUntil(node, method, () => ({}), QUESTION_MS)
  const genesis = readReply(await ask('genesis.get'), genesisBytes)
  const target = readReply(await ask('checkpoint.get'), (value) => {
    return count(object(value, 'The checkpoint').height, '"height"')
  })
  return { genesis, target, answer: (from) => syncFrom(node, from), close: async () => {} }
}

async function stoppedNode(dir: string): Promise<Source> {
  const { config, genesis } = await readNodeFolder(dir)
  const archive = archiveSetting(dir, config)?.address
  const kv = await openStoreDirectory(join(dir, FILES.store), { create: false, archive })
  try {
    const store = await LedgerStore.open(kv, genesis)
    const certificate = await store.certificates.newest()
    return {
      genesis: genesis.block.bytes,
      target: store.tip.height,
      answer: async (from) => encodeSyncAnswer(await answerFrom(store, certificate, from)),
      close: () => kv.close(),
    }
  } catch (error) {
    await kv.close()
    throw error
  }
}

function sheet({ ledger, genesis, height, size, bytes }: BackupResult, file: string): string {
  const facts = factSheet([
    ['Ledger', ledger],
    ['Genesis', genesis],
    ['Height', height],
    ['Leaves', size],
    ['File', `${file} (${bytes} bytes)`],
  ])
  return `${facts}\n\nThe backup was verified. To restore it: qat node restore ${file} --dir <node directory>`
}

function exists(path: string): Promise<boolean> {
  return access(path).then(
    () => true,
    () => false,
  )
}
