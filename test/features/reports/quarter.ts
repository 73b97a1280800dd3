/**
 * A ledger of a small company, from October to December 2025: two people change a web shop, and most of it is as it should
 * be. The events come through the same connectors as in a node.
 */
import { createHash } from 'node:crypto'
import { opensslSuite } from '../../../node/crypto/openssl.ts'
import { acknowledgedEvent, openedEvent } from '../../../node/features/alerts/alert-event.ts'
import { BUILT_IN } from '../../../node/features/alerts/rules.ts'
import { readEvent } from '../../../node/features/sensitive/sensitive-event.ts'
import { storeFiles } from '../../../node/sinks/tiles/store-files.ts'
import { github } from '../../../node/sources/webhooks/connectors/github.ts'
import { harbor } from '../../../node/sources/webhooks/connectors/harbor.ts'
import { pagerduty } from '../../../node/sources/webhooks/connectors/pagerduty.ts'
import type { Connector } from '../../../node/sources/webhooks/delivery/connector.ts'
import type { AppliedBlock } from '../../../node/store/index/derived.ts'
import type { LedgerStore } from '../../../node/store/ledger-store.ts'
import { utf8 } from '../../../src/bytes.ts'
import { formatInstant, type JsonObject } from '../../../src/json.ts'
import { extend, genesisState } from '../../../src/ledger/chain.ts'
import { signEntry } from '../../../src/ledger/entry.ts'
import { createGenesis, type Genesis } from '../../../src/ledger/genesis.ts'
import { policyOf } from '../../../src/ledger/membership.ts'
import { PAYLOAD_TYPES } from '../../../src/ledger/payload-types.ts'
import type { LogToRead } from '../../../src/light/open-log.ts'
import { printPolicy } from '../../../src/notes/policy.ts'
import { ADA, ALICE, adminSigner, blockOn, CI, LEDGER, PARAMETERS } from '../../ledger/fixture.ts'
import { certify, fillStore } from '../../store/fixture.ts'
import { memoryKv } from '../../support/memory-kv.ts'

const DAY = 86_400_000
const HOUR = 3_600_000
export const FROM = Date.parse('2025-10-01T00:00:00Z')
export const TO = Date.parse('2026-01-01T00:00:00Z')

interface Happened {
  readonly ms: number
  /** A CloudEvent, or an in-toto statement. */
  readonly event: JsonObject
  /** Signed by the admin. */
  readonly isDecision?: true
}

export interface Quarter extends LogToRead {
  readonly genesis: Genesis
  readonly store: LedgerStore
}

/** @param days how many days of the quarter have events */
export async function quarter(days: number): Promise<Quarter> {
  const happened = [...history(days)].sort((a, b) => a.ms - b.ms)
  const signer = opensslSuite.signer('ML-DSA-65', new Uint8Array(32).fill(4))
  const node = opensslSuite.signer('ML-DSA-65', new Uint8Array(32).fill(2))
  const gateway = { ...CI, name: 'gateway-ada', key: signer.publicKey, sources: ['*'], types: ['*'] }
  const parameters = { ...PARAMETERS, time: FROM - 20 * DAY }
  const genesis = await createGenesis(parameters, [ALICE, ADA, gateway], [adminSigner])
  let state = genesisState(genesis)
  const blocks: AppliedBlock[] = []
  for (const { ms, event, isDecision } of happened) {
    const type = event._type === undefined ? PAYLOAD_TYPES.event : PAYLOAD_TYPES.inToto
    const bytes = utf8(JSON.stringify(event))
    const entry = isDecision
      ? await signEntry(PAYLOAD_TYPES.decision, bytes, adminSigner)
      : await signEntry(type, bytes, signer)
    const block = await blockOn(state, [entry], { time: ms }, node)
    blocks.push({ block, entries: [entry] })
    state = extend(state, block, [entry])
  }
  const store = await fillStore(memoryKv(), { genesis, blocks })
  const { size, root } = store.tip
  const endMs = happened.at(-1)!.ms + HOUR
  await store.certificates.setNewest(await certify(size, root, endMs / 1_000), size)
  return {
    ...{ genesis, store },
    read: await storeFiles(store),
    policy: printPolicy(policyOf(LEDGER, genesis.membership)),
    suite: opensslSuite,
    now: () => endMs + HOUR,
  }
}

