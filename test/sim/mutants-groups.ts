/** Mistakes in the rules for signed groups, and in what a node does with them. */
import type { Mutant } from './mutants.ts'

const HONEST = ['--groups', 'always', '--liars', '0', '--oldCopies', '0']
const LIAR = ['--groups', 'always', '--liars', '1']

export const GROUPS: readonly Mutant[] = [
  {
    why: 'takes event leaves without a signature leaf',
    file: 'src/ledger/group.ts',
    find: 'if (groupPlaceOf(envelope)) throw partial()',
    replace: '',
    flags: LIAR,
  },
  {
    why: 'takes an event of another group',
    file: 'src/ledger/group.ts',
    find: 'if (!isChecked && !equalBytes(rootOf(events), group.root))',
    replace: 'if (false)',
    flags: LIAR,
  },
  {
    why: 'takes an event leaf with a shifted position',
    file: 'src/ledger/group.ts',
    find: 'group?.position === position',
    replace: 'group !== undefined',
    flags: LIAR,
  },
  {
    why: 'takes an event leaf that names another signer than its group',
    file: 'src/ledger/group.ts',
    find: ' && keyid === signed.signatures[0]!.keyid',
    replace: '',
    flags: LIAR,
  },
  {
    why: 'checks no permission for an event leaf',
    file: 'src/ledger/chain.ts',
    find: '  checkPermission(submitter, claims,',
    replace: '  if (!groupPlaceOf(envelope)) checkPermission(submitter, claims,',
    flags: LIAR,
  },
  {
    why: 'takes a group before protocol version 3',
    file: 'src/ledger/chain.ts',
    find: 'if (rules >= GROUP_RULES) return',
    replace: 'if (rules >= EPOCH_RULES) return',
    flags: ['--groups', 'later'],
  },
  {
    why: 'answers for a grouped event with the index of the next leaf',
    file: 'node/ledger/intake/group-answers.ts',
    find: 'group.index - distance',
    replace: 'group.index - distance + 1',
    flags: HONEST,
  },
  {
    why: 'forgets a pending group at a restart',
    file: 'node/ledger/intake/pending-entries.ts',
    find: '.map((bytes) => decodePending(bytes))',
    replace: '.map((bytes) => decodePending(bytes)).filter(({ leaves }) => !leaves)',
    flags: HONEST,
  },
]
