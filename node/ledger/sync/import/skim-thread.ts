/** A thread of `skimmer.ts`. It reads the archive itself, and hands the bytes over without a copy. */
import { parentPort, workerData } from 'node:worker_threads'
import { invariant } from '../../../../src/errors.ts'
import { openBlobStore } from '../../../blob/open.ts'
import { useNativeCode } from '../../../crypto/native.ts'
import type { Answer, Question } from '../../../platform/thread-pool.ts'
import type { SegmentName } from '../../../store/blocks/archive/api.ts'
import { type Skimmed, skimSegment } from './skim.ts'

invariant(parentPort, 'This module is the inside of a thread.')
const port = parentPort
useNativeCode()
const archive = await openBlobStore(workerData as string)

port.on('message', async ({ number, question }: Question<SegmentName>) => {
  const answer = await skimSegment(archive, question)
  const buffers = answer.problem === undefined ? [answer.blocks[0]!.bytes.buffer as ArrayBuffer] : []
  port.postMessage({ number: number!, answer } satisfies Answer<Skimmed>, buffers)
})
