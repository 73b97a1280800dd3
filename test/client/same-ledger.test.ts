/** Which policies belong to the ledger with a fingerprint. */
import assert from 'node:assert/strict'
import { fingerprintMismatch, verifiedFirstPolicy } from '../../node/cli/same-ledger.ts'
import type { Target } from '../../node/client/rpc.ts'
import { toBase64, toHex } from '../../src/bytes.ts'
import type { Json } from '../../src/json.ts'
import { createGenesis, type Genesis } from '../../src/ledger/genesis.ts'
import type { Validator } from '../../src/ledger/member.ts'
import { policyOf } from '../../src/ledger/membership.ts'
import { firstPolicyOf, validatorsFingerprint } from '../../src/light/policy-history.ts'
import { encodePolicyUpdates } from '../../src/light/updates.ts'
import { parseCheckpoint } from '../../src/notes/checkpoint.ts'
import { parseNote } from '../../src/notes/note.ts'
import { printPolicy } from '../../src/notes/policy.ts'
import { LEDGER, PARAMETERS } from '../ledger/fixture.ts'
import { ADMINS, ChangingLedger, signerFor, validator } from '../light/changing-ledger.ts'

describe('an earlier policy', () => {
  /** A ledger whose only validator is replaced by `heir`. Nobody needs the heir's consent for that. */
  async function handedOver(founder: Validator, heir: Validator) {
    const admin = ADMINS[0]!
    const genesis: Genesis = await createGenesis(PARAMETERS, [admin, founder], [signerFor(admin.key)])
    const ledger = new ChangingLedger(genesis.membership, genesis.block.leaves)
    const update = await ledger.change({ put: heir })
    return { genesis, ledger, update, first: firstPolicyOf(genesis) }
  }
  type History = Awaited<ReturnType<typeof handedOver>>
  let real: History
  let foreign: History
  let present: string

  before(async () => {
    const heir = validator('ada', 60)
    real = await handedOver(validator('ada', 62), heir)
    foreign = await handedOver(validator('ada', 64), heir)
    present = printPolicy(policyOf(LEDGER, real.ledger.membership))
  })

  /** Shows this history, and the real ledger's newest certificate, which anybody can copy. */
  async function nodeWith({ genesis, update }: History): Promise<Target> {
    const { checkpoint, path } = await real.ledger.prove(0)
    const { origin, size, root } = parseCheckpoint(parseNote(checkpoint).text)
    const results: Record<string, (params: object) => Json> = {
      'genesis.get': () => ({ id: genesis.block.id, genesis: toBase64(genesis.block.bytes) }),
      'policy.updates': (params) => ({
        updates: toBase64(encodePolicyUpdates([update].slice((params as { since: number }).since))),
      }),
      'checkpoint.get': () => ({ note: checkpoint, origin, size, root: toBase64(root) }),
      'proof.inclusion': (params) => ({ ...params, hashes: path.map(toHex) }),
    }
    return { rpc: 'http://node.example', send: async ({ method, params }) => results[method]!(params) }
  }
  const mismatchOf = (history: History) =>
    fingerprintMismatch(history.first, validatorsFingerprint(present), () => nodeWith(history))

  it('of the same ledger is recognized by the hash of a later one', async () => {
    assert.equal(await mismatchOf(real), undefined)
    assert.equal(await verifiedFirstPolicy(await nodeWith(real), present), real.first)
  })

  it("of a foreign ledger is refused, although that has handed over to this ledger's keys", async () => {
    assert.match((await mismatchOf(foreign))!, /has not shown that it is from a time with other validators/)
    await assert.rejects(verifiedFirstPolicy(await nodeWith(foreign), present), { code: 'bad-inclusion' })
  })
})
