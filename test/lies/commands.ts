/** Why a command has no case. Every other command must have one. */

export const WITHOUT_CASE: Readonly<Record<string, readonly string[]>> = {
  'reads only files on this machine': [
    ...[
      'verify',
      'ledger evidence verify',
      'ledger evidence list',
      'ledger member record',
      'report controls',
    ],
    ...['node restore', 'node fill', 'node config explain', 'node config check', 'completion'],
    ...[
      'policy list',
      'policy unpin',
      'policy ed25519',
      'witness init',
      'witness add-log',
      'witness log-key',
    ],
    ...[
      'agent spool status',
      'agent spool discard',
      'agent spool export',
      'agent spool import',
      'agent hooks install',
    ],
    ...['keys generate', 'keys encrypt', 'keys passphrase', 'privacy vault keygen'],
    ...['qkd kme renew', 'qkd kme rotate-authority', 'source preview'],
  ],
  'founds, runs or repairs a server': [
    ...['ledger init', 'start', 'devnet', 'qkd kme', 'source gateway', 'witness start'],
    ...['node join', 'node fsck', 'node upgrade'],
    ...['ledger ceremony join', 'ledger ceremony host', 'ledger ceremony propose', 'ledger ceremony accept'],
  ],
  'records or changes something, without a verdict or the key of an admin': [
    ...[
      'log',
      'run',
      'attest',
      'agent spool flush',
      'node selftest',
      'node reload',
      'source webhooks discard',
    ],
    ...['gate exception grant', 'gate exception withdraw'],
    ...['auth login', 'auth logout', 'auth token add', 'auth token accept', 'auth token revoke'],
    ...['quantum circuit add', 'quantum job start', 'quantum job event', 'quantum job end'],
    ...['privacy sensitive mark', 'privacy sensitive unmark'],
    ...['qkd eve', 'qkd cut', 'qkd restore', 'alerts ack', 'alerts send-test'],
  ],
  "shows the node's own state, for which the ledger has no proof": [
    ...['status', 'auth token list', 'qkd status', 'source webhooks status', 'privacy retention status'],
    ...['alerts', 'alerts rules', 'keys list', 'ledger cbom'],
  ],
  'shows or copies entries without a verdict; test/cli/false-answers.long.test.ts edits them': [
    ...['watch', 'privacy sensitive show', 'alerts test', 'node backup', 'export tiles'],
    ...[
      'quantum circuit show',
      'quantum circuit log',
      'quantum circuit diff',
      'quantum job show',
      'quantum qubits',
    ],
  ],
  'replaces the keys of the only node; it signs through the code of "ledger member replace"': ['node rotate'],
}
