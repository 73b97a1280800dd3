/** The System Log of Okta: https://developer.okta.com/docs/api/openapi/okta-management/management/tags/systemlog */
import type { Json } from '../../../../src/json.ts'
import { known, objectsAt, textAt } from '../../../capture/members.ts'
import { pick, timeOf, wordAt } from '../../common/fields.ts'
import type { LogKind } from './kind.ts'

const OKTA = 'com.okta.'

/** No names, e-mail addresses, sessions, IP addresses, places, devices and texts. */
const FIELDS = {
  '': ['severity'],
  actor: ['id', 'type'],
  outcome: ['result'],
  transaction: ['id', 'type'],
} satisfies Record<string, readonly string[]>

const TARGETS_MAX = 20

export const okta: LogKind = {
  types: OKTA,
  // An event does not say of which organization it is.
  source: undefined,
  happeningOf(record, source) {
    const targets = objectsAt(record, 'target').map((target) => pick(target, { '': ['id', 'type'] }))
    return {
      id: wordAt(record, 'uuid'),
      source,
      type: OKTA + (wordAt(record, 'eventType') ?? 'unknown'),
      subject: subjectIn(source, targets[0]) ?? subjectIn(source, record.actor) ?? source,
      time: timeOf(record.published),
      data: {
        ...pick(record, FIELDS),
        ...known({
          // Such as INVALID_CREDENTIALS. Others are sentences.
          reason: wordAt(record, 'outcome.reason'),
          targets: targets.length > 0 ? targets.slice(0, TARGETS_MAX) : undefined,
        }),
      },
    }
  },
}

function subjectIn(source: string, thing: Json | undefined): string | undefined {
  const id = textAt(thing, 'id')
  return id && `${source}/${textAt(thing, 'type') ?? 'unknown'}/${id}`
}
