/** The events of nodes, administrators and `qat` commands. read-blocks.ts renames those that somebody else has written. */
import { matches } from '../../../src/ledger/pattern.ts'
import {
  after,
  type Declaration,
  type DeclaredEvent,
  type Evidence,
  endingOf,
  happened,
  NOTHING,
  type Reading,
  SUCCESS,
} from '../../capture/declaration.ts'
import { GATE_TYPES } from '../../capture/gate-types.ts'
import { objectsAt, textAt, textsAt } from '../../capture/members.ts'
import { readReliance } from './exceptions.ts'
import { PLAIN_WORDS } from './words.ts'

export const ownEvents: Declaration = (event) => {
  const { type, data } = event
  const series = textAt(data, 'policy.name')
  if (type === 'gate.passed') return decided(event, { kind: 'passed gate', ...SUCCESS, series })
  if (type === 'gate.refused' || type === 'gate.warned')
    return decided(event, { kind: 'passed gate', outcome: 'failure', word: after('gate.', type), series })
  if (type === 'snapshot.taken') return { evidence: happened('snapshot') }
  if (GATE_TYPES.includes(type)) return NOTHING
  const name = after('dev.quantum-audit-trail.', type)?.replace(/\.v\d+$/, '')
  return name === undefined ? undefined : { evidence: evidenceOf(name, event) }
}

/** Reports and pages have no trusted root, so they rely on the gate that has verified the signature for an artifact. */
function decided({ data }: DeclaredEvent, decision: Evidence): Reading {
  const reliance = readReliance(objectsAt(data, 'needs'))
  const facts = (reliance.exceptions ?? reliance.emergencies) && { reliance }
  const needs = objectsAt(data, 'needs').filter(({ signature }) => signature === 'verified')
  if (needs.length === 0 || textAt(data, 'artifact') === undefined) return { evidence: [decision], facts }
  const verified = needs.flatMap((need) => textsAt(need, 'entries')).map(Number)
  return { evidence: [decision, ...happened('verified provenance statement')], facts: { ...facts, verified } }
}

function evidenceOf(name: string, { source, data }: DeclaredEvent): Evidence[] {
  const ending = () => endingOf(textAt(data, 'outcome'), PLAIN_WORDS)
  switch (name) {
    case 'alert.opened':
      return matches('//*/alerts', source) ? happened('alert') : []
    case 'alert.acknowledged':
      return matches('//*/alerts', source) ? happened('acknowledgement') : []
    case 'vault.erased':
      return matches('//*/vault/*', source) ? happened('destruction of keys') : []
    case 'sensitive.read':
      return happened('read of protected data')
    case 'ledger.queried':
      return happened('read of the ledger')
    case 'member.admitted':
    case 'member.removed':
      return happened('change of access rights', 'use of administrator rights')
    case 'decision.erasure':
      return happened('erasure', 'use of administrator rights')
    case 'quantum.circuit.version':
      return happened('circuit version')
    case 'quantum.job.ended':
      return [{ kind: 'quantum job', ...ending() }]
    case 'quantum.execution':
      return [{ kind: 'quantum execution', ...ending() }]
    case 'quantum.access':
      return happened('access to a quantum computer')
    default:
      return name.startsWith('decision.') ? happened('use of administrator rights') : []
  }
}
