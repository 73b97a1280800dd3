/** The question that a proof of completeness answers. Its sender chose it, so the reader must see it before the answer. */
import { KIND_TYPES, kindAsked } from '../../../src/light/complete-kinds.ts'
import { describePeriod, describeQuestions, limitsOf } from '../../../src/light/complete-text.ts'
import { Card } from '../dashboard/components/card.tsx'
import { count, visible } from '../dashboard/parts/format.ts'
import { type Answer, type Check, isVerified, type ProofSummary } from './messages.ts'

interface Props {
  readonly inquiry: NonNullable<ProofSummary['inquiry']>
  readonly check: Check | undefined
}

/** A report asks dozens of questions, which would push everything else off the screen. */
const OPEN_MAX = 5

export function QuestionCard({ inquiry, check }: Props) {
  const questions = describeQuestions(inquiry.questions)
  const kind = kindAsked(inquiry.questions)?.kind
  const answer = isVerified(check) ? check.answer : undefined
  const list = (
    <ul>
      {questions.map((question, i) => (
        <li key={i}>
          List {visible(question)}.
          {answer && questions.length > 1 && (
            <span class="muted"> {count(answer.byQuestion[i]!, 'entry', 'entries')}</span>
          )}
        </li>
      ))}
    </ul>
  )
  return (
    <Card
      title={questions.length > 1 ? 'The questions' : 'The question'}
      note="Check that this is what you asked for."
    >
      <div id="question">
        {questions.length > OPEN_MAX ? (
          <details>
            <summary>{count(questions.length, 'question')}</summary>
            {list}
          </details>
        ) : (
          list
        )}
        {kind && (
          <p>
            This kind stands for these types, in which * is any text:{' '}
            {KIND_TYPES[kind].map((type, i) => (
              <span key={type}>
                {i > 0 && ', '}
                <code>{type}</code>
              </span>
            ))}
          </p>
        )}
        <p>Recorded {describePeriod(inquiry)}, in UTC.</p>
      </div>
      {answer && <p id="answer">{answerText(answer)}</p>}
      {limitsOf(inquiry.questions).map((limit) => (
        <p key={limit} class="muted">
          It does not prove {visible(limit)}
        </p>
      ))}
    </Card>
  )
}

function answerText({ listed: { length: listed }, notShown, events, otherEvents }: Answer): string {
  const found =
    listed === 0
      ? 'The ledger recorded no such event. A misspelled question has the same answer.'
      : notShown === 0
        ? `The ledger recorded ${count(events, 'such event')}, and no other.`
        : `The ledger recorded ${count(listed, 'such entry', 'such entries')}, and no other. This file does not show ${notShown.toLocaleString()} of them: they were pruned, or its sender left them out.`
  const others =
    otherEvents > 0 && `The file also holds ${count(otherEvents, 'other event')} of the same batches.`
  return [found, others].filter(Boolean).join(' ')
}
