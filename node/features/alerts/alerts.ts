/**
 * The alerts and rules as the ledger has them: a pure function of its entries, so every node has the same. Only events
 * that nodes record themselves count.
 */
import { toHex, utf8 } from '../../../src/bytes.ts'
import { sha256 } from '../../../src/crypto/hash.ts'
import { isSendersFault } from '../../../src/errors.ts'
import { count, type Json, type JsonObject, object, oneOf, text } from '../../../src/json.ts'
import { EVIDENCE_EVENT_TYPE } from '../../../src/ledger/evidence-event.ts'
import { ATTRIBUTE_BYTES_MAX } from '../../../src/limits.ts'
import { claimsOf } from '../../api/entry-filter.ts'
import { ownEvent } from '../../api/own-event.ts'
import type { EntryView } from '../../api/results.ts'
import { requiredSourcesFromJson, type SourceList } from '../../history/model/silences.ts'
import { FINDING_EVENT_TYPE } from '../../kernel/finding-event.ts'
import { ALERT_TYPES, alertSource } from './alert-event.ts'
import { type OpenAlert, type Reading, type Topic, topicKey } from './judge.ts'
import { BUILT_IN, DEFAULT_RULES, type RuleName, type Rules, recordedRules, SEVERITIES } from './rules.ts'

export interface Alert extends OpenAlert {
  readonly severity: (typeof SEVERITIES)[number]
  readonly text: string
  readonly value: number
  readonly threshold: number
  readonly unit: string
  /** RFC 3339 times. */
  readonly since: string
  readonly ended?: string
  readonly acknowledged?: { readonly by: string; readonly comment?: string; readonly time: string }
  /** The node that reported it. */
  readonly node: string
  /** The entry that shows it first; by default the one that opened the alert. */
  readonly entry: string
}

/** Events that show something that has happened. */
export const FACT_TYPES: readonly string[] = [EVIDENCE_EVENT_TYPE, FINDING_EVENT_TYPE]

const PAST_MAX = 100
const TOPICS_MAX = 10_000
/** Of one rule, so that those of another one still find room. */
const FACTS_MAX = 100
const TAKEN_MAX = 1_000
const TEXT_BYTES_MAX = 4_096

export class Alerts {
  readonly #source: string
  rules: Rules = DEFAULT_RULES
  /** Each declaration of the required sources, oldest first. */
  sourceLists: readonly SourceList[] = []
  /** By id, oldest first. */
  readonly open = new Map<string, Alert>()
  /** Ended ones, the newest first. */
  past: readonly Alert[] = []
  /** Evidence against validators, and findings of features, that nodes have recorded, until their alerts have ended. */
  facts: readonly Reading[] = []
  /** The leaf that ended the last alert about a topic. It makes the id of the next one. */
  readonly #endedAt = new Map<string, number>()
  /** Leaf of the last end that was forgotten, for topics that `#endedAt` does not have. */
  #forgotten = 0
  /** Ids of events that others have recorded in our name. */
  readonly #taken = new Set<string>()
  /** Leaf of the last alert event. Readers of the log may repeat entries. */
  #last = -1

  constructor(ledger: string) {
    this.#source = alertSource(ledger)
  }

