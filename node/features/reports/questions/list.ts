/** What happened, and who did it? */

import { actorText } from '../../../history/actors.ts'
import type { EvidenceItem } from '../../../history/groups.ts'
import type { RecordedEvent } from '../../../history/recorded-event.ts'
import type { Ask } from '../controls/control-map.ts'
import type { Item } from '../populations/population.ts'
import { type Answer, type Asked, repeatsOf, reportersOf, someOf, tableOf, tally } from './answer.ts'
import { minuteOf } from './times.ts'

const HEADS = {
  actor: 'Actor',
  reporter: 'Reported by',
  source: 'Source',
  subject: 'Subject',
  type: 'Event type',
} as const

const PURPOSES_MAX = 3
const NAME_CHARS_MAX = 24

export function list({ events: name, by }: Ask<'list'>, asked: Asked): Answer {
  const events = asked.during(name)
  if (events.length === 0) return asked.gap(name)
  const isFailed = ({ result }: EvidenceItem) => result === 'failure' || result === 'cancelled'
  const failed = events.filter(isFailed)
  const nameOf = (event: RecordedEvent) => (by === 'actor' ? actorText(event) : event[by])
  const last = new Map(events.map((event) => [nameOf(event), event]))
  const counts = tally(events, nameOf)
  const hasPurposes = events.some(({ purpose }) => purpose !== undefined)
  const byName = hasPurposes ? Map.groupBy(events, nameOf) : undefined
  const failures = new Map(tally(failed, nameOf))
  const more = [...(failed.length > 0 ? ['Failed'] : []), ...(hasPurposes ? ['Purposes'] : [])]
  const rows = counts.map(([who, count]) => {
    const newest = last.get(who)!
    const bad = failed.length > 0 ? [(failures.get(who) ?? 0).toLocaleString('en')] : []
    const why = byName ? [purposesOf(byName.get(who)!)] : []
    return [who, count.toLocaleString('en'), ...bad, ...why, minuteOf(newest.recordedMs), newest]
  })
  const total = asked.counted(events.length, name)
  const ended = failed.length > 0 ? ` ${failed.length.toLocaleString('en')} of them failed.` : ''
  const isNamed = ({ namedActor }: RecordedEvent) => by !== 'actor' || namedActor !== undefined
  const unnamed = events.filter((event) => !isNamed(event))
  const names = tally(events.filter(isNamed), nameOf).map(([who]) => who)
  const found = names.length === 0 ? 'gap' : unnamed.length > 0 ? 'exceptions' : 'evidence'
  const rest = found === 'exceptions' ? `; ${unnamed.length.toLocaleString('en')} with nobody named` : ''
  const items = events.map(
    (event): Item => ({
      of: event,
      ...(isNamed(event)
        ? { result: 'no exception' }
        : { result: 'exception', reason: 'the actor is not known' }),
      cells: { outcome: event.result, purpose: event.purpose },
    }),
  )
  return {
    found,
    short: `${total}${byWhom(by, names)}${rest}`,
    text: `The ledger has ${total} in this period.${ended}${withoutActor(unnamed)} ${repeatsOf(name, asked)}${reportersOf(events)}`,
    plots: [
      asked.plot(name, [
        { name: failed.length > 0 ? 'others' : '', events: events.filter((event) => !isFailed(event)) },
        { name: 'failed', events: failed, isBad: true },
      ]),
    ],
    tables: [tableOf('', [HEADS[by], 'Count', ...more, 'Last recorded (UTC)', 'Last entry'], rows)],
    cited: [...new Set([...last.values(), ...unnamed, ...failed, ...events])],
    population: { columns: ['outcome', 'purpose'], items },
  }
}

function purposesOf(events: readonly RecordedEvent[]): string {
  const all = tally(events, ({ purpose }) => purpose ?? 'unknown')
  const shown = all
    .slice(0, PURPOSES_MAX)
    .map(([purpose, count]) => `${purpose} (${count.toLocaleString('en')})`)
  return shown.join(', ') + (all.length > shown.length ? ` and ${all.length - shown.length} more` : '')
}

/** Empty, or sentences with a space before each. */
function withoutActor(unnamed: readonly RecordedEvent[]): string {
  if (unnamed.length === 0) return ''
  const encrypted = unnamed.filter(({ isActorEncrypted }) => isActorEncrypted).length
  const hidden = encrypted > 0 ? ` The actor is encrypted in ${encrypted.toLocaleString('en')} of these.` : ''
  return ` For ${unnamed.length.toLocaleString('en')} of them, this report cannot say who did it.${hidden}`
}

/** Such as ", by dana, eli and 3 more". Subjects can identify patients or customers, so only the table has them. */
function byWhom(by: Ask<'list'>['by'], names: readonly string[]): string {
  if (by !== 'actor' && by !== 'reporter') return ''
  if (names.length === 0) return ', with nobody named'
  return `, ${by === 'actor' ? 'by' : 'reported by'} ${someOf(names, NAME_CHARS_MAX)}`
}
