/**
 * What the events of all connectors and collectors are evidence of. Gates, reports and the dashboard read the ledger with
 * these. It runs in browsers, so it imports no connector; a test compares it with their list.
 */
import type { Declaration } from '../capture/declaration.ts'
import { LOG_EVIDENCE } from './collector/kinds/kinds.evidence.ts'
import {
  awsEvidence,
  azureMonitorEvidence,
  googleAuditEvidence,
  otlpEvidence,
} from './common/log-records.evidence.ts'
import { argocdEvidence } from './webhooks/connectors/argocd.evidence.ts'
import { azureDevopsEvidence } from './webhooks/connectors/azure-devops.evidence.ts'
import { bitbucketEvidence } from './webhooks/connectors/bitbucket.evidence.ts'
import { circleciEvidence } from './webhooks/connectors/circleci.evidence.ts'
import { dockerHubEvidence } from './webhooks/connectors/docker-hub.evidence.ts'
import { fluxEvidence } from './webhooks/connectors/flux.evidence.ts'
import { fortifyEvidence } from './webhooks/connectors/fortify.evidence.ts'
import { giteaEvidence } from './webhooks/connectors/gitea.evidence.ts'
import { githubEvidence } from './webhooks/connectors/github.evidence.ts'
import { gitlabEvidence } from './webhooks/connectors/gitlab.evidence.ts'
import { harborEvidence } from './webhooks/connectors/harbor.evidence.ts'
import { jenkinsEvidence } from './webhooks/connectors/jenkins.evidence.ts'
import { kubernetesAuditEvidence } from './webhooks/connectors/kubernetes-audit.evidence.ts'
import { pagerdutyEvidence } from './webhooks/connectors/pagerduty.evidence.ts'
import { sonarqubeEvidence } from './webhooks/connectors/sonarqube.evidence.ts'

export const DECLARATIONS: readonly Declaration[] = [
  argocdEvidence,
  awsEvidence,
  azureDevopsEvidence,
  azureMonitorEvidence,
  bitbucketEvidence,
  circleciEvidence,
  dockerHubEvidence,
  fluxEvidence,
  fortifyEvidence,
  giteaEvidence,
  githubEvidence,
  gitlabEvidence,
  googleAuditEvidence,
  harborEvidence,
  jenkinsEvidence,
  kubernetesAuditEvidence,
  otlpEvidence,
  pagerdutyEvidence,
  sonarqubeEvidence,
  ...LOG_EVIDENCE,
]
