/** Opens a mirror by its address. The drivers are loaded only when they are needed. */
import { invariant } from '../../../src/errors.ts'
import { brokerKind, parseBrokerAddress } from '../../platform/broker.ts'
import { OperationError } from '../../platform/operation-error.ts'
import { withoutCredentials } from '../../platform/text.ts'
import { isHttpAddress, parseHttpAddress } from './http-address.ts'
import type { FeedTarget, MirrorTarget, TargetPorts } from './mirror-target.ts'

/** Throws OperationError usage for other addresses, and MirrorError. */
export async function openFeedTarget(url: string, ports?: TargetPorts): Promise<FeedTarget> {
  if (isHttpAddress(url)) {
    invariant(ports, 'An HTTP receiver needs a directory for its cursor.')
    const { HttpTarget } = await import('./http.ts')
    return new HttpTarget(parseHttpAddress(url), await ports.cursorDirectory(), ports.onReduced)
  }
  const kind = brokerKind(url)
  if (kind === 'nats') return (await import('./nats.ts')).NatsTarget.open(url)
  if (kind === 'kafka') return (await import('./kafka.ts')).KafkaTarget.open(url)
  return openMirror(url)
}

/** Opens a mirror that can be compared. Throws as `openFeedTarget`. */
export async function openMirror(url: string): Promise<MirrorTarget> {
  if (/^(file:|s3:\/\/)./i.test(url)) return (await import('./files.ts')).FilesTarget.open(url)
  checkMirrorAddress(url)
  if (brokerKind(url) || isHttpAddress(url)) {
    const message = `${isHttpAddress(url) ? 'An HTTP receiver' : 'A message stream'} cannot be compared with the ledger. If a node cannot write to it, the log of the node says why. Each message names its entry in "auditentry": ask for its proof with "qat prove".`
    throw new OperationError('usage', message)
  }
  if (/^mongodb/i.test(url)) return (await import('./mongodb.ts')).MongoTarget.open(url)
  return (await import('./postgresql.ts')).PostgresTarget.open(url)
}

/** Throws OperationError, and BrokerError for that of a stream. */
export function checkMirrorAddress(url: string): string {
  if (brokerKind(url)) parseBrokerAddress(url)
  if (isHttpAddress(url)) parseHttpAddress(url)
  if (/^(mongodb(\+srv)?|postgres(ql)?|nats|kafka|https?):\/\/./i.test(url)) return url
  const files =
    'Files for analytics are written by "qat export mirror --to file:DIR" or "--to s3://BUCKET/PREFIX".'
  const message =
    `${withoutCredentials(url)} is not the address of a mirror. Use mongodb:// or postgres:// for a ` +
    `database, nats:// or kafka:// for a message stream, and https:// for a SIEM. ${files}`
  throw new OperationError('usage', message)
}

/** The address without secrets, for logs and metrics. */
export function mirrorName(url: string): string {
  return isHttpAddress(url) ? parseHttpAddress(url).name : withoutCredentials(url)
}

/**
 * A warning if the address has a secret and is on the command line.
 * @param place where such an address belongs
 */
export function passwordWarning(url: string, place: string): string | undefined {
  const hasSecret = /^(?:[a-z+]+:\/\/[^/]*:.*@|(?:https?|nats):\/\/[^/]*@)/is.test(url)
  if (!hasSecret || !process.argv.some((argument) => argument.includes(url))) return undefined
  return `Other users of this machine can see the password or token of the mirror (ps). Put the address into ${place}.`
}
