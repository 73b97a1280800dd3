/** A verifier whose policy is more than 1,000 membership changes old. */
import assert from 'node:assert/strict'
import { rename, writeFile } from 'node:fs/promises'
import { writeProof } from '../../node/cli/proof-writer.ts'
import { opensslSuite } from '../../node/crypto/openssl.ts'
import { encodeUpdateFiles } from '../../src/light/update-files.ts'
import { type PolicyUpdate, readPolicyUpdate } from '../../src/light/updates.ts'
import { POLICY_UPDATES_BYTES_MAX } from '../../src/limits.ts'
import { Frontier } from '../../src/merkle/frontier.ts'
import { leafHash } from '../../src/merkle/hash.ts'
import { inclusionPath } from '../../src/merkle/proof.ts'
import { assembleCertificate } from '../../src/notes/certificate.ts'
import { signCosignature } from '../../src/notes/cosignature.ts'
import { qat, scratch } from '../cli/run-qat.ts'
import {
  ada,
  admin,
  ci,
  entry,
  Ledger,
  ORIGIN,
  policyOf,
  SET,
  SIGNED,
  submitterRecord,
  validator,
  validatorRecord,
} from '../proofs/ledger.ts'
import { envelope, sha256, TYPES } from '../proofs/signing.ts'

const CHANGES = 1_003

describe('a chain of more than 1,000 policy updates', function () {
  this.timeout(300_000)
  const { path } = scratch()
  const updates: PolicyUpdate[] = []
  let files: Record<string, Uint8Array>
  let ids: string[]

  before(async () => {
    // Signing in JavaScript, and hashing each tree anew, would take minutes.
    const signer = opensslSuite.signer('ML-DSA-44', sha256('cosigner ada'))
    const unchecked = { ...admin, sign: () => new Uint8Array(2_420) }
    const ledger = new Ledger()
    const [tree, nodes] = [new Frontier(), new Map()]
    const successor = validator('ada', 'successor')
    for (let sequence = 1; sequence <= CHANGES; sequence++) {
      const put =
        sequence === CHANGES
          ? validatorRecord(successor)
          : submitterRecord('ci', ci, { team: `team ${sequence}` })
      const leaf = envelope(
        TYPES.own('change'),
        { adminQuorum: 1, cosigners: 1, ledger: ORIGIN, put, sequence },
        unchecked,
      )
      const index = ledger.leaves.push(leaf) - 1
      for (const each of ledger.leaves.slice(tree.size))
        tree.append(leafHash(each), (level, at, hash) => nodes.set(`${level}/${at}`, hash))
      const checkpoint = { origin: ORIGIN, size: tree.size, root: tree.root() }
      const lines = await Promise.all(
        [ORIGIN, `${ORIGIN}/ada`].map((name) => signCosignature(signer, name, checkpoint, SIGNED)),
      )
      const hashes = inclusionPath(index, tree.size, (level, at) => nodes.get(`${level}/${at}`))
      updates.push(
        readPolicyUpdate(leaf, { index, path: hashes, checkpoint: assembleCertificate(checkpoint, lines) }),
      )
    }
    const places = ledger.block([entry({ id: 'first' }), entry({ id: 'second' })])
    const last = ledger.tree()
    const { content, entries } = last.set(places, last.lines([successor]))
    ids = entries.map(({ id }) => id)
    files = {
      [SET]: Buffer.from(content[SET]),
      policy: Buffer.from(policyOf([successor], 1, CHANGES)),
      ...encodeUpdateFiles(updates),
    }
    await writeFile(path('founding.policy'), policyOf([ada], 1))
  })
  const verify = (name: string) => qat(['verify', path(name), '--policy', path('founding.policy'), '--json'])

  it('is followed from a directory, an archive and a page', async () => {
    assert.deepEqual(Object.keys(files).slice(2), ['policy-updates', 'policy-updates.2'])
    for (const name of ['proof', 'proof.zip', 'proof.html']) {
      await writeProof(path(name), files, ids)
      const verdicts = (await verify(name)).json()
      assert.deepEqual(
        verdicts.map(({ ok, changes }) => [ok, changes?.length]),
        [
          [true, CHANGES],
          [true, CHANGES],
        ],
        name,
      )
    }
  })

  it('names a missing file', async () => {
    await writeProof(path('gap'), files, ids)
    await rename(path('gap/policy-updates.2'), path('gap/policy-updates.3'))
    const { code, stdout } = await verify('gap')
    assert.equal(code, 5)
    assert.match(stdout, /lacks the file policy-updates\.2/)
  })

  it('starts a new file before the size limit, too', () => {
    const large = { ...updates[0], leaf: new Uint8Array(65_000) }
    const sizes = Object.values(encodeUpdateFiles(new Array(600).fill(large))).map(({ length }) => length)
    assert.equal(sizes.length, 2)
    assert.ok(sizes[0] <= POLICY_UPDATES_BYTES_MAX)
  })
})
