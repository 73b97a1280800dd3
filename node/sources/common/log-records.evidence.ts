/** The records of cloud logs and of OpenTelemetry are evidence of nothing, whatever their types sound like. */
import { noEvidence } from '../../capture/declaration.ts'

export const AZURE_MONITOR = 'com.azure.monitor.'
export const GOOGLE_AUDIT = 'com.google.cloud.audit.'
export const OTLP_LOG = 'io.opentelemetry.log'

export const awsEvidence = noEvidence('com.amazonaws.')
export const azureMonitorEvidence = noEvidence(AZURE_MONITOR)
export const googleAuditEvidence = noEvidence(GOOGLE_AUDIT)
export const otlpEvidence = noEvidence(OTLP_LOG)