function* history(days: number): Generator<Happened> {
  let number = 100
  for (let day = 0; day < days; day++) {
    const noon = FROM + day * DAY + 9 * HOUR
    const weekday = new Date(noon).getUTCDay()
    if (weekday === 0 || weekday === 6) continue
    for (let i = 0; i <= day % 3; i++) yield* change(number++, noon + i * 2 * HOUR)
    // Nobody scanned in November.
    const isNovember = new Date(noon).getUTCMonth() === 10
    if (weekday === 1 && !isNovember)
      yield sent(noon, 'scan.report', 'acme/web', { findings: { warning: day % 4 } })
    if (day === 6) {
      const erasure = 'dev.quantum-audit-trail.decision.erasure.v1'
      const { event } = sent(noon + 1, erasure, 'case 7', { reason: 'asked for by the person' })
      yield { ms: noon + 1, event: { ...event, ledger: LEDGER }, isDecision: true }
      // Everybody can log an event with the same type.
      yield sent(noon + 2, erasure, 'case 8', {})
    }
    if (day % 13 === 6) yield* incident(day, noon)
    if (day % 9 === 2) yield* alert(day, noon)
    if (day % 11 === 1) {
      const place = { ledger: LEDGER, nowMs: noon + HOUR }
      const event = readEvent(hexOf(`entry ${day}`), day % 2 ? 'dana' : undefined, 'page', place)
      yield { ms: noon + HOUR, event: { ...event, id: `read-${day}` } }
    }
  }
}

/** A pull request until it is live. Some lack an approval, or a successful test. */
function* change(number: number, ms: number): Generator<Happened> {
  const [author, other] = number % 2 ? ['grace', 'linus'] : ['linus', 'grace']
  const [head, merged] = [commitOf(`head ${number}`), commitOf(`merge ${number}`)]
  const at = (minutes: number) => ms + minutes * 60_000
  const pull = (minutes: number, kind: string, action: string, sender: string, more: JsonObject = {}) => {
    const pull_request = {
      ...{ number, head: { sha: head }, updated_at: formatInstant(at(minutes)) },
      ...(action === 'closed' && { merged: true, merge_commit_sha: merged }),
    }
    return hook(at(minutes), kind, { action, pull_request, sender: { login: sender }, ...more })
  }
  yield pull(0, 'pull_request', 'opened', author!)
  const conclusion = number % 29 === 0 ? 'failure' : 'success'
  const workflow_run = {
    id: number,
    name: 'test',
    head_sha: head,
    conclusion,
    updated_at: formatInstant(at(9)),
  }
  yield hook(at(9), 'workflow_run', { action: 'completed', workflow_run, sender: { login: author! } })
  const review = (minutes: number, state: string, reviewer: string) =>
    pull(minutes, 'pull_request_review', 'submitted', reviewer, {
      review: { id: number * 10 + minutes, state, commit_id: head },
    })
  if (number % 23 === 0) yield review(20, 'commented', other!)
  else if (number % 37 === 0) yield review(20, 'approved', author!)
  else yield review(20 + (number % 7) * 10, 'approved', other!)
  yield pull(100, 'pull_request', 'closed', author!)
  const digest = hexOf(`image ${number}`)
  yield map(
    harbor,
    at(104),
    {},
    {
      type: 'PUSH_ARTIFACT',
      occur_at: at(104) / 1_000,
      operator: 'ci',
      event_data: {
        resources: [
          {
            digest: `sha256:${digest}`,
            tag: `1.${number}`,
            resource_url: `harbor.acme.example/acme/web:1.${number}`,
          },
        ],
        repository: { name: 'web', namespace: 'acme', repo_full_name: 'acme/web', repo_type: 'private' },
      },
    },
  )
  if (number % 31 !== 0) yield { ms: at(105), event: provenance(`web-1.${number}`, digest, merged) }
  const deployment = {
    id: number,
    sha: merged,
    environment: 'production',
    updated_at: formatInstant(at(110)),
  }
  yield hook(at(110), 'deployment', { action: 'created', deployment, sender: { login: other! } })
}

