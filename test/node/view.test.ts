/** What a node tells the operator about itself. */
import assert from 'node:assert/strict'
import { opensslSuite } from '../../node/crypto/openssl.ts'
import { View } from '../../node/ledger/view.ts'

describe('the note of a node', () => {
  const viewOf = (stall: string | undefined) =>
    new View({
      name: 'alpha',
      store: {
        genesis: { parameters: { ledger: 'example.org/x' }, block: { id: '00' } },
        tip: { height: 0, size: 1 },
        members: { newest: { submitterByKeyId: new Map(), submitters: [] } },
      },
      network: { peers: () => [], releaseOf: () => undefined },
      pool: { size: 0 },
      epochs: { isActive: false },
      gateway: opensslSuite.signer('ML-DSA-65', new Uint8Array(32)),
      outbox: { size: 2 },
      lifecycle: {
        replica: {
          membership: { nodeByName: new Map(), validators: [], cosigners: 1, sequence: 0 },
          announcements: () => [],
          stall: { note: stall, isStalled: stall !== undefined },
          standing: 'member',
          role: 'leader',
        },
      },
      members: { standingIn: () => 'validator', recoveryNote: undefined },
      evidence: () => ({ accusations: [] }),
    } as never)

  it('names the unknown key of the gateway, also while the ledger makes no progress', () => {
    const gateway = /^The ledger does not know this node's gateway key.* \(2 waiting\)\./
    assert.match(viewOf(undefined).cluster.note!, gateway)
    const both = viewOf('Nobody leads.').cluster.note!
    assert.ok(both.startsWith('Nobody leads. '))
    assert.match(both.slice('Nobody leads. '.length), gateway)
  })
})
