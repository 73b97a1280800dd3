/** A ledger in memory for gates and reports. Deliveries go through the same verification and connectors as in a node. */

import { readGateRules } from '../../node/features/gate/gate-rules.ts'
import { Judge, type Judged } from '../../node/features/gate/judge.ts'
import { readControlMap } from '../../node/features/reports/controls/control-map.ts'
import { answerAll } from '../../node/features/reports/questions/answer-all.ts'
import { unclassifiedIn } from '../../node/features/reports/questions/unclassified.ts'
import type { Reason } from '../../node/history/model/explain.ts'
import { type RecordedEvent, recordedEvent } from '../../node/history/recorded-event.ts'
import { DECLARATIONS } from '../../node/sources/declarations.ts'
import { CONNECTORS } from '../../node/sources/webhooks/connectors/list.ts'
import { receive } from '../../node/sources/webhooks/receive.ts'
import type { JsonObject } from '../../src/json.ts'
import { secretFor, send } from '../support/webhook-sender.ts'

const NOW = Date.parse('2026-01-31T12:00:00Z')

export interface Sent {
  readonly headers?: Record<string, string>
  readonly body: unknown
}

export class TestLedger {
  /** As they were recorded. */
  readonly raw: JsonObject[] = []
  readonly #events: RecordedEvent[] = []
  /** The top-level settings of the gate rules. */
  settings: JsonObject = {}
  #waitedMs = 0

  get events(): readonly RecordedEvent[] {
    return this.#events
  }

  /** Moves the ledger's clock on. Each event also takes a second. */
  wait(ms: number): this {
    this.#waitedMs += ms
    return this
  }

  deliver(name: string, delivery: Sent, source = '*'): this {
    const connector = CONNECTORS[name]!
    const scheme = connector.verify.at(-1)!
    const hook = { name, connector, secrets: [{ name: 'a', value: secretFor(scheme) }], source, fields: [] }
    const { events, sender } = receive(hook, send(scheme, delivery, NOW), NOW)
    for (const event of events) {
      // The ledger records an event once.
      if (this.raw.some(({ id, source }) => id === event.id && source === event.source)) continue
      this.#add({ ...event, authid: sender.name, authclaims: sender.claims! }, 'gateway-alpha')
    }
    return this
  }

  /** As the token `ci`, unless `more` has another `authid`. */
  log(type: string, data: JsonObject = {}, more: JsonObject = {}): this {
    return this.#add(
      { type, source: 'https://ci.example', subject: 'app', authid: 'ci', data, ...more },
      'gateway-alpha',
    )
  }

  #add(event: JsonObject, submitter: string): this {
    this.raw.push(event)
    this.#events.push(this.#recorded({ authtype: 'api_key', ...event }, submitter))
    return this
  }

  #recorded(event: JsonObject, submitter: string) {
    const index = this.#events.length
    return recordedEvent(
      event,
      { index, seal: index, recordedMs: NOW + this.#waitedMs + index * 1_000, submitter },
      DECLARATIONS,
    )
  }

  /** @param about the subject, and the data of the question */
  judge(needs: readonly object[], about: JsonObject = {}, events: JsonObject = {}): Judged[] {
    const [judge, ...question] = this.#ask(needs, about, events)
    return judge.judge(...question)
  }

  explain(needs: readonly object[], about: JsonObject): Reason {
    const [judge, ...question] = this.#ask(needs, about, {})
    return judge.explain(...question)
  }

  #ask(needs: readonly object[], { subject = 'app', ...data }: JsonObject, events: JsonObject) {
    const workload = {
      name: 'all',
      subjects: ['*'],
      needs: needs.map((need) => ({ phase: 'test', ...need })),
    }
    const rules = readGateRules(JSON.stringify({ workloads: [workload], events, ...this.settings }))
    const asked = this.#recorded({ type: 'gate.asked', source: 'https://gate.example', subject, data }, 'ci')
    return [new Judge(this.#events, rules), asked, rules.workloads[0]!] as const
  }

  /** Why the need is not met, or `met`. */
  answer(need: string | object, about?: JsonObject, events?: JsonObject): string {
    return (
      this.judge([typeof need === 'string' ? { evidence: need } : need], about, events)[0]!.against ?? 'met'
    )
  }

  /** One question of a report about the day of the events. */
  report(question: JsonObject, events: JsonObject = {}) {
    const about = { framework: 'F', title: 'T', edition: '1', reference: 'https://f.example', scope: 'All.' }
    const control = { number: '1', title: 'C', signOff: 'Ada', questions: [{ text: 'Is it?', ...question }] }
    const map = readControlMap({ ...about, events, controls: [control] })
    const [toMs, log] = [NOW + 86_400_000, { blocks: 0, entries: 0, events: 0, sealed: [] }]
    const period = {
      ledger: 'a.example',
      fromMs: NOW,
      toMs,
      foundedMs: NOW,
      readToMs: toMs,
      log,
      events: this.#events,
    }
    return { ...answerAll(map, period)[0]!.answers[0]!, unclassified: unclassifiedIn(period, map) }
  }
}
