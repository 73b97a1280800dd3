/** The context of what this process records: from the CI system, or from the Git clone in which it runs. */
import { execFile } from 'node:child_process'
import { hostname } from 'node:os'
import { join } from 'node:path'
import { type Json, parseJson } from '../../../src/json.ts'
import { readFileInput, readTextFile } from '../../platform/files.ts'
import { type Checkout, readCheckout } from './checkout.ts'
import { triggerFileOf, workspaceOf } from './ci-systems.ts'
import type { PipelineContext } from './pipeline-context.ts'
import { gitContext, pipelineContext } from './pipeline-context.ts'

/** The largest event that GitHub sends. */
const TRIGGER_BYTES_MAX = 26_214_400
/** Git only reads files here. */
const GIT_MS = 1_000

export interface CallContext extends PipelineContext {
  readonly source: string
}

/**
 * The source is that of the pipeline or clone, and otherwise this machine.
 * @param lacksNames whether the caller has not given a source and a subject. Only then the clone counts: an event that
 * names both may be about something else.
 */
export async function contextOfCall(lacksNames: boolean): Promise<CallContext> {
  return { source: hostSource(), ...(await knownContext(lacksNames)) }
}

async function knownContext(lacksNames: boolean): Promise<PipelineContext> {
  const context = pipelineContext(process.env, await trigger(), await checkout())
  if (!lacksNames || (context.source !== undefined && context.subject !== undefined)) return context
  const [remote, commit, ref] = await Promise.all([
    git('remote', 'get-url', 'origin'),
    git('rev-parse', '--verify', 'HEAD'),
    git('symbolic-ref', '--short', 'HEAD'),
  ])
  if (remote === undefined) return context
  const clone = gitContext({ remote, commit, ref })
  return { ...clone, ...context, attributes: { ...clone.attributes, ...context.attributes } }
}

/** A container may have the variable without the file. The event then lacks the head of the pull request. */
async function trigger(): Promise<Json | undefined> {
  const path = triggerFileOf(process.env)
  if (path === undefined) return undefined
  try {
    return parseJson(await readFileInput(path, TRIGGER_BYTES_MAX), TRIGGER_BYTES_MAX)
  } catch {
    return undefined
  }
}

/** Reads the files themselves: in a container, Git may be missing, or refuse a clone of another user. */
async function checkout(): Promise<Checkout | undefined> {
  const workspace = workspaceOf(process.env)
  if (workspace === undefined) return undefined
  const read = (name: string) => readTextFile(join(workspace, '.git', name)).catch(() => '')
  return readCheckout(await read('config'), await read('logs/HEAD'))
}

/** A source for events of a machine that is in no pipeline and no clone. */
function hostSource(): string {
  return `//${encodeURIComponent(hostname())}`
}

function git(...args: readonly string[]): Promise<string | undefined> {
  return new Promise((resolve) => {
    execFile('git', args, { timeout: GIT_MS, maxBuffer: 65_536 }, (error, stdout) =>
      resolve(error === null && stdout.trim() !== '' ? stdout.trim() : undefined),
    )
  })
}
