/** Records the sample data in a running devnet, once. After an interruption, it continues with the step that was not completed. */
import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { utf8 } from '../../../src/bytes.ts'
import { errorMessage } from '../../../src/errors.ts'
import { count, object } from '../../../src/json.ts'
import type { Devnet } from '../../devnet/devnet.ts'
import { DevnetError } from '../../devnet/names.ts'
import { replaceFile } from '../../platform/durable-file.ts'
import { readJsonInput } from '../../platform/files.ts'
import { acknowledgeAlert } from './acknowledge.ts'
import { SECRET_FILE, sampleDirOf } from './plan.ts'
import { submitWithUnknownKey } from './retired-agent.ts'
import { deliver, runQat, type Target } from './senders.ts'
import { type Action, storyOf } from './story.ts'

interface Position {
  /** When the first step began. The times of past events are relative to it. */
  readonly startedMs: number
  /** The number of completed steps. */
  readonly done: number
  /** When the next step was first tried. */
  readonly stepMs: number
}

export interface RecordOptions {
  /** Stops after the present step, without an error. */
  readonly signal: AbortSignal
  readonly onChapter: (title: string, number: number, total: number) => void
}

const COMPLETE_FILE = 'complete'

export const isSampleRecorded = (dir: string): boolean => existsSync(join(sampleDirOf(dir), COMPLETE_FILE))

/** Throws DevnetError `devnet-not-ready` if a step fails. */
export async function recordSample(devnet: Devnet, options: RecordOptions): Promise<void> {
  try {
    await recordRest(devnet, options)
  } catch (cause) {
    if (options.signal.aborted) return
    const advice = 'Run the command again to continue, or leave out --sample to start the ledger as it is.'
    const message = `The sample data is incomplete. ${errorMessage(cause)} ${advice}`
    throw new DevnetError('devnet-not-ready', message, { dir: devnet.dir }, { cause })
  }
}

async function recordRest(
  { dir: devnetDir, nodes, token }: Devnet,
  { signal, onChapter }: RecordOptions,
): Promise<void> {
  const dir = sampleDirOf(devnetDir)
  const { rpc, dir: nodeDir } = nodes[0]!
  const target = { rpc, token, dir, secret: await readFile(join(nodeDir, SECRET_FILE), 'utf8') }
  const path = join(dir, 'position.json')
  const save = (position: Position) => replaceFile(path, utf8(JSON.stringify(position)))
  let position = await readPosition(path)
  await save(position)
  const chapters = storyOf(position.startedMs)
  const steps = chapters.flatMap(({ steps }, chapter) => steps.map((step) => ({ step, chapter })))
  let announced: number | undefined
  for (const { step, chapter } of steps.slice(position.done)) {
    if (signal.aborted) return
    if (chapter !== announced) onChapter(chapters[chapter]!.title, chapter + 1, chapters.length)
    announced = chapter
    await perform(step(position.stepMs), target, signal)
    position = { ...position, done: position.done + 1, stepMs: Date.now() }
    await save(position)
  }
  await replaceFile(join(dir, COMPLETE_FILE), new Uint8Array())
}

function perform(action: Action, target: Target, signal: AbortSignal): Promise<void> {
  if ('qat' in action) return runQat(action.qat, target)
  if ('deliveries' in action) return deliver(action.deliveries, target, signal)
  return 'retiredAgent' in action
    ? submitWithUnknownKey(target)
    : acknowledgeAlert(action.acknowledge, action.comment, target, signal)
}

async function readPosition(path: string): Promise<Position> {
  if (!existsSync(path)) return { startedMs: Date.now(), done: 0, stepMs: Date.now() }
  const saved = object(await readJsonInput(path, 1_024), path)
  const read = (name: keyof Position) => count(saved[name], `"${name}" in ${path}`)
  return { startedMs: read('startedMs'), done: read('done'), stepMs: read('stepMs') }
}
