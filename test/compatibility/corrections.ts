/**
 * The only ways in which today's program may differ from a release: deliberate corrections, and the points in which two releases
 * contradict each other, where the later one counts. docs/operations/compatibility.md explains them to users.
 */
import type { RecordedStep } from './steps.ts'

type Check = 'surface' | 'replay'

interface Correction {
  readonly releases: readonly string[]
  readonly reason: string
  /** The breaks of commands, exports and settings that it explains. The tests fail if there are none. */
  readonly surface?: RegExp
  /** Likewise, those of steps, methods, routes and metrics. */
  readonly replay?: RegExp
  /** What a user has to add to the command lines that match. The replay adds it, too. */
  readonly remedy?: { readonly to: RegExp; readonly add: string; readonly onlyWithNewLedger?: true }
}

const FIRST = ['73172f17']

export const CORRECTIONS: readonly Correction[] = [
  {
    releases: FIRST,
    reason: 'A proof was accepted under the policy that came with it, so anybody could forge one.',
    remedy: { to: /^verify (?!.*--policy)/, add: '--trust-bundled-policy' },
  },
  {
    releases: [...FIRST, 'aea153e6'],
    reason: 'Admins signed changes on the unverified word of one node, which could have them lower a quorum.',
    remedy: { to: /^member (?:add|remove|submit) /, add: '--policy first.policy' },
  },
  {
    releases: FIRST,
    reason: 'A new node showed the whole ledger to anybody who could connect. An upgraded node still does.',
    remedy: { to: /^start /, add: '--open-reads', onlyWithNewLedger: true },
  },
  {
    releases: ['aea153e6', '787bff6b'],
    reason: 'The only validator of a ledger got new keys from a restore, which nobody was left to admit.',
    replay:
      /^restore: lines\[\]\.record: is gone|^(?:start|stop) the restored node: lines\[\]\.note: is gone/,
  },
  {
    releases: FIRST,
    reason: 'Since 787bff6b, "qat log" keeps an event that no node takes in time, and succeeds.',
    surface: /^qat log --timeout: its default was 30,/,
    remedy: { to: /^log .* --timeout 1$/, add: '--require' },
  },
  {
    releases: FIRST,
    reason: 'Since 787bff6b, exit code 1 of "qat verify" means only that the proof is false.',
    replay:
      /^verify of a missing proof: exit: was 1, is 5$|^verify with another key: (?:exit: was 1, is 6|.*\.code: .*"not-judged")$/,
  },
  {
    releases: FIRST,
    reason: '787bff6b gave other types to two members of "qat verify --json", and to the body of /readyz.',
    replay: /^verify.*: lines\[0?\]\.(?:recordedBy|policy): was |^GET \/readyz: (?:type|body): was /,
  },
  {
    releases: FIRST,
    reason: '787bff6b has other defaults: no simulated QKD in a real ledger, and more time for a proof.',
    surface:
      /^qat init --qkd: its default was "prefer", is "off"|^qat prove --timeout: its default was 30, is 60/,
  },
  {
    releases: FIRST,
    reason: 'No change for users: the command applies these defaults itself.',
    surface: /^qat (?:log --wait|start --log-level|member sign --rpc): its default was .*, is none$/,
  },
  {
    releases: FIRST,
    reason:
      'Equally valid answers: an equivalent pattern for times, another of the faults of an empty envelope, and the ' +
      'proof of an old entry by a certificate from before the changes of members.',
    replay:
      /^method entry\.query params\.(?:from|to): its pattern |^a malformed entry: body\.error\.data\.|^verify it with the first policy: lines\[\]\.changes: is empty/,
  },
  {
    releases: ['99b9ae3e'],
    reason:
      'A new ledger gives each event a leaf of its own. An event that shares no entry never had a place in one.',
    replay: /^submit a mixed batch: body\.result\.events\[\]\.event: is gone$/,
  },
]

function correctionsOf(release: string): Correction[] {
  return CORRECTIONS.filter(({ releases }) => releases.includes(release))
}

export function withRemedies(release: string, session: 'fresh' | 'stored', step: RecordedStep): RecordedStep {
  const remedies = correctionsOf(release)
    .flatMap(({ remedy }) => remedy ?? [])
    .filter(({ onlyWithNewLedger }) => session === 'fresh' || !onlyWithNewLedger)
  const amended = (line: string) =>
    [line, ...remedies.filter(({ to }) => to.test(line)).map(({ add }) => add)].join(' ')
  if ('qat' in step) return { ...step, qat: amended(step.qat) }
  return 'start' in step ? { ...step, start: amended(step.start) } : step
}

function patternsOf(release: string, check: Check): RegExp[] {
  return correctionsOf(release).flatMap((correction) => correction[check] ?? [])
}

export function unexplained(release: string, check: Check, breaks: readonly string[]): string[] {
  return breaks.filter((each) => !patternsOf(release, check).some((pattern) => pattern.test(each)))
}

export function needlessPatterns(release: string, check: Check, breaks: readonly string[]): RegExp[] {
  return patternsOf(release, check).filter((pattern) => !breaks.some((each) => pattern.test(each)))
}
