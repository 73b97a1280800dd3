/**
 * Does each event have another one that it needs? Such as: every deployment an approval by somebody who did not write the
 * change, or every alert an answer within a day.
 */

import { actorText } from '../../../history/actors.ts'
import type { EvidenceItem } from '../../../history/groups.ts'
import { environmentOf, isIn, mayBeLive } from '../../../history/model/environments.ts'
import type { Period } from '../../../history/read-period.ts'
import type { Ask } from '../controls/control-map.ts'
import { type Item, type Population, timeCell } from '../populations/population.ts'
import {
  type Answer,
  type Asked,
  gapOf,
  type Plot,
  repeatsOf,
  reportersOf,
  type Table,
  tableOf,
} from './answer.ts'
import { type Match, matchesOf } from './matches.ts'
import { withReliance } from './reliance.ts'
import { minuteOf, spanOf } from './times.ts'

const HOUR = 3_600_000

export function each(question: Ask<'each'>, asked: Asked): Answer {
  const { events: name, needs } = question
  const during = asked.during(name)
  if (during.length === 0) return asked.gap(name)
  const events = during.filter((event) => isAskedAbout(question, event))
  const elsewhere =
    question.environment === undefined ? 'in previews or staging' : `outside ${question.environment}`
  const rest = `${asked.counted(during.length - events.length, name)} ${elsewhere}`
  const all = withReliance(matchesOf(question, events, asked), needs, asked)
  const population = populationOf(question, during, all, `it is ${elsewhere}`, asked.period)
  if (events.length === 0)
    return { ...gapOf(`only ${rest}`, `The ledger has only ${rest} in this period.`), population }
  const left = events.length < during.length ? `Not counted: ${rest}. ` : ''
  const matches = all.filter((match) => !isOpen(question, match, asked.period))
  const open = all.length - matches.length
  if (matches.length === 0) {
    const text = `The ledger has ${asked.counted(open, name)}, for which the deadline for the ${needs} has not passed yet.`
    return { ...asked.gap(name), short: `${asked.counted(open, name)}, not yet due`, text, population }
  }
  const good = matches.filter(({ why }) => why === undefined)
  const bad = matches.filter(({ why }) => why !== undefined)
  const others = matches.flatMap(({ other }) => other ?? [])
  const answered = matches.filter((match) => isAnswered(question, match))
  const total = asked.counted(matches.length, name)
  const later = open > 0 ? `Not counted: ${open.toLocaleString('en')} not yet due. ` : ''
  const relied = matches.filter(({ reliance }) => reliance !== undefined).length
  const excepted =
    relied > 0
      ? `${asked.counted(relied, name)} passed a gate by a gate exception or as an emergency release. `
      : ''
  const [count, one, many] = bad.length > 0 ? [bad.length, 'lacks', 'lack'] : [good.length, 'has', 'have']
  const share = `${count.toLocaleString('en')} of ${total} ${count === 1 ? one : many} ${/^[aeiou]/i.test(needs) ? 'an' : 'a'} ${needs}`
  return {
    found: bad.length > 0 ? 'exceptions' : 'evidence',
    short: [
      share,
      open > 0 && `${open.toLocaleString('en')} more not yet due`,
      left && `${(during.length - events.length).toLocaleString('en')} more ${elsewhere}`,
    ]
      .filter(Boolean)
      .join('; '),
    text: `${share}${conditions(question)}. ${excepted}${left}${later}${repeatsOf(name, asked)}${delays(question, answered)}${reportersOf([...events, ...others])}`,
    plots: [
      asked.plot(name, [
        { name: `with ${needs}`, events: good.map(({ event }) => event) },
        { name: 'exceptions', events: bad.map(({ event }) => event), isBad: true },
      ]),
      ...(question.when === 'after' ? [answerTimes(question, matches)] : []),
    ],
    tables: bad.length > 0 ? [exceptions(bad)] : [],
    cited: [...bad, ...good].flatMap(({ event, other }) => (other ? [event, other] : [event])),
    population,
  }
}

const COLUMNS = [
  ...['outcome', 'environment', 'commit', 'artifacts', 'gate_exception'],
  ...[
    'evidence_entry',
    'evidence_recorded',
    'evidence_type',
    'evidence_subject',
    'evidence_actor',
    'evidence_reporter',
  ],
]

