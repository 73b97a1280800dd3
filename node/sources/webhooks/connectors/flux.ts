/** Flux, with a provider of the type generic-hmac: https://fluxcd.io/flux/components/notification/providers/. */
import { isObject } from '../../../../src/json.ts'
import { textAt } from '../../../capture/members.ts'
import { contentOf, eventOf } from '../../common/event.ts'
import { pick, readObject, timeOf, withoutScheme, wordAt } from '../../common/fields.ts'
import type { Connector } from '../delivery/connector.ts'
import { fluxEvidence } from './flux.evidence.ts'

const FIELDS = {
  '': ['severity', 'reason', 'reportingController', 'timestamp'],
  involvedObject: ['apiVersion', 'kind', 'name', 'namespace', 'uid'],
} satisfies Record<string, readonly string[]>

export const flux: Connector = {
  title: 'Flux',
  verify: [{ kind: 'hmac-sha256', header: 'x-signature', label: 'sha256' }],
  evidence: fluxEvidence,
  map(delivery) {
    const body = readObject(delivery.body)
    // Such as ReconciliationSucceeded.
    const words = wordAt(body, 'reason') ?? 'unknown'
    const reason = words.replace(/(?<=[a-z])(?=[A-Z])/g, '-').toLowerCase()
    const source = delivery.source
    const object = ['namespace', 'kind', 'name'].map((name) => textAt(body, `involvedObject.${name}`) ?? '-')
    return [
      eventOf(delivery, {
        source,
        type: `io.fluxcd.deployment.${reason}`,
        subject: [withoutScheme(source), ...object].filter(Boolean).join('/'),
        time: timeOf(body.timestamp),
        data: { ...pick(body, FIELDS), ...contentOf({ commit: commitIn(body.metadata) }) },
      }),
    ]
  },
}

/** Such as 8c13… in `"kustomize.toolkit.fluxcd.io/revision": "main@sha1:8c13…"`. */
function commitIn(metadata: unknown): string | undefined {
  const [, revision] =
    Object.entries(isObject(metadata) ? metadata : {}).find(([name]) => /(^|\/)revision$/.test(name)) ?? []
  return typeof revision === 'string' ? /\b[0-9a-f]{40}\b/.exec(revision)?.[0] : undefined
}
