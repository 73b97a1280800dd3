/** The worked example of a signed group (FORMATS.md, section 19). */
import { utf8 } from '../../src/bytes.ts'
import { genesisState } from '../../src/ledger/chain.ts'
import { createGenesis, foundingLimits } from '../../src/ledger/genesis.ts'
import { eventLeavesOf, groupPath, leavesOf, signGroup } from '../../src/ledger/group.ts'
import { GROUP_RULES } from '../../src/ledger/rules.ts'
import {
  ADA,
  ALICE,
  adminSigner,
  blockOn,
  CI,
  EVENT,
  LEDGER,
  nodeSigner,
  PARAMETERS,
  submitterSigner,
} from '../ledger/fixture.ts'
import { bundleIn, LEAF, treeOf } from './fixture.ts'

/** Leaves 5 to 7 are the events, 8 is their signature leaf, and 9 the seal. The bundle is that of leaf 6. */
export async function exampleGroup() {
  const parameters = { ...PARAMETERS, limits: foundingLimits(GROUP_RULES) }
  const genesis = await createGenesis(parameters, [ALICE, ADA, CI], [adminSigner])
  const events = [42, 43, 44].map((build) => utf8(JSON.stringify({ ...EVENT, id: `build-${build}` })))
  const group = await signGroup(events, LEDGER, submitterSigner, (length) =>
    Uint8Array.from({ length }, (_, i) => i),
  )
  const block = await blockOn(genesisState(genesis), leavesOf(group), {}, nodeSigner)
  const leaves = [...genesis.block.leaves, ...block.leaves]
  const { placed } = treeOf(leaves)
  const eventPath = groupPath(
    eventLeavesOf(group).map(({ hash }) => hash),
    1,
  )
  const records = {
    genesis: placed(0),
    group: { ...placed(8), eventPath },
    seal: placed(9),
    submitter: placed(LEAF.submitter),
  }
  return { leaves, bundle: await bundleIn(leaves, 6, records) }
}
