/** The file to which a Kubernetes API server writes its audit events (--audit-log-path). */
import { kubernetesHappening } from '../../common/kubernetes-record.ts'
import type { LogKind } from './kind.ts'

export const kubernetesAudit: LogKind = {
  types: 'io.k8s.audit.',
  // The server does not say which cluster it is.
  source: undefined,
  identity: ['auditID', 'stage', 'stageTimestamp'],
  happeningOf: kubernetesHappening,
}
