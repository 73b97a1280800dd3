/** Acts with signed groups that no block may have. */
import { FRAME } from '../../../node/net/network.ts'
import { decodeEntry } from '../../../src/ledger/entry.ts'
import { encodeEntryBundle } from '../../../src/merkle/tiles.ts'
import { FALSE_GROUPS } from '../../../test/support/false-groups.ts'
import { ActFailed } from '../hostile/act-failed.ts'
import { reign } from '../hostile/reign.ts'
import { pause } from '../hostile/wait.ts'
import type { Act } from './act.ts'

/** Long enough for a block to become final, if the followers accept it. */
const REIGN_MS = 4_000

export const falseGroups: Act = {
  name: 'false-groups',
  description: 'It forwards every kind of false group, or reports it as overdue.',
  async run(member) {
    for (const [i, make] of Object.values(FALSE_GROUPS).entries()) {
      // A node closes the connection after a frame that breaks the protocol.
      await member.settle()
      member.wire.frames(
        i % 2 === 0 ? FRAME.forward : FRAME.late,
        encodeEntryBundle(await make(member.forge.groups)),
      )
      await pause(200)
    }
  },
}

export const partialGroupLeader = leaderWith('partial-group-leader', 'a partial group')
export const mixedGroupLeader = leaderWith('mixed-group-leader', 'an event of another group')
export const shiftedGroupLeader = leaderWith('shifted-group-leader', 'a group with a shifted position')
export const misnamedGroupLeader = leaderWith('misnamed-group-leader', 'a group that names another signer')

function leaderWith(name: string, flaw: keyof typeof FALSE_GROUPS): Act {
  return {
    name,
    description: `Elected, it proposes a block that has ${flaw}.`,
    async run(member) {
      const leaves = (await FALSE_GROUPS[flaw](member.forge.groups)).map((leaf) => decodeEntry(leaf))
      await reign(member, REIGN_MS, { adds: () => leaves.splice(0) })
      if (leaves.length > 0) throw new ActFailed('it lost leadership before it proposed the group')
    },
  }
}
