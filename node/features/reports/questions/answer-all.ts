/** Answers all questions of a control map from what was read of a ledger. */

import type { Period } from '../../../history/read-period.ts'
import type { Control, ControlMap, Question } from '../controls/control-map.ts'
import { drawSample, type SampledItem } from '../populations/sample.ts'
import type { Sampling } from '../populations/sampling.ts'
import { type Answer, Asked } from './answer.ts'
import { each } from './each.ts'
import { list } from './list.ts'
import { log } from './log.ts'
import { regular } from './regular.ts'

export interface AnsweredQuestion extends Answer {
  readonly question: string
  readonly sample?: readonly SampledItem[]
}

export interface AnsweredControl extends Omit<Control, 'questions'> {
  readonly answers: readonly AnsweredQuestion[]
}

export function answerAll(map: ControlMap, period: Period, sampling?: Sampling): AnsweredControl[] {
  const asked = new Asked(period, map)
  return map.controls.map(({ questions, ...control }) => ({
    ...control,
    answers: questions.map((question) => {
const given = answer(question, asked)
return { question: question.text, ...given, ...(sampling && { sample: drawSample(given.population, sampling) }) }
}),
  }))
}

function answer(question: Question, asked: Asked): Answer {
  switch (question.ask) {
    case 'list':
      return list(question, asked)
    case 'each':
      return each(question, asked)
    case 'regular':
      return regular(question, asked)
    case 'log':
      return log(asked)
  }
}
