/** Adds the events that a question has read but made no item of, so that an auditor can tell them from missing rows. */
import type { RecordedEvent } from '../../../history/recorded-event.ts'
import type { Question } from '../controls/control-map.ts'
import { eventOf, type Item, type Population } from '../populations/population.ts'
import type { Asked } from './answer.ts'

const originOf = (event?: RecordedEvent & { readonly origin?: RecordedEvent }) => event?.origin ?? event

export function withLeftOut(population: Population, question: Question, asked: Asked): Population {
  const { items, types = [] } = population
  const known = new Set(items.map((item) => originOf(eventOf(item))))
  const read: readonly RecordedEvent[] =
    'events' in question
      ? asked.around(question.events)
      : asked.period.events.filter(({ type }) => types.includes(type))
  const reason =
    'events' in question
      ? 'it was skipped or only announced, or is a further report of an earlier item'
      : 'it only adds to another entry, or is malformed'
  const rest = read
    .filter((event) => asked.isDuring(event) && !known.has(originOf(event)))
    .map((of): Item => ({ of, result: 'not counted', reason }))
  return { ...population, items: [...items, ...rest] }
}
