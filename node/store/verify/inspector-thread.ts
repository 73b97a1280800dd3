/** A thread of `inspector-threads.ts`. It verifies signatures itself, not in libuv's thread pool. */
import { parentPort, workerData } from 'node:worker_threads'
import { invariant } from '../../../src/errors.ts'
import { readGenesis } from '../../../src/ledger/genesis.ts'
import { openSuite } from '../../crypto/fast-suite.ts'
import { useNativeCode } from '../../crypto/native.ts'
import { opensslInThread } from '../../crypto/openssl.ts'
import type { Answer, Question } from '../../platform/thread-pool.ts'
import { BlockInspector, type Inspection } from './block-inspector.ts'
import type { InspectorQuestion, ThreadData } from './inspector-threads.ts'

invariant(parentPort, 'This module is the inside of a thread.')
const port = parentPort
useNativeCode()
const { genesis, withRecords } = workerData as ThreadData
const suite = await openSuite(process.env.QAT_VERIFIER, { judge: opensslInThread })
const inspector = new BlockInspector(suite, readGenesis(genesis), withRecords)

port.on('message', async ({ number, question }: Question<InspectorQuestion>) => {
  if ('change' in question) inspector.change(question.change)
  else {
    const answer = await inspector.inspect(question.place, question.bytes)
    port.postMessage({ number: number!, answer } satisfies Answer<Inspection>)
  }
})
