/** Asks the product's gate, report and release page about a ledger of the simulated world. */
import { type GateRules, readGateRules } from '../../../node/features/gate/gate-rules.ts'
import { Judge } from '../../../node/features/gate/judge.ts'
import { readControlMap } from '../../../node/features/reports/controls/control-map.ts'
import { answerAll } from '../../../node/features/reports/questions/answer-all.ts'
import { phaseOf } from '../../../node/history/activity/phase.ts'
import type { Period } from '../../../node/history/read-period.ts'
import type { RecordedEvent } from '../../../node/history/recorded-event.ts'
import { type ReleaseEvent, releaseOf } from '../../../node/web/dashboard/releases/release.ts'
import type { JsonObject } from '../../../src/json.ts'
import { MEMBERS, type Setup } from './history.ts'
import { FORGES, recorded } from './record.ts'
import { SCAN_DAYS } from './truth.ts'

const reporters = ['ci', 'webhook/*']

const approversOf = ({ forge, hasApprovers }: Setup) =>
  hasApprovers && { approvers: MEMBERS.map(FORGES[forge].nameOf) }

function needsOf(setup: Setup) {
  const approval = { evidence: 'approval', notBy: 'edit', ...approversOf(setup) }
  const [test, provenance] = [{ evidence: 'successful test' }, { evidence: 'provenance statement' }]
  return {
    'one approval': [approval],
    'two approvals': [{ ...approval, people: 2 }],
    tests: [test],
    scan: [{ evidence: 'security scan', withinDays: SCAN_DAYS, findings: { critical: 0 } }],
    provenance: [provenance],
    chain: [provenance, approval, test],
    // All that a page can ask, which knows no rules.
    'any approval': [{ evidence: 'approval' }],
  }
}

export type Needs = keyof ReturnType<typeof needsOf>

export interface About {
  readonly subject: string
  readonly commit?: string
  readonly artifact?: string
}

const known = new Map<string, GateRules>()

function rulesOf(setup: Setup): GateRules {
  const workloads = Object.entries(needsOf(setup)).map(([name, needs]) => ({
    ...{ name, subjects: ['*'] },
    needs: needs.map((need) => ({ phase: 'test', reporters, ...need })),
  }))
  const text = JSON.stringify({ workloads })
  if (!known.has(text)) known.set(text, readGateRules(text))
  return known.get(text)!
}

/** Each method returns why the answer is no, or undefined. */
export class Product {
  readonly #setup: Setup
  readonly #events: readonly RecordedEvent[]
  readonly #now: number
  readonly #rules: GateRules
  readonly #judge: Judge

  constructor(setup: Setup, events: readonly RecordedEvent[], now: number) {
    this.#setup = setup
    this.#events = events
    this.#now = now
    this.#rules = rulesOf(setup)
    this.#judge = new Judge(events, this.#rules)
  }

  gate(needs: Needs, about: About): string | undefined {
    const workload = this.#rules.workloads.find(({ name }) => name === needs)!
    return this.#judge.judge(this.#asked(about), workload).find(({ against }) => against)?.against
  }

  /** The exceptions among the events of a kind. */
  report(events: 'deployment' | 'merged change'): Map<number, string> {
    const question = {
      text: 'Approved?',
      ask: 'each',
      events,
      needs: 'approval',
      link: 'change',
      notBy: 'edit',
    }
    const when = events === 'deployment' && { when: 'before' }
    const questions = [{ ...question, ...when, ...approversOf(this.#setup) }] as JsonObject[]
    const about = { framework: 'F', title: 'T', edition: '1', reference: 'https://f.example', scope: 'All.' }
    const map = readControlMap({
      ...about,
      controls: [{ number: '1', title: 'C', signOff: 'Auditor', questions }],
    })
    const [fromMs, toMs] = [this.#events[0]?.recordedMs ?? 0, this.#now + 1]
    const log = { blocks: 0, entries: 0, events: 0, sealed: [] }
    const period = {
      ledger: 'a.example',
      fromMs,
      toMs,
      foundedMs: fromMs,
      readToMs: toMs,
      log,
      events: this.#events,
    }
    const [table] = answerAll(map, period as unknown as Period)[0]!.answers[0]!.tables
    if (table?.more) throw new Error('The history has more exceptions than a report lists.')
    return new Map(table?.rows.map((row) => [(row.at(-1) as RecordedEvent).index, row.at(-2) as string]))
  }

  page(about: About): Record<'any approval' | 'tests', string | undefined> {
    const events = [...this.#events, this.#asked(about)].map((event) => {
      const { kind, outcome } = event.evidence?.[0] ?? {}
      return {
        ...event,
        listed: { kind, outcome, phase: phaseOf(event.type, kind), position: 0 },
      } as ReleaseEvent
    })
    const groups = releaseOf(about.subject, events).phases.flatMap((phase) => phase.groups)
    const problemIn = (...labels: string[]) => {
      const shown = groups.filter(({ label }) => labels.includes(label))
      return shown.length === 0 ? 'nothing is shown' : shown.find(({ problem }) => problem)?.problem
    }
    return { 'any approval': problemIn('review'), tests: problemIn('test run', 'pipeline run') }
  }

  #asked({ subject, ...data }: About): RecordedEvent {
    return recorded(
      { type: 'gate.asked', source: 'https://gate.example', subject, data },
      this.#events.length,
      this.#now,
    )
  }
}
