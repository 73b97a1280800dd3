/** Takes events from streams of messages. The server keeps the position in a stream, and nodes share its messages. */
import type { Kernel } from '../../kernel/kernel.ts'
import { OperationError } from '../../platform/operation-error.ts'
import type { Source } from '../../plugin/source.ts'
import { type RunnerPorts, runSource } from '../../plugin/source-runner.ts'
import type { meterStreams } from './meters.ts'
import { type Follow, type Stream, StreamDesk, type Take } from './stream-desk.ts'

const RETRY_MS = { min: 1_000, max: 5_000 }
const RECONNECT_MS = 3_000

const FOLLOW: Readonly<Record<Stream['address']['kind'], () => Promise<Follow>>> = {
  nats: async () => (await import('./nats-stream.ts')).followNats,
  kafka: async () => (await import('./kafka-stream.ts')).followKafka,
}

export interface StreamPorts extends RunnerPorts, Pick<Kernel, 'sealRules'> {
  readonly take: Take
  readonly messages: ReturnType<typeof meterStreams>
}

/** Resolves when `signal` has aborted, and the messages that had come are acknowledged. */
export async function startStreams(
  streams: readonly Stream[],
  ports: StreamPorts,
  signal: AbortSignal,
): Promise<void> {
  await Promise.all(
    streams.map((stream) => runSource(streamSource(stream, ports), () => ports.take, ports, signal)),
  )
}

function streamSource(stream: Stream, { messages, sealRules }: StreamPorts): Source<Take> {
  const name = `stream/${stream.name}`
  const count = (outcome: string) => messages.inc({ stream: stream.name, outcome })
  // It outlasts a connection, so that reconnecting does not hide a full inbox.
  let isBlocked = false
  return {
    name,
    failure: 'a stream cannot be read; retrying',
    retryMs: RETRY_MS,
    async read({ out, clock, logger, signal, progress, fail, recover }) {
      let isTaking = false
      const take: Take = async (received) => {
        isTaking = true
        try {
          const taken = await out(received)
          isBlocked = false
          recover()
          return taken
        } catch (error) {
          isBlocked = true
          fail(name, error)
          throw error
        } finally {
          isTaking = false
        }
      }
      const onAlive = () => {
        // A server that responds does not excuse an output that hangs.
        if (isTaking) return
        if (isBlocked) progress()
        else recover()
        // A message that was not taken comes again before the next probe, unless another node has got it.
        isBlocked = false
      }
      const follow = await FOLLOW[stream.address.kind]()
      await follow(stream, new StreamDesk(stream, { take, clock, logger, count, sealRules }), signal, onAlive)
      if (isBlocked) return RECONNECT_MS
      throw new OperationError('connection-lost', `The connection to ${stream.address.name} has ended.`)
    },
  }
}
