/** An audit event of a Kubernetes API server: https://kubernetes.io/docs/reference/config-api/apiserver-audit.v1/. */
import type { JsonObject } from '../../../src/json.ts'
import { at, textAt } from '../../capture/members.ts'
import type { Happening } from './event.ts'
import { pick, timeOf, wordAt } from './fields.ts'

/** Neither what was written to the cluster, nor what it answered: both may hold secrets. */
const FIELDS = {
  '': ['auditID', 'level', 'stage', 'verb'],
  user: ['username'],
  impersonatedUser: ['username'],
  objectRef: ['apiGroup', 'apiVersion', 'resource', 'subresource', 'namespace', 'name', 'uid'],
  responseStatus: ['code', 'reason'],
} satisfies Record<string, readonly string[]>

/**
 * The images that the policy in integrations/kubernetes/deployed-images.yaml has noted. Together they may be longer than a
 * short text, because each may have a digest.
 */
function imagesIn(event: JsonObject): string[] {
  const images = at(event, 'annotations.deployed-images/images')
  return typeof images === 'string'
    ? images.split(' ').flatMap((image) => textAt({ image }, 'image') ?? [])
    : []
}

/** What an audit event says, from the webhook and from the file of the server. */
export function kubernetesHappening(event: JsonObject, source: string): Happening {
  const object = ['resource', 'namespace', 'name'].flatMap((name) => textAt(event, `objectRef.${name}`) ?? [])
  const images = imagesIn(event)
  return {
    source,
    type: `io.k8s.audit.${wordAt(event, 'verb') ?? 'unknown'}`,
    subject: [source, ...object].join('/'),
    time: timeOf(event.stageTimestamp, event.requestReceivedTimestamp),
    data: { ...pick(event, FIELDS), ...(images.length > 0 && { images }) },
  }
}
