/**
 * Alerts of Azure Monitor, in the common schema, and the records of its logs from Event Hubs:
 * https://learn.microsoft.com/azure/azure-monitor/alerts/alerts-common-schema
 */
import { hash } from 'node:crypto'
import { at, textAt, textsAt } from '../../../capture/members.ts'
import { azureHappening, azureSource } from '../../common/azure-record.ts'
import { eventOf, loggedEvent } from '../../common/event.ts'
import { checkContainers, pick, readObject, timeOf } from '../../common/fields.ts'
import { AZURE_MONITOR, azureMonitorEvidence } from '../../common/log-records.evidence.ts'
import type { Connector } from '../delivery/connector.ts'
import { readRecord } from '../delivery/records.ts'
import { recordsIn } from './event-hub-message.ts'

/** Neither descriptions nor the context of the alert, which has results of queries. */
const FIELDS = {
  'data.essentials': [
    ...['alertRule', 'severity', 'signalType', 'monitorCondition', 'monitoringService'],
    ...['firedDateTime', 'resolvedDateTime'],
  ],
}
const TARGETS_MAX = 10

export const azureMonitor: Connector = {
  title: 'Azure Monitor alerts',
  // Action groups send no headers of one's own. "entra" in qat.yaml is better.
  verify: [{ kind: 'shared-secret', in: 'query' }],
  evidence: azureMonitorEvidence,
  map(delivery) {
    checkContainers(delivery.body)
    const records = recordsIn(delivery.body)
    if (records) {
      return records.map((bytes) =>
        readRecord(bytes, () =>
          loggedEvent(azureHappening(readObject(bytes), azureSource('')), hash('sha256', bytes, 'hex')),
        ),
      )
    }
    const body = readObject(delivery.body)
    const alert = textAt(body, 'data.essentials.alertId')?.toLowerCase()
    const targets = textsAt(body, 'data.essentials.alertTargetIDs')
    return [
      eventOf(delivery, {
        source: alert?.startsWith('/') ? azureSource(alert) : delivery.source,
        type: `${AZURE_MONITOR}alert`,
        // When it is fired, and when it is resolved.
        subject: alert ?? delivery.source,
        time: timeOf(at(body, 'data.essentials.resolvedDateTime'), at(body, 'data.essentials.firedDateTime')),
        data: {
          ...pick(body, FIELDS),
          ...(targets.length > 0 && { targets: targets.slice(0, TARGETS_MAX) }),
        },
      }),
    ]
  },
}
