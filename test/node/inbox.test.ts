/** What a replica does with frames and requests of each kind. */
import assert from 'node:assert/strict'
import { ledgerMeters } from '../../node/ledger/meters/meters.ts'
import { Inbox, type InboxPorts } from '../../node/ledger/replica/inbox.ts'
import {
  decodeRequest,
  encodeRequest,
  isBriefRequest,
  type Request,
} from '../../node/ledger/wire/requests.ts'
import { FRAME, type FrameKind } from '../../node/net/network.ts'
import { createLogger } from '../../node/platform/logger.ts'
import { MemberHistory } from '../../node/store/records/member-history.ts'
import { fromUtf8 } from '../../src/bytes.ts'
import { RefusedError } from '../../src/errors.ts'
import { decodeSyncAnswer } from '../../src/light/sync.ts'
import { assembleCertificate } from '../../src/notes/certificate.ts'
import { parseCheckpoint } from '../../src/notes/checkpoint.ts'
import { parseNote } from '../../src/notes/note.ts'
import { exampleGenesis, refused } from '../ledger/fixture.ts'
import { noMeters } from '../sim/silent.ts'

const REQUESTS: readonly Request[] = [
  { kind: 'blocks', from: Number.MAX_SAFE_INTEGER, certified: 0 },
  { kind: 'branch', from: 3, height: 5, hash: 'ab'.repeat(32) },
  { kind: 'signatures' },
  { kind: 'read-index' },
]

describe('a request between nodes', () => {
  it('is read as it was written, and not with a byte more or less', () => {
    for (const request of REQUESTS) {
      const bytes = encodeRequest(request)
      assert.deepEqual(decodeRequest(bytes), request)
      assert.throws(() => decodeRequest(Uint8Array.of(...bytes, 0)), refused('trailing-bytes'))
      assert.throws(() => decodeRequest(bytes.subarray(0, -1)), refused('truncated'))
      assert.equal(isBriefRequest(bytes), request.kind === 'read-index')
    }
    assert.throws(() => decodeRequest(Uint8Array.of(9)), refused('bad-field'))
  })
})

const noteOf = (size: number) =>
  assembleCertificate({ origin: 'audit.example/payments', size, root: new Uint8Array(32) }, [
    { name: 'alice', keyId: '00000001', signature: Uint8Array.of(1) },
  ])

describe('the inbox of a replica', () => {
  async function inboxOf(takesFrames = true) {
    const { membership } = await exampleGenesis()
    const members = new MemberHistory(membership)
    const blamed: string[] = []
    const ports = {
      driver: { read: async () => ({ ok: true, height: 7 }) },
      network: { misbehaved: (peer: string, code: string) => blamed.push(`${peer} ${code}`) },
      membership: () => members.newest,
      store: {
        members,
        certificates: { at: async (size: number) => noteOf(size) },
        chain: {
          facts: async (height: number) => ({ size: 2 * height }),
          blockBytes: async (height: number) => Uint8Array.of(height),
        },
        tree: { inclusionPath: async () => [] },
      },
      certifier: { note: noteOf(20), receive: async (note: string) => parseNote(note) && 'accept' },
      gossip: {
        receiveBlock: async () => 'accept',
        receiveAnnouncement: async () => {
          throw new RefusedError('unknown-key', 'No member has this key.')
        },
      },
      logger: createLogger('test', 'silent'),
      metrics: ledgerMeters(noMeters),
      takesFrames: () => takesFrames,
    }
    return {
      inbox: new Inbox(ports as unknown as InboxPorts),
      blamed,
      members,
      alice: membership.validators[0]!,
    }
  }

  it('answers members, and tells strangers nothing but what is final', async () => {
    const { inbox, alice } = await inboxOf()
    const question = encodeRequest({ kind: 'read-index' })
    const { name, peerId } = alice
    assert.equal(fromUtf8(await inbox.request(name, question, peerId)), '{"height":7}')
    await assert.rejects(inbox.request('mallory', question, 'stranger'), { code: 'not-a-member' })
  })

  it('shows nothing to the old keys of a node that was recorded after their replacement', async () => {
    const { inbox, members, alice } = await inboxOf()
    const { name, peerId } = alice
    const lastFor = async (id: string, from: number, certified: number) => {
      const answer = await inbox.request(name, encodeRequest({ kind: 'blocks', from, certified }), id)
      const { certificate, blocks } = decodeSyncAnswer(answer)
      return [parseCheckpoint(parseNote(certificate).text).size, blocks.at(-1)?.[0]]
    }
    assert.deepEqual(await lastFor(peerId, 1, 0), [20, 10])
    const put = { ...alice, peerId: 'another' }
    const { cosigners, adminQuorum } = members.newest
    members.add({ ledger: 'audit.example/payments', sequence: 1, cosigners, adminQuorum, what: { put } }, 8)
    for (const certified of [0, 7, 8, 20]) assert.deepEqual(await lastFor(peerId, 1, certified), [8, 4])
    assert.deepEqual(await lastFor(peerId, 5, 8), [8, undefined])
    assert.deepEqual(await lastFor('another', 5, 8), [20, 10])
    const question = encodeRequest({ kind: 'read-index' })
    await assert.rejects(inbox.request(name, question, peerId), { code: 'not-a-member' })
    assert.ok(await inbox.request(name, question, 'another'))
  })

  it('blames the sender of a malformed frame, unless the replica takes no frames', async () => {
    const { inbox, blamed, alice } = await inboxOf()
    const halted = await inboxOf(false)
    for (const kind of [FRAME.raft, FRAME.forward, FRAME.forwardReply, FRAME.late] as FrameKind[]) {
      inbox.frame(alice.name, kind, Uint8Array.of(255))
      halted.inbox.frame(alice.name, kind, Uint8Array.of(255))
    }
    assert.equal(blamed.length, 4)
    assert.deepEqual(halted.blamed, [])
  })

  it('rejects invalid gossip, but ignores a signer that only other nodes may know yet', async () => {
    const { inbox, alice } = await inboxOf()
    const bytes = Uint8Array.of(255)
    assert.equal(await inbox.gossip(alice.name, 'blocks', bytes), 'accept')
    assert.equal(await inbox.gossip(alice.name, 'certificates', bytes), 'reject')
    assert.equal(await inbox.gossip(alice.name, 'announcements', bytes), 'ignore')
  })
})