function* incident(day: number, ms: number): Generator<Happened> {
  const steps = [['triggered', 0], ...(day === 45 ? [] : [['resolved', 1 + (day % 7)]])] as [string, number][]
  for (const [step, hours] of steps) {
    const at = ms + hours * HOUR
    const data = {
      id: `PGR${day}`,
      type: 'incident',
      html_url: `https://acme.pagerduty.com/incidents/PGR${day}`,
    }
    const event = { id: `${day}-${step}`, event_type: `incident.${step}`, resource_type: 'incident', data }
    yield map(pagerduty, at, {}, { event: { ...event, occurred_at: formatInstant(at) } })
  }
}

function* alert(day: number, ms: number): Generator<Happened> {
  const rule = 'disk-full'
  const reading = { rule, subject: 'ada', value: 91, text: 'The disk of ada is full to 91 %.' } as const
  const id = `alert-${day}`
  const place = (nowMs: number) => ({ ledger: LEDGER, nowMs })
  yield { ms, event: openedEvent(id, reading, { ...BUILT_IN[rule], on: true }, ms, place(ms)) }
  const answered = ms + (day % 4 === 0 ? 30 : 1 + (day % 5)) * HOUR
  const facts = { ...reading, id, severity: BUILT_IN[rule].severity }
  yield { ms: answered, event: acknowledgedEvent(facts, 'dana', undefined, place(answered)) }
}

function hook(ms: number, kind: string, body: JsonObject): Happened {
  const repository = { full_name: 'acme/web', html_url: 'https://github.com/acme/web' }
  const headers = {
    'x-github-event': kind,
    'x-github-delivery': hexOf(`${kind} ${ms} ${JSON.stringify(body)}`),
  }
  return map(github, ms, headers, { ...body, repository })
}

function map(connector: Connector, ms: number, headers: Record<string, string>, body: JsonObject): Happened {
  const bytes = utf8(JSON.stringify(body))
  const digest = hexOf(JSON.stringify(body))
  const about = { covers: ['body'], digest, source: 'https://acme.example', fields: [] }
  const delivery = { headers, body: bytes, query: {}, ...about }
  const [event] = connector.map(delivery as unknown as Parameters<Connector['map']>[0])
  // As the node fills it in (node/sources/webhooks/recorder.ts).
  return {
    ms,
    event: { time: formatInstant(ms), ...event, authid: `webhook/${connector.title.toLowerCase()}` },
  }
}

function sent(ms: number, type: string, subject: string, data: JsonObject): Happened {
  const about = { specversion: '1.0', id: `${type} ${ms}`, source: 'https://ci.acme.example', type, subject }
  return { ms, event: { ...about, time: formatInstant(ms), datacontenttype: 'application/json', data } }
}

function provenance(name: string, sha256: string, commit: string): JsonObject {
  const dependency = { uri: 'git+https://github.com/acme/web', digest: { gitCommit: commit } }
  return {
    _type: 'https://in-toto.io/Statement/v1',
    subject: [{ name, digest: { sha256 } }],
    predicateType: 'https://slsa.dev/provenance/v1',
    predicate: {
      buildDefinition: {
        buildType: 'https://actions.github.io/buildtypes/workflow/v1',
        resolvedDependencies: [dependency],
      },
      runDetails: { builder: { id: 'https://github.com/actions/runner/github-hosted' } },
    },
  }
}

const hexOf = (text: string) => createHash('sha256').update(text).digest('hex')
const commitOf = (text: string) => createHash('sha1').update(text).digest('hex')
