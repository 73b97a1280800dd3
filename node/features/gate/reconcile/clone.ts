/** Reads the Git clone in the working directory. It fetches nothing and changes nothing. */
import { execFile } from 'node:child_process'
import { OperationError } from '../../../platform/operation-error.ts'
import { CommitGraph } from './commit-graph.ts'

/** Enough for four million commits. */
const OUTPUT_BYTES_MAX = 400_000_000
const REMOTE = 'refs/remotes/origin/'
/** Replacements and grafts could hide commits, and a partial clone would fetch those that it lacks. */
const AS_STORED = { GIT_NO_REPLACE_OBJECTS: '1', GIT_GRAFT_FILE: '', GIT_NO_LAZY_FETCH: '1' }

export interface ClonedBranch {
  /** The URL of `origin`. It may hold a password. */
  readonly remote: string | undefined
  readonly branch: string
  readonly tip: string
}

/** Reads the forge's branch as it was last fetched, so that a commit that was never pushed is not recorded. */
export async function readBranch(named: string | undefined): Promise<ClonedBranch> {
  const facts = await git(['rev-parse', '--is-shallow-repository', '--is-bare-repository'])
  const [isShallow, isBare] = facts.split('\n').map((line) => line === 'true')
  if (isShallow) {
    const message =
      'This clone is shallow, so it lacks history. Run "git fetch --unshallow", or check out with a depth of 0.'
    throw new OperationError('usage', message)
  }
  const remote = await lookUp('config', '--get', 'remote.origin.url')
  const [prefix, head] = isBare || remote === undefined ? ['refs/heads/', 'HEAD'] : [REMOTE, `${REMOTE}HEAD`]
  const branch =
    named?.replace(/^refs\/heads\//, '') ?? (await lookUp('symbolic-ref', head))?.slice(prefix.length)
  if (branch === undefined)
    throw new OperationError('usage', 'This clone does not know the default branch. Name one with --branch.')
  const tip = await lookUp('show-ref', '--verify', '--hash', prefix + branch)
  if (tip !== undefined) return { remote, branch, tip }
  const message = `This clone has no ${prefix}${branch}. Fetch it, or give --branch the name that the forge uses, such as main.`
  throw new OperationError('usage', message)
}

export async function resolveCommit(name: string): Promise<string> {
  const id = await lookUp('rev-parse', '--verify', '--end-of-options', `${name}^{commit}`)
  if (id !== undefined) return id
  throw new OperationError('usage', `This clone has no commit or tag ${JSON.stringify(name)}. Check --since.`)
}

/** These commits, as far as the clone has them, and their ancestors. */
export async function readGraph(ids: readonly string[]): Promise<CommitGraph> {
  // They come from events, and Git would also read options and ranges here.
  const input = [...new Set(ids)].filter((id) => /^[0-9a-f]{40,64}$/.test(id)).join('\n')
  const options = ['--date-order', '--timestamp', '--parents', '--ignore-missing', '--stdin']
  const lines = (await git(['rev-list', ...options], `${input}\n`)).split('\n')
  return new CommitGraph(
    lines.map((line) => {
      const [seconds, id, ...parents] = line.split(' ')
      return { id: id!, parents, committedMs: 1_000 * Number(seconds) }
    }),
  )
}

const lookUp = (...args: readonly string[]): Promise<string | undefined> => git(args).catch(() => undefined)

function git(args: readonly string[], input = ''): Promise<string> {
  const options = { env: { ...process.env, ...AS_STORED }, maxBuffer: OUTPUT_BYTES_MAX }
  return new Promise((resolve, reject) => {
    const child = execFile('git', args, options, (error, stdout, stderr) => {
      if (!error) return resolve(stdout.trim())
      const message =
        error.code === 'ENOENT'
          ? 'This command needs Git. Install it, or add it to PATH.'
          : `Run this command in an intact clone of the repository. Git says: ${(stderr || error.message).split('\n')[0]}`
      reject(new OperationError('usage', message))
    })
    // If Git ends before it has read its input, its exit code says why.
    child.stdin!.on('error', () => {}).end(input)
  })
}
