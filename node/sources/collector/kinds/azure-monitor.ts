/** Logs that Azure Monitor writes to storage. */
import { azureHappening, azureSource } from '../../common/azure-record.ts'
import { AZURE_MONITOR } from '../../common/log-records.evidence.ts'
import type { LogKind } from './kind.ts'

export const azureMonitor: LogKind = {
  types: AZURE_MONITOR,
  source: azureSource(''),
  identity: ['correlationId', 'operationName', 'time'],
  happeningOf: azureHappening,
}