  /** Adds the next entry of the log, in which alerts, evidence and findings are enough. */
  add(view: EntryView): void {
    const claims = claimsOf(view.entry)
    const isOurs = claims.some(({ source }) => source === this.#source)
    if (!isOurs && !claims.some(({ type }) => FACT_TYPES.includes(type))) return
    if (isOurs && view.index! <= this.#last) return
    if (isOurs) this.#last = view.index!
    const own = ownEvent(view)
    try {
      if (own && isOurs) this.#step(own.event, own.node, view)
      else if (own?.event.type === EVIDENCE_EVENT_TYPE) this.#accuse(own.event, own.node, view)
      else if (own) this.#find(own.event, view)
    } catch (error) {
      // Another release of a node may write what this one cannot read.
      if (!isSendersFault(error)) throw error
    }
    if (own || !isOurs) return
    for (const { id = '' } of claims) if (this.#taken.size < TAKEN_MAX) this.#taken.add(id)
  }

  /** The id for the next alert about a topic. All nodes come to the same. */
  nextId(topic: Topic): string {
    const key = topicKey(topic)
    const last = this.#endedAt.get(key) ?? this.#forgotten
    for (let attempt = 0; ; attempt++) {
      const id = `${topic.rule}-${toHex(sha256(utf8(JSON.stringify([key, last, attempt])))).slice(0, 12)}`
      if (!this.#taken.has(`${id}-opened`)) return id
    }
  }

  hasEnded(topic: Topic): boolean {
    return this.#endedAt.has(topicKey(topic))
  }

  #step(event: JsonObject, node: string, view: EntryView): void {
    const data = object(event.data, 'The data')
    const time = view.recorded ?? ''
    if (event.type === ALERT_TYPES.rules) {
      this.rules = recordedRules(data.rules)
      if (data.sources === undefined) return
      const sources = requiredSourcesFromJson(data.sources)
      this.sourceLists = [...this.sourceLists, { index: view.index!, recordedMs: Date.parse(time), sources }]
      return
    }
    const id = short(data.alert, '"alert"')
    const alert = this.open.get(id)
    // A node cannot acknowledge the evidence against it.
    if (alert?.rule === 'evidence' && alert.subject === node && !alert.acknowledged) return
    if (event.type === ALERT_TYPES.opened && !alert) this.#begin(id, event, data, node, view)
    if (event.type === ALERT_TYPES.acknowledged && alert && !alert.acknowledged) {
      const comment = data.comment === undefined ? {} : { comment: short(data.comment, '"comment"') }
      this.open.set(id, { ...alert, acknowledged: { by: short(data.by, '"by"'), ...comment, time } })
    }
    if (event.type === ALERT_TYPES.ended && alert) {
      this.open.delete(id)
      this.past = [{ ...alert, ended: time }, ...this.past].slice(0, PAST_MAX)
      this.#endedAt.set(topicKey(alert), view.index ?? 0)
      if (this.#endedAt.size <= TOPICS_MAX) return
      const [[key, index]] = this.#endedAt as unknown as [[string, number]]
      this.#endedAt.delete(key)
      this.#forgotten = index
    }
  }

  #begin(id: string, event: JsonObject, data: JsonObject, node: string, view: EntryView): void {
    this.open.set(id, {
      id,
      rule: oneOf(data.rule, '"rule"', Object.keys(BUILT_IN) as RuleName[]),
      subject: text(event.subject, '"subject"', ATTRIBUTE_BYTES_MAX),
      severity: oneOf(data.severity, '"severity"', SEVERITIES),
      text: short(data.text, '"text"'),
      value: Number(data.value),
      threshold: Number(data.threshold),
      unit: short(data.unit, '"unit"'),
      since: short(data.since, '"since"'),
      node,
      entry: data.entry === undefined ? view.id : short(data.entry, '"entry"'),
      ...(data.fact !== undefined && { fact: short(data.fact, '"fact"') }),
    })
  }

  #accuse({ id, subject }: JsonObject, node: string, view: EntryView): void {
    const accused = short(subject, '"subject"')
    const words = `${accused} signed two statements that contradict each other. ${node} has the equivocation proof.`
    this.#addFact({ rule: 'evidence', subject: accused, value: 1, text: words }, id, view)
  }

  #find({ id, subject, data }: JsonObject, view: EntryView): void {
    const { rule, text, count: value } = object(data, 'The data')
    const found = {
      rule: oneOf(rule, '"rule"', Object.keys(BUILT_IN) as RuleName[]),
      subject: short(subject, '"subject"'),
      value: count(value, '"count"'),
      text: short(text, '"text"'),
    }
    this.#addFact(found, id, view)
  }

  /** Several nodes may record the same fact, and give it the same id. */
  #addFact(reading: Reading, id: Json | undefined, view: EntryView): void {
    const fact = short(id, '"id"')
    if (this.facts.some((known) => known.fact === fact)) return
    const left = this.facts.filter((known) => !this.hasEnded(known))
    if (left.filter(({ rule }) => rule === reading.rule).length >= FACTS_MAX) return
    this.facts = [...left, { ...reading, entry: view.id, fact }]
  }
}

const short = (value: Json | undefined, what: string) => text(value, what, TEXT_BYTES_MAX)
