/** The framework, the period and the sample of a report, as the address names them. */
import { CONTROL_MAPS, type Framework } from '../../../features/reports/controls/control-maps.ts'
import {
  SAMPLE_SIZE,
  SAMPLE_SIZE_MAX,
  type Sampling,
  whyBadSeed,
} from '../../../features/reports/populations/sampling.ts'
import { dayOf } from '../../../features/reports/questions/times.ts'

const DAY = 86_400_000
const DEFAULT_DAYS = 90

/** The days are in UTC, and both are included, as for `qat report`. */
export type Choice = Readonly<{
  framework: Framework
  from: string
  to: string
  seed?: string
  sample?: string
}>

export function defaultChoice(nowMs: number): Choice {
  return { framework: 'soc2', from: dayOf(nowMs - (DEFAULT_DAYS - 1) * DAY), to: dayOf(nowMs) }
}

/** Returns a message if the address is not valid. */
export function readChoice(query: URLSearchParams, nowMs: number): Choice | string {
  const choice: Choice = { ...defaultChoice(nowMs), ...Object.fromEntries(query) }
  const { framework, from, to, seed, sample } = choice
  if (!Object.hasOwn(CONTROL_MAPS, framework)) return 'There is no such framework. Choose one from the list.'
  if (!isDay(from) || !isDay(to)) return 'There is no such day. Give days as in 2026-07-01.'
  if (from > to) return 'The period ends before it begins.'
  if (sample && !(/^[1-9]\d*$/.test(sample) && Number(sample) <= SAMPLE_SIZE_MAX))
    return `A sample has 1 to ${SAMPLE_SIZE_MAX.toLocaleString('en')} items.`
  return (seed && whyBadSeed(seed)) || normalized(choice)
}

/** Without empty fields, so that one report has one address. */
export function normalized({ framework, from, to, seed: typed, sample }: Choice): Choice {
  const seed = typed?.trim()
  return { framework, from, to, ...(seed && { seed, ...(sample && { sample }) }) }
}

export function samplingOf({ seed, sample }: Choice): Sampling | undefined {
  return seed ? { seed, size: Number(sample ?? SAMPLE_SIZE) } : undefined
}

export function rangeOf({ from, to }: Choice): { readonly fromMs: number; readonly toMs: number } {
  return { fromMs: Date.parse(from), toMs: Date.parse(to) + DAY }
}

function isDay(text: string): boolean {
  const ms = Date.parse(text)
  return /^[12]\d{3}-\d\d-\d\d$/.test(text) && ms >= 0 && dayOf(ms) === text
}
