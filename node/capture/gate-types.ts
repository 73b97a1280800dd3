/** All that the role `gate` may submit: the requests and decisions of gates and permits, and their comparisons with reality. */
export const GATE_TYPES: readonly string[] = [
  ...['gate.asked', 'gate.passed', 'gate.refused', 'gate.warned', 'gate.emergency'],
  ...['snapshot.asked', 'snapshot.taken'],
  ...['reconciliation.started', 'reconciliation.unreported', 'reconciliation.finished'],
  ...['permit.issued', 'permit.presented', 'permit.used', 'permit.refused'],
]
