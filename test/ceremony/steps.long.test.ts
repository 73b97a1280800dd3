/** A ceremony whose files pass through the hands of somebody who changes them, and whose steps are interrupted. */
import assert from 'node:assert/strict'
import { mkdir, mkdtemp, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { sharedFeatures } from '../../node/app/commands/feature-options.ts'
import { writeKeyFile } from '../../node/crypto/keyfile.ts'
import { opensslSuite } from '../../node/crypto/openssl.ts'
import { planQkd } from '../../node/features/qkd/commands/new-ledger.ts'
import { readKmeConfig } from '../../node/features/qkd/kme/config.ts'
import {
  acceptProposal,
  checkOwnPart,
  codeOf,
  describeShared,
  encodeProposal,
  joinCeremony,
  type MemberFile,
  type Proposal,
  proposeGenesis,
  readMemberFile,
  readProposal,
  TEAM_SUBMITTERS_MAX,
} from '../../node/folder/ceremony.ts'
import { readNodeFolder } from '../../node/folder/layout.ts'
import { fromUtf8, toBase64, utf8 } from '../../src/bytes.ts'
import { createGenesis } from '../../src/ledger/genesis.ts'
import type { Member, Submitter } from '../../src/ledger/member.ts'
import { signerOf } from '../ledger/fixture.ts'

const NAMES = ['alpha', 'bravo', 'charlie'] as const
const LEDGER = 'audit.example/payments'
const CI: Submitter = {
  kind: 'submitter',
  name: 'ci',
  team: 'bravo',
  key: signerOf('ML-DSA-65', 77).publicKey,
  sources: ['https://ci.example/*'],
  types: ['*'],
}

describe('a ceremony', function () {
  this.timeout(60_000)
  let root: string
  const sent = new Map<string, MemberFile>()
  let proposal: Proposal
  const dir = (name: string) => join(root, name)
  const node = (name: string, host = `${name}.example`) => ({
    name,
    team: name,
    host,
    rpcHost: '127.0.0.1',
    bind: '0.0.0.0',
    rpcPort: 8480,
    peerPort: 9480,
  })
  const joined = async (name: string, folder = dir(name), host?: string) => {
    const submitters = name === 'bravo' ? [CI] : []
    const features = name === 'charlie' ? [] : [planQkd({ mode: 'prefer' })]
    return readMemberFile(await joinCeremony(folder, { node: node(name, host), submitters, features }))
  }
  const propose = (teams: readonly MemberFile[], rules = {}, by = 'alpha') => {
    const files = teams.map((team) => ({ path: `${team.node.name}.member`, team }))
    return proposeGenesis(dir(by), files, { ledger: LEDGER, ...rules })
  }
  const accept = (name: string, given: Proposal, code: string) =>
    acceptProposal(dir(name), given, code, sharedFeatures())
  const asSent = async (given: Proposal) => readProposal(encodeProposal(given))

  before(async () => {
    root = await mkdtemp(join(tmpdir(), 'qat-ceremony-'))
    for (const name of NAMES) sent.set(name, await joined(name))
    proposal = await asSent(await propose([...sent.values()]))
  })
  after(() => rm(root, { recursive: true, force: true }))

  it('tells the others no private key, and keeps those of a team to itself', async () => {
    const text =
      fromUtf8(encodeProposal(proposal)) + (await readFile(join(dir('bravo'), 'sent.member'), 'utf8'))
    assert.doesNotMatch(text, /PRIVATE|"priv"/)
    for (const file of [
      'admin.key',
      'qkd-ca.key',
      'bravo/node.key',
      'bravo/cosigner.key',
      'bravo/qkd/kme.key',
    ]) {
      assert.equal((await stat(join(dir('bravo'), file))).mode & 0o777, 0o600, file)
    }
    assert.equal((await stat(dir('bravo'))).mode & 0o777, 0o700)
  })

  it('proposes what all teams have sent, and that no team alone decides', () => {
    const { membership, parameters } = proposal.genesis
    assert.deepEqual([parameters.ledger, membership.cosigners, membership.adminQuorum], [LEDGER, 3, 2])
    assert.deepEqual(
      [...proposal.teams].map(([name, { members }]) => [name, members.length]),
      [
        ['alpha', 3],
        ['bravo', 4],
        ['charlie', 3],
      ],
    )
  })

  it('can be joined again: the keys stay, and an old file is noticed', async () => {
    const again = await joined('bravo')
    assert.deepEqual(again.members, sent.get('bravo')!.members)
    const folder = dir('moved')
    const old = await joined('bravo', folder)
    const moved = await joined('bravo', folder, 'new.example')
    assert.deepEqual([moved.node.nodeKey, moved.node.url], [old.node.nodeKey, 'http://new.example:8480'])
    const outdated = await propose([old, sent.get('charlie')!])
    await assert.rejects(checkOwnPart(folder, outdated), { code: 'records-differ' })
    await assert.rejects(propose([old, moved]), { code: 'two-files' })
    await assert.rejects(joined('delta', folder), { code: 'folder-not-empty' })
  })

  it('can be joined again after a name that is too long', async () => {
    const wrong = { node: { ...node('echo'), team: 'x'.repeat(200) } }
    await assert.rejects(joinCeremony(dir('echo'), wrong), { code: 'bad-field' })
    assert.equal((await joined('echo')).node.team, 'echo')
  })

  it('goes on after an interrupted join, and does not fill the folder of something else', async () => {
    const folder = dir('cut')
    await mkdir(join(folder, 'delta'), { recursive: true })
    await writeFile(join(folder, 'sent.member'), '')
    await writeKeyFile(join(folder, 'delta', 'node.key'), 'ML-DSA-65', new Uint8Array(32).fill(9))
    await assert.rejects(checkOwnPart(folder, proposal), { code: 'not-joined' })
    const { nodeKey } = (await joined('delta', folder)).node
    assert.deepEqual(nodeKey, opensslSuite.signer('ML-DSA-65', new Uint8Array(32).fill(9)).publicKey)
    await mkdir(dir('other'))
    await writeFile(join(dir('other'), 'thesis.txt'), '')
    await assert.rejects(joined('delta', dir('other')), { code: 'folder-not-empty' })
    assert.deepEqual(await readdir(dir('other')), ['thesis.txt'])
  })

  describe('whose files are changed on the way', () => {
    /** A proposal with other records, signed by the admin of a team that helps. */
    const forged = async (change: (members: Member[]) => Member[]) => {
      const members = change([...proposal.genesis.membership.members])
      const signer = signerOf('ML-DSA-65', 99)
      const helper = members.map((member) =>
        member.name === 'admin-alpha' ? { ...member, key: signer.publicKey } : member,
      ) as Member[]
      const genesis = await createGenesis(proposal.genesis.parameters, helper, [signer])
      const { shared } = JSON.parse(fromUtf8(encodeProposal(proposal)))
      return readProposal(utf8(JSON.stringify({ genesis: toBase64(genesis.block.bytes), shared })))
    }

    it('refuses a list without the own team', async () => {
      const short = await propose([sent.get('bravo')!])
      await assert.rejects(checkOwnPart(dir('charlie'), short), { code: 'left-out' })
    })

    it('gives another code to who sees another key, and refuses for its owner', async () => {
      const twin = await joined('bravo', dir('twin'))
      const swapped = await propose([twin, sent.get('charlie')!])
      assert.equal(await checkOwnPart(dir('charlie'), swapped), 'charlie')
      await assert.rejects(checkOwnPart(dir('bravo'), swapped), { code: 'records-differ' })
      await assert.rejects(accept('charlie', swapped, await codeOf(proposal)), { code: 'codes-differ' })
      assert.equal((await readdir(dir('charlie'))).includes('genesis.block'), false)
    })

    it('gives another code for another rule', async () => {
      const lower = await propose([...sent.values()], { cosigners: 2, adminQuorum: 1 })
      const { cosigners, adminQuorum } = lower.genesis.membership
      assert.deepEqual([cosigners, adminQuorum], [2, 1])
      assert.notEqual(await codeOf(lower), await codeOf(proposal))
    })

    it('refuses further submitters of a team, further admins, and other limits', async () => {
      const more = { ...CI, name: 'ci2', key: signerOf('ML-DSA-65', 78).publicKey }
      const wider = await forged((members) =>
        members.flatMap((each) => (each.name === 'ci' ? [each, more] : [each])),
      )
      await assert.rejects(checkOwnPart(dir('bravo'), wider), { code: 'records-differ' })
      const king: Member = { kind: 'admin', name: 'king', team: 'bravo', key: more.key }
      await assert.rejects(
        forged((members) => [...members, king]),
        { code: 'bad-field' },
      )
      const { parameters, membership } = proposal.genesis
      const limits = { ...parameters.limits, clockSkewMs: 86_400_000 }
      const signer = signerOf('ML-DSA-65', 99)
      const members = membership.members.map((each) =>
        each.kind === 'admin'
          ? { ...each, key: signerOf('ML-DSA-65', each.name.length + 80).publicKey }
          : each,
      )
      members[2] = { ...(members[2] as Extract<Member, { kind: 'admin' }>), key: signer.publicKey }
      const genesis = await createGenesis({ ...parameters, limits }, members, [signer])
      await assert.rejects(asSent({ ...proposal, genesis }), { code: 'bad-genesis' })
    })

    it('refuses submitters that a node brings for another team, and more than genesis has room for', async () => {
      const bring = (name: string, submitters: Submitter[]) =>
        joinCeremony(dir(name), { node: node(name), submitters })
      const key = signerOf('ML-DSA-65', 78).publicKey
      // Invisible characters do not help.
      for (const team of ['alpha', 'delta\u00a0'])
        await assert.rejects(bring('delta', [{ ...CI, team, key }]), {
          code: 'bad-field',
          message: /delta.*ci/,
        })
      await assert.rejects(
        forged((members) => [...members, { ...CI, name: 'ci2', team: 'alpha', key }]),
        { code: 'bad-field', message: /ci2 for alpha/ },
      )
      const many = Array.from({ length: TEAM_SUBMITTERS_MAX + 1 }, (_, i) => ({
        ...CI,
        name: `ci-${i}`,
        team: 'delta',
        key: signerOf('ML-DSA-65', 100 + i).publicKey,
      }))
      await assert.rejects(bring('delta', many), { code: 'bad-field', message: /33 submitters/ })
      await bring('delta', many.slice(1))
      const patterns = Array.from({ length: 40 }, (_, i) => `${'x'.repeat(1_000)}${i}`)
      const long = { ...many[0]!, sources: patterns, types: patterns }
      await assert.rejects(bring('delta', [long]), { code: 'too-large', message: /record of ci-0/ })
    })

    it('refuses genesis from the future, in which no block could follow it', async () => {
      const { parameters, membership } = proposal.genesis
      const later = { ...parameters, time: Date.now() + 3_600_000 }
      const genesis = await createGenesis(later, membership.members, [signerOf('ML-DSA-65', 99)])
      await assert.rejects(asSent({ ...proposal, genesis }), { code: 'bad-genesis', message: /clocks/ })
    })

    it('refuses another KME for the own node, and parts that it does not know', async () => {
      const json = JSON.parse(fromUtf8(encodeProposal(proposal)))
      const changed = async (shared: object) => readProposal(utf8(JSON.stringify({ ...json, shared })))
      const { alpha, bravo } = json.shared
      const listening = await changed({ ...json.shared, bravo: { qkd: { ...bravo.qkd, ca: alpha.qkd.ca } } })
      await assert.rejects(checkOwnPart(dir('bravo'), listening), { code: 'records-differ' })
      const features = sharedFeatures()
      for (const part of [{ qkd: { ...bravo.qkd, ca: ['AAAA'] } }, { qkd: {} }, { magic: {} }]) {
        await assert.rejects(
          describeShared(await changed({ ...json.shared, charlie: part }), features),
          /ca|magic|KME/,
        )
      }
      await assert.rejects(changed({ alpha, bravo }), { code: 'bad-field' })
      await assert.rejects(changed({ ...json.shared, delta: {} }), { code: 'bad-field' })
    })
  })

  describe('that all teams accept', () => {
    it('ends with complete folders and one policy, also if a step was interrupted or is repeated', async () => {
      const code = await codeOf(proposal)
      for (const name of NAMES) await accept(name, proposal, code.replaceAll(' ', '-'))
      const genesis = join(dir('bravo'), 'bravo', 'genesis.block')
      await rm(genesis)
      await accept('bravo', proposal, code)
      const texts = await Promise.all(NAMES.map((name) => readFile(join(dir(name), 'policy'), 'utf8')))
      assert.equal(new Set(texts).size, 1)
      for (const name of NAMES) {
        const { config, genesis } = await readNodeFolder(join(dir(name), name))
        assert.deepEqual([config.name, genesis.block.id], [name, proposal.genesis.block.id])
      }
      const { peers } = await readKmeConfig(join(dir('alpha'), 'alpha', 'qkd', 'kme.json'))
      assert.deepEqual(
        peers.map(({ id, host, port }) => [id, host, port]),
        [['kme-bravo', 'bravo.example', 8680]],
      )
      const later = await propose([...sent.values()], { cosigners: 2 })
      await assert.rejects(accept('bravo', later, await codeOf(later)), { code: 'already-founded' })
      await assert.rejects(joined('bravo'), { code: 'already-founded' })
    })
  })
})
