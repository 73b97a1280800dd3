/** What the sentence about an event adds for a gate's decision, an exception, a snapshot or a reconciliation. */
import { isObject, type Json } from '../../../src/json.ts'
import { GRANTED, WITHDRAWN } from '../../capture/exception-facts.ts'
import { counted } from '../../platform/text.ts'
import { shortOf } from '../commits.ts'
import { lacksPass, readSnapshotPart, SNAPSHOT } from '../model/running.ts'
import { RECONCILIATION, readComparison, readUnreported } from '../model/unreported.ts'
import type { RecordedEvent } from '../recorded-event.ts'

export function gateDetail(recorded: RecordedEvent, data: Json | undefined): string | undefined {
  const { type, facts } = recorded
  // A sentence is made without the event's place in the ledger.
  const whole = (): RecordedEvent => ({ ...recorded, index: Infinity, ...(isObject(data) && { data }) })
  switch (type) {
    case 'gate.passed':
      return facts?.reliance && (facts.reliance.emergencies ? 'in an emergency' : 'by exception')
    case 'gate.warned':
      return '(warning mode)'
    case GRANTED:
    case WITHDRAWN: {
      const [scope] = facts?.grants ?? facts?.withdrawals ?? []
      const covered = scope?.finding ?? scope?.evidence
      return covered && `(${covered})`
    }
    case SNAPSHOT: {
      const lacking = readSnapshotPart(whole())?.images.filter(lacksPass).length
      return lacking ? `(${counted(lacking, 'image')} without a pass)` : undefined
    }
    case RECONCILIATION.unreported: {
      const found = readUnreported(whole())
      return found && `(${shortOf(found.commit)})`
    }
    case RECONCILIATION.finished: {
      const unreported = readComparison(whole())?.unreported
      return unreported ? `(${counted(unreported, 'unreported commit')})` : undefined
    }
    default:
      return undefined
  }
}
