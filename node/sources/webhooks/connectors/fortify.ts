/** Fortify Software Security Center. One delivery may have several events. */

import { addressIn, at, textAt } from '../../../capture/members.ts'
import { eventOf } from '../../common/event.ts'
import { pick, readObject, timeOf, withoutScheme, wordAt } from '../../common/fields.ts'
import type { Connector } from '../delivery/connector.ts'
import { mapItems } from '../delivery/records.ts'
import { fortifyEvidence } from './fortify.evidence.ts'

const FIELDS = {
  '': ['event', 'projectId', 'projectName', 'projectVersionId', 'projectVersionName', 'artifactId', 'scanId'],
}

export const fortify: Connector = {
  title: 'Fortify SSC',
  verify: [{ kind: 'hmac-sha256', header: 'x-ssc-signature', label: 'sha256', dated: true }],
  evidence: fortifyEvidence,
  map(delivery) {
    const body = readObject(delivery.body)
    const source = addressIn(at(body, 'sscUrl'))?.replace(/\/$/, '') ?? delivery.source
    return mapItems(body, 'events', (event, i) => {
      const kind = (wordAt(event, 'event') ?? 'unknown').toLowerCase()
      const version = textAt(event, 'projectVersionId')
      return eventOf(
        delivery,
        {
          source,
          type: `com.fortify.scan.${kind}`,
          subject: `${withoutScheme(source)}/versions/${version ?? 'unknown'}`,
          time: timeOf(body.triggeredAt),
          data: pick(event, FIELDS),
        },
        i,
      )
    })
  },
}
