/** The audit webhook of a Kubernetes API server. */

import { eventOf } from '../../common/event.ts'
import { readObject, requiredAt } from '../../common/fields.ts'
import { kubernetesHappening } from '../../common/kubernetes-record.ts'
import type { Connector } from '../delivery/connector.ts'
import { mapItems } from '../delivery/records.ts'
import { kubernetesAuditEvidence } from './kubernetes-audit.evidence.ts'

export const kubernetesAudit: Connector = {
  title: 'Kubernetes audit events',
  verify: [{ kind: 'shared-secret', in: 'authorization' }],
  evidence: kubernetesAuditEvidence,
  map: (delivery) =>
    mapItems(readObject(delivery.body), 'items', (event, i) => {
      requiredAt(event, 'verb')
      // The server does not say which cluster it is.
      return eventOf(delivery, kubernetesHappening(event, delivery.source), i)
    }),
}
