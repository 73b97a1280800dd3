/** Argo CD's notifications. Their template, which docs/integrations/webhooks.md has, decides what they contain. */

import { addressIn, at, textAt, textsAt } from '../../../capture/members.ts'
import { contentOf, eventOf } from '../../common/event.ts'
import { pick, readObject, requiredAt, timeOf, withoutScheme, wordAt } from '../../common/fields.ts'
import type { Connector } from '../delivery/connector.ts'
import { argocdEvidence } from './argocd.evidence.ts'

const FIELDS = {
  '': [
    'app',
    'project',
    'namespace',
    'cluster',
    'phase',
    'health',
    'sync',
    'startedAt',
    'finishedAt',
    'revision',
  ],
}

export const argocd: Connector = {
  title: 'Argo CD',
  verify: [{ kind: 'shared-secret', in: 'authorization' }],
  evidence: argocdEvidence,
  map(delivery) {
    const body = readObject(delivery.body)
    const source = addressIn(at(body, 'url'))?.replace(/\/$/, '') ?? delivery.source
    const phase = (wordAt(body, 'phase') ?? 'unknown').toLowerCase()
    // An application with several sources has these instead of `revision`.
    const revisions = textsAt(body, 'revisions')
    return [
      eventOf(delivery, {
        source,
        type: `io.argoproj.deployment.${phase}`,
        subject: `${withoutScheme(source)}/applications/${requiredAt(body, 'app')}`,
        time: timeOf(body.finishedAt, body.startedAt),
        data: {
          ...pick(body, FIELDS),
          ...(revisions.length > 0 && { revisions }),
          ...contentOf({ outcome: textAt(body, 'phase'), environment: textAt(body, 'namespace') }),
        },
      }),
    ]
  },
}
