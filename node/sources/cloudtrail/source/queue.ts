/**
 * What an SQS queue says about a trail. It may have notifications of the bucket, of CloudTrail or of EventBridge, directly or
 * by SNS, and events of EventBridge with the records themselves.
 */
import { hash } from 'node:crypto'
import type { Message, SQSClient } from '@aws-sdk/client-sqs'
import { isObject, type Json, type JsonObject } from '../../../../src/json.ts'
import { REQUEST_TIMEOUT_MS } from '../../../blob/blob-store.ts'
import { optionalSdk } from '../../../blob/sdk.ts'
import { at, objectsAt } from '../../../capture/members.ts'
import { each } from '../../../platform/each.ts'
import { attempt, type Pass } from '../../../plugin/source.ts'
import { recordIn } from '../../common/cloudtrail-record.ts'
import { callAws } from '../files/aws-call.ts'

export interface News {
  /** Objects that are new, in any bucket. */
  readonly objects: readonly { readonly bucket: string; readonly key: string }[]
  /** Records that came by themselves. */
  readonly records: readonly JsonObject[]
  /** The SHA-256 hash of a message that is neither, in hex. */
  readonly unreadable?: string
}

/** SQS permits ten. */
const MESSAGES = 10
const WAIT_S = 20
/** While a node works on a message, others do not get it. A large file takes minutes. */
const WORK_S = 900
const RETRY_S = 60
/** A node that stops waits for this long to hand a message back. */
const RETURN_MS = 2_000
/** S3 sends it when notifications are set up. */
const TEST_EVENT = 's3:TestEvent'

/** Understands nothing in a message of another kind. */
export function newsIn(body: string): News {
  let message: Json
  try {
    message = JSON.parse(body) as Json
  } catch {
    return { objects: [], records: [] }
  }
  if (!isObject(message)) return { objects: [], records: [] }
  // By SNS, with its envelope.
  if (message.Type === 'Notification' && typeof message.Message === 'string') return newsIn(message.Message)
  const record = recordIn(message)
  if (record) return { objects: [], records: [record] }
  const object = (bucket: Json | undefined, key: Json | undefined) => {
    return typeof bucket === 'string' && typeof key === 'string' ? [{ bucket, key }] : []
  }
  const keys = Array.isArray(message.s3ObjectKey) ? message.s3ObjectKey : []
  return {
    records: [],
    objects: [
      ...objectsAt(message, 'Records').flatMap((event) => {
        const key = at(event, 's3.object.key')
        // S3 writes keys as in the query of an address.
        const plain = typeof key === 'string' ? new URLSearchParams(`key=${key}`).get('key')! : undefined
        return object(at(event, 's3.bucket.name'), plain)
      }),
      ...object(at(message, 'detail.bucket.name'), at(message, 'detail.object.key')),
      ...keys.flatMap((key) => object(message.s3Bucket, key)),
    ],
  }
}

function readMessage(body: string): News {
  const news = newsIn(body)
  const isKnown = news.objects.length + news.records.length > 0 || body.includes(TEST_EVENT)
  return isKnown ? news : { ...news, unreadable: hash('sha256', body) }
}

export class TrailQueue {
  readonly #sdk: typeof import('@aws-sdk/client-sqs')
  readonly #client: SQSClient
  readonly #url: string

  private constructor(sdk: typeof import('@aws-sdk/client-sqs'), url: string) {
    this.#sdk = sdk
    this.#url = url
    const [, region] = /\/\/sqs\.([a-z0-9-]+)\./.exec(url) ?? []
    this.#client = new sdk.SQSClient(region === undefined ? {} : { region })
  }

  static async open(url: string): Promise<TrailQueue> {
    return new TrailQueue(await optionalSdk('@aws-sdk/client-sqs', () => import('@aws-sdk/client-sqs')), url)
  }

  /**
   * Waits for messages, and hands over what they say. Removes a message once `onNews` has resolved for it. Those that fail come
   * back later, to any node. Throws OperationError if the queue does not answer.
   */
  async receive(pass: Pass, onNews: (news: News) => Promise<void>): Promise<void> {
    const { signal } = pass
    const { ReceiveMessageCommand, DeleteMessageCommand, ChangeMessageVisibilityCommand } = this.#sdk
    const [client, QueueUrl] = [this.#client, this.#url]
    const limits = { MaxNumberOfMessages: MESSAGES, WaitTimeSeconds: WAIT_S, VisibilityTimeout: WORK_S }
    const { Messages = [] } = await callAws(
      QueueUrl,
      1_000 * WAIT_S + REQUEST_TIMEOUT_MS,
      signal,
      (options) => client.send(new ReceiveMessageCommand({ QueueUrl, ...limits }), options),
    )
    const handle = async ({ Body = '', ReceiptHandle }: Message) => {
      try {
        await onNews(readMessage(Body))
        await callAws(QueueUrl, REQUEST_TIMEOUT_MS, signal, (options) =>
          client.send(new DeleteMessageCommand({ QueueUrl, ReceiptHandle }), options),
        )
      } catch (error) {
        // Another node gets it at once if this one stops. If this call fails, the message comes back later.
        const again = { QueueUrl, ReceiptHandle, VisibilityTimeout: signal.aborted ? 0 : RETRY_S }
        await callAws(QueueUrl, RETURN_MS, undefined, (options) =>
          client.send(new ChangeMessageVisibilityCommand(again), options),
        ).catch(() => {})
        throw error
      }
    }
    await each(Messages, MESSAGES, (message) => attempt(pass, QueueUrl, () => handle(message)))
  }
}
