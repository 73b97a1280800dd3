/** Answers all questions of a control map from what was read of a ledger. */

import type { Period } from '../../../history/read-period.ts'
import type { Control, ControlMap, Question } from '../controls/control-map.ts'
import { drawSample, type SampledItem } from '../populations/sample.ts'
import type { Sampling } from '../populations/sampling.ts'
import { type Answer, Asked } from './answer.ts'
import { each } from './each.ts'
import { emergencies } from './emergencies.ts'
import { gateExceptions } from './gate-exceptions.ts'
import { withLeftOut } from './left-out.ts'
import { list } from './list.ts'
import { log } from './log.ts'
import { regular } from './regular.ts'
import { running } from './running.ts'
import { type SourceTimes, silences } from './silences.ts'
import { unreported } from './unreported.ts'

export interface AnsweredQuestion extends Answer {
  readonly question: string
  readonly jsonOrder: number
  readonly sample?: readonly SampledItem[]
}

export interface AnsweredControl extends Omit<Control, 'questions'> {
  readonly answers: readonly AnsweredQuestion[]
}

export interface Given {
  /** The sources that had to report in the period. */
  readonly sources?: readonly SourceTimes[]
  readonly sampling?: Sampling | undefined
}

export function answerAll(
  map: ControlMap,
  period: Period,
  { sources = [], sampling }: Given = {},
): AnsweredControl[] {
  const asked = new Asked(period, map)
  return map.controls.map(({ questions, ...control }) => ({
    ...control,
    answers: questions.map((question) => {
      const given = answer(question, asked, sources)
      return {
        question: question.text,
        jsonOrder: question.jsonOrder ?? 0,
        ...given,
        population: withLeftOut(given.population, question, asked),
        ...(sampling && { sample: drawSample(given.population, sampling) }),
      }
    }),
  }))
}

function answer(question: Question, asked: Asked, sources: readonly SourceTimes[]): Answer {
  switch (question.ask) {
    case 'list':
      return list(question, asked)
    case 'each':
      return each(question, asked)
    case 'regular':
      return regular(question, asked)
    case 'log':
      return log(asked)
    case 'exceptions':
      return gateExceptions(asked)
    case 'emergencies':
      return emergencies(asked)
    case 'running':
      return running(asked)
    case 'unreported':
      return unreported(asked)
    case 'silences':
      return silences(asked, sources)
  }
}