/** @param whyLeftOut the reason for the events that have no match */
function populationOf(
  question: Ask<'each'>,
  events: readonly EvidenceItem[],
  matches: readonly Match[],
  whyLeftOut: string,
  period: Period,
): Population {
  const byEvent = new Map(matches.map((match) => [match.event, match]))
  const items = events.map((event): Item => {
    const match = byEvent.get(event)
    const own = {
      outcome: event.result,
      environment: environmentOf(event)?.name,
      commit: event.commit,
      artifacts: event.artifacts?.join(' '),
    }
    if (!match) return { of: event, result: 'not counted', reason: whyLeftOut, cells: own }
    const { other, why, reliance } = match
    const evidence = other && {
      evidence_entry: other.index,
      evidence_recorded: timeCell(other.recordedMs),
      evidence_type: other.type,
      evidence_subject: other.subject,
      evidence_actor: actorText(other),
      evidence_reporter: other.reporter,
    }
    return {
      of: event,
      result:
        why === undefined ? 'no exception' : isOpen(question, match, period) ? 'not yet due' : 'exception',
      reason: why,
      related: other ? [other] : [],
      cells: { ...own, ...evidence, gate_exception: reliance },
    }
  })
  return { columns: COLUMNS, items }
}

/** Previews come before the review, and do not go live. */
function isAskedAbout({ environment, link }: Ask<'each'>, event: EvidenceItem): boolean {
  if (environment !== undefined) return isIn(event, environment)
  return link !== 'change' || event.kind !== 'deployment' || mayBeLive(event)
}

/** Whether there is still time for what the event needs. */
function isOpen({ withinHours, when }: Ask<'each'>, { event, why }: Match, { readToMs }: Period): boolean {
  if (why === undefined || when !== 'after' || withinHours === undefined) return false
  return readToMs - event.recordedMs < withinHours * HOUR
}

function conditions({ when, withinHours, notBy }: Ask<'each'>): string {
  return [
    notBy === undefined ? '' : ` by somebody other than the author of any ${notBy}`,
    when === undefined ? '' : `, recorded ${when === 'before' ? 'beforehand' : 'afterwards'}`,
    withinHours === undefined ? '' : `, within ${spanOf(withinHours * HOUR)}`,
  ].join('')
}

/** Also if it took too long: otherwise the longest time would always be one that is allowed. */
function isAnswered({ when, withinHours }: Ask<'each'>, { event, other, why }: Match): boolean {
  if (why === undefined) return true
  if (other === undefined || withinHours === undefined || when !== 'after') return false
  return other.recordedMs - event.recordedMs > withinHours * HOUR
}

function delays({ events: name, needs }: Ask<'each'>, answered: readonly Match[]): string {
  if (answered.length === 0) return ''
  const spans = answered
    .map(({ event, other }) => Math.abs(other!.recordedMs - event.recordedMs))
    .sort((a, b) => a - b)
  const median = spans[Math.floor(spans.length / 2)]!
  return `Time between ${name} and ${needs}: ${spanOf(median)} (median), ${spanOf(spans.at(-1)!)} (longest). `
}

function exceptions(bad: readonly Match[]): Table {
  const hasActors = bad.some(({ event }) => event.namedActor !== undefined)
  const rows = bad.map(({ event, why, reliance }) => [
    minuteOf(event.recordedMs),
    event.subject,
    ...(hasActors ? [actorText(event)] : []),
    reliance === undefined ? why! : `${why}. ${reliance}`,
    event,
  ])
  const who = hasActors ? ['Actor'] : []
  return tableOf('Exceptions', ['Recorded (UTC)', 'Subject', ...who, 'Reason', 'Entry'], rows)
}

const SPANS = [
  ['1 h', HOUR],
  ['4 h', 4 * HOUR],
  ['1 d', 24 * HOUR],
  ['3 d', 72 * HOUR],
  ['7 d', 168 * HOUR],
  ['later', Number.POSITIVE_INFINITY],
] as const

function answerTimes({ events: name, needs }: Ask<'each'>, matches: readonly Match[]): Plot {
  const bars = [...SPANS.map(([label]) => label), 'never']
  const count = (isBad: boolean) => {
    const values = bars.map(() => 0)
    for (const { event, other, why } of matches) {
      if (isBad !== (why !== undefined)) continue
      const ms = other && other.recordedMs - event.recordedMs
      values[ms === undefined || ms < 0 ? SPANS.length : SPANS.findIndex(([, limit]) => ms <= limit)]!++
    }
    return values
  }
  return {
    title: `Time from the ${name} to its ${needs}`,
    unit: 'events',
    axis: 'within',
    bars,
    series: [
      { name: '', values: count(false) },
      { name: '', values: count(true), isBad: true },
    ],
  }
}
