/** The certifier of one validator of four, while the other three are silent. */
import assert from 'node:assert/strict'
import { SignerError } from '../../node/crypto/signer-program.ts'
import { StallDetector } from '../../node/ledger/ordering/stall-detector.ts'
import { createLogger } from '../../node/platform/logger.ts'
import type { Signer } from '../../src/crypto/suite.ts'
import { cosignerName } from '../../src/ledger/membership.ts'
import { assembleCertificate } from '../../src/notes/certificate.ts'
import { printCheckpoint } from '../../src/notes/checkpoint.ts'
import { claimedTime, signCosignature } from '../../src/notes/cosignature.ts'
import { parseNote, printNote } from '../../src/notes/note.ts'
import { blockOn, cosigner, LEDGER, signerOf, TIME } from '../ledger/fixture.ts'
import { certifying } from './certifying.ts'

describe('a validator whose peers are silent', () => {
  const logger = createLogger('test', 'silent')

  it('signs nothing before it may join', async () => {
    const { certifier, published } = await certifying({}, false)
    certifier.startRound()
    await certifier.idle()
    assert.deepEqual(published, [])
    certifier.allowSigning()
    certifier.startRound()
    await certifier.idle()
    assert.notDeepEqual(published, [])
  })

  it('repeats a round that was lost, also when its clock has been set back', async () => {
    const { certifier, time, published } = await certifying()
    certifier.startRound()
    await certifier.idle()
    time.now -= 3_600_000
    certifier.startRound()
    await certifier.idle()
    assert.equal(published.length, 1)
    time.elapsed += 600
    certifier.startRound()
    await certifier.idle()
    assert.equal(published.length, 2)
  })

  it('makes entries final while a slow disk keeps it behind the newest certificate', async () => {
    const [{ certifier, store }, { store: ahead }] = [
      await certifying({}, false),
      await certifying({}, false),
    ]
    const blocks = []
    for (let i = 0; i < 3; i++) {
      blocks.push({ block: await blockOn(ahead.state, []), entries: [] })
      await ahead.chain.apply(blocks.slice(-1))
      const checkpoint = { origin: LEDGER, size: ahead.tip.size, root: ahead.tip.root }
      const sign = (seed: number, name: string) =>
        signCosignature(signerOf('ML-DSA-44', seed), name, checkpoint, TIME / 1_000)
      const lines = ['bob', 'cleo', 'dan'].map((name, j) => sign(21 + 2 * j, cosignerName(LEDGER, name)))
      await certifier.receiveCertificate(
        assembleCertificate(checkpoint, await Promise.all([sign(21, LEDGER), ...lines])),
      )
    }
    await certifier.idle()
    for (const block of blocks) {
      await store.chain.apply([block])
      certifier.applied()
      await certifier.idle()
      assert.equal(certifier.size, store.tip.size)
    }
  })

  it('signs nothing after it is stopped, also in a round that has begun', async () => {
    const { certifier, store, published } = await certifying()
    certifier.startRound()
    certifier.stop()
    certifier.startRound()
    await certifier.idle()
    assert.deepEqual(published, [])
    assert.equal((await store.promises.cosigned())?.size ?? 0, 0)
  })

  it('detects an old store by a cosignature of its own that the store lacks', async () => {
    const forgotten: number[] = []
    const { certifier, store } = await certifying({ onForgotten: (size) => forgotten.push(size) }, false)
    const { size, root } = store.tip
    const noteOf = async (signer: Signer, name: string, size: number) => {
      const checkpoint = { origin: LEDGER, size, root }
      const line = await signCosignature(signer, cosignerName(LEDGER, name), checkpoint, TIME / 1_000)
      return printNote({ text: printCheckpoint(checkpoint), signatures: [line] })
    }
    await certifier.receive(await noteOf(signerOf('ML-DSA-44', 21), 'bob', size + 7))
    assert.deepEqual(forgotten, [])
    await certifier.receive(await noteOf(cosigner, 'ada', size + 7))
    assert.deepEqual(forgotten, [size + 7])
    certifier.allowSigning()
    certifier.startRound()
    await certifier.idle()
    await certifier.receive(await noteOf(cosigner, 'ada', size))
    assert.deepEqual(forgotten, [size + 7], 'what it knows that it has signed')
  })

  it('reports after a while whose cosignatures are missing, and that there is no leader', async () => {
    const { certifier, time } = await certifying()
    let leader: string | undefined = 'ada'
    const stalls = new StallDetector({
      name: 'ada',
      certifier,
      network: { peers: () => ['bob'] },
      clock: { elapsed: () => time.elapsed },
      logger,
      leader: () => leader,
      clocks: { note: undefined },
      signing: { note: undefined },
      configuration: () => ({ voters: ['ada', 'bob', 'cleo', 'dan'], quorum: 3 }),
    })
    certifier.startRound()
    await certifier.idle()
    stalls.check()
    assert.equal(stalls.note, undefined)
    time.elapsed += 10_000
    stalls.check()
    assert.equal(
      stalls.note,
      'Ordered entries do not become final. That requires 3 cosignatures; ada signed. Missing: bob, cleo, dan.',
    )
    leader = undefined
    stalls.check()
    time.elapsed += 10_000
    stalls.check()
    assert.equal(
      stalls.note,
      'Nobody leads, so nothing is ordered. That requires 3 of 4 validators; this node reaches bob, and not cleo, dan. ' +
        'Start those that are down, or repair the network. If they have moved, name their addresses under "peers" in qat.yaml.',
    )
  })

  it('reports that a change waits for the cosignatures of the earlier validators', () => {
    let elapsed = 0
    const uncertified = {
      size: 9,
      boundary: true,
      quorum: 2,
      signed: ['ada'],
      missing: ['bob', 'cleo'],
      elsewhere: [],
    }
    const certifier = { size: 7, uncertified }
    const stalls = new StallDetector({
      name: 'ada',
      certifier,
      network: { peers: () => [] },
      clock: { elapsed: () => elapsed },
      logger,
      leader: () => 'ada',
      clocks: { note: undefined },
      signing: { note: undefined },
      configuration: () => ({ voters: ['ada'], quorum: 1 }),
    })
    stalls.check()
    elapsed = 6_000
    stalls.check()
    // Something became final: the patience begins anew.
    certifier.size = 8
    stalls.check()
    elapsed = 12_000
    stalls.check()
    assert.equal(stalls.note, undefined)
    elapsed = 16_000
    stalls.check()
    assert.match(stalls.note ?? '', /2 of the validators from before the change; ada signed.*: bob, cleo\.$/)
  })

  it('names the validators with another tree when neither side can reach a quorum', async () => {
    const { certifier, time, store } = await certifying()
    const stalls = new StallDetector({
      name: 'ada',
      certifier,
      network: { peers: () => ['bob', 'cleo', 'dan'] },
      clock: { elapsed: () => time.elapsed },
      logger,
      leader: () => 'ada',
      clocks: { note: undefined },
      signing: { note: undefined },
      configuration: () => ({ voters: ['ada', 'bob', 'cleo', 'dan'], quorum: 3 }),
    })
    certifier.startRound()
    stalls.check()
    time.elapsed += 10_000
    const other = { origin: LEDGER, size: store.tip.size, root: new Uint8Array(32).fill(7) }
    for (const [i, name] of ['bob', 'cleo'].entries()) {
      stalls.check()
      assert.match(stalls.note ?? '', /^Ordered entries do not become final/)
      const signer = signerOf('ML-DSA-44', 21 + 2 * i)
      const line = await signCosignature(signer, cosignerName(LEDGER, name), other, TIME / 1000)
      const note = printNote({ text: printCheckpoint(other), signatures: [line] })
      assert.equal(await certifier.receive(note), 'accept')
      await certifier.idle()
    }
    assert.deepEqual(certifier.uncertified?.elsewhere, ['bob', 'cleo'])
    stalls.check()
    assert.match(stalls.note ?? '', /differ from those that bob, cleo signed, and neither are final/)
  })

  describe('with a validator that claims absurd times', () => {
    const NAMES = ['bob', 'cleo', 'dan']
    const SECONDS = TIME / 1_000
    /** The newest block's seal; who is behind says that time. */
    const SEALED = SECONDS + 1
    const ABSURD = [1, SECONDS - 86_400, SECONDS + 86_400, 2 ** 53 - 1, 2n ** 64n - 1n]

    /** The checkpoint of the newest block, and the line of another validator, under its name or as the log. */
    function linesFor({ store }: Awaited<ReturnType<typeof certifying>>) {
      const { size, root } = store.tip
      const checkpoint = { origin: LEDGER, size, root }
      const lineOf = (name: string, time: number | bigint, asLog = false) => {
        const signer = signerOf('ML-DSA-44', 21 + 2 * NAMES.indexOf(name))
        return signCosignature(signer, asLog ? LEDGER : cosignerName(LEDGER, name), checkpoint, time)
      }
      type Line = Awaited<ReturnType<typeof lineOf>>
      const note = (...signatures: Line[]) => printNote({ text: printCheckpoint(checkpoint), signatures })
      return { checkpoint, lineOf, note }
    }

    it('makes its certificates without that line, and blames its signer but not the peer that forwards it', async () => {
      for (const time of ABSURD) {
        const blamed: string[] = []
        const here = await certifying({ misbehaved: (name) => blamed.push(name) })
        const { certifier } = here
        const { lineOf, note } = linesFor(here)
        certifier.startRound()
        await certifier.idle()
        const bad = note(await lineOf('bob', time), await lineOf('bob', time, true))
        assert.equal(await certifier.receive(bad, 'cleo'), 'ignore')
        assert.deepEqual(blamed, [])
        assert.equal(await certifier.receive(bad, 'bob'), 'ignore')
        assert.deepEqual(new Set(blamed), new Set(['bob']))
        for (const name of ['cleo', 'dan'])
          assert.equal(await certifier.receive(note(await lineOf(name, SECONDS)), name), 'accept')
        await certifier.idle()
        const { signatures } = parseNote(certifier.note!)
        assert.deepEqual(
          signatures.map(({ name }) => name),
          [LEDGER, ...['ada', 'cleo', 'dan'].map((name) => cosignerName(LEDGER, name))],
        )
        for (const line of signatures) assert.ok([SECONDS, SEALED].includes(claimedTime(line)))
      }
    })

    it('does not count such a line that came before the time was known', async () => {
      let latestMs: number | undefined
      const here = await certifying({ clocks: { sealTime: () => TIME, latest: () => latestMs } })
      const { certifier } = here
      const { lineOf, note } = linesFor(here)
      certifier.startRound()
      await certifier.idle()
      assert.equal(await certifier.receive(note(await lineOf('bob', SECONDS + 86_400)), 'bob'), 'accept')
      latestMs = TIME
      await certifier.receive(note(await lineOf('cleo', SECONDS)), 'cleo')
      await certifier.idle()
      assert.equal(certifier.note, undefined)
      await certifier.receive(note(await lineOf('dan', SECONDS)), 'dan')
      await certifier.idle()
      assert.ok(certifier.note)
    })

    it('cosigns nothing because of a log line with such a time', async () => {
      const here = await certifying()
      const { lineOf, note } = linesFor(here)
      await here.certifier.receive(note(await lineOf('bob', 2 ** 53 - 1, true)), 'bob')
      await here.certifier.idle()
      assert.deepEqual(here.published, [])
    })

    it('keeps no line of a certificate that the policy does not name: one could fill the proofs', async () => {
      const here = await certifying()
      const { checkpoint, lineOf } = linesFor(here)
      const good = [
        await lineOf('cleo', SECONDS, true),
        ...(await Promise.all(NAMES.map((name) => lineOf(name, SECONDS)))),
      ]
      const junk = { ...good[0]!, name: 'junk', signature: new Uint8Array(100_000) }
      await here.certifier.receiveCertificate(assembleCertificate(checkpoint, [...good, junk]))
      await here.certifier.idle()
      assert.equal(here.certifier.note, assembleCertificate(checkpoint, good))
    })

    it('forwards no cosignature that it has not verified, also if it has a line of that validator', async () => {
      const here = await certifying()
      const { lineOf, note } = linesFor(here)
      const line = await lineOf('bob', SECONDS)
      assert.equal(await here.certifier.receive(note(line)), 'accept')
      assert.equal(await here.certifier.receive(note(line)), 'accept')
      const signature = line.signature.with(-1, line.signature.at(-1)! ^ 1)
      assert.equal(await here.certifier.receive(note({ ...line, signature })), 'ignore')
    })

    it('takes a certificate without such a line, if that suffices', async () => {
      const blamed: string[] = []
      const here = await certifying({ misbehaved: (name) => blamed.push(name) })
      const { certifier } = here
      const { checkpoint, lineOf } = linesFor(here)
      const good = [
        await lineOf('cleo', SECONDS, true),
        ...(await Promise.all(NAMES.map((name) => lineOf(name, SECONDS)))),
      ]
      const absurd = await lineOf('bob', 2n ** 64n - 1n)
      const needed = assembleCertificate(checkpoint, good.with(1, absurd))
      await assert.rejects(certifier.receiveCertificate(needed), { code: 'bad-time' })
      const asLog = await lineOf('bob', 2 ** 53 - 1, true)
      await certifier.receiveCertificate(assembleCertificate(checkpoint, [...good, asLog]))
      await certifier.idle()
      assert.equal(certifier.note, assembleCertificate(checkpoint, good))
      assert.deepEqual(blamed, [])
    })

    it("blames nobody if its own clock is wrong, and uses the others' clocks", async () => {
      for (const hours of [-100, 100]) {
        const blamed: string[] = []
        const here = await certifying({
          now: () => TIME + 3_600_000 * hours,
          clocks: { sealTime: () => TIME, latest: () => TIME },
          misbehaved: (name) => blamed.push(name),
        })
        const { certifier } = here
        const { lineOf, note } = linesFor(here)
        certifier.startRound()
        for (const name of NAMES)
          assert.equal(await certifier.receive(note(await lineOf(name, SECONDS)), name), 'accept')
        await certifier.idle()
        const { signatures } = parseNote(certifier.note!)
        for (const line of signatures) assert.ok([SECONDS, SEALED].includes(claimedTime(line)))
        assert.deepEqual(blamed, [])
      }
    })

    it('rejects only impossible times while it cannot tell whose clock is wrong', async () => {
      const here = await certifying({ clocks: { sealTime: () => TIME, latest: () => undefined } })
      const { lineOf, note } = linesFor(here)
      const { certifier } = here
      certifier.startRound()
      assert.equal(await certifier.receive(note(await lineOf('bob', SECONDS + 86_400)), 'bob'), 'accept')
      assert.equal(await certifier.receive(note(await lineOf('cleo', 2 ** 53 - 1)), 'cleo'), 'ignore')
    })

    it('makes the certificate of the others while its own signer refuses', async () => {
      const sign = async () => {
        throw new SignerError('signer-refused', 'The signer "hsm" refuses: not allowed')
      }
      const here = await certifying({ signer: { ...cosigner, sign } })
      const { lineOf, note } = linesFor(here)
      const lines = await Promise.all(NAMES.map((name) => lineOf(name, SECONDS)))
      await here.certifier.receive(note(await lineOf('bob', SECONDS, true), ...lines), 'bob')
      await here.certifier.idle()
      assert.equal(here.certifier.size, here.store.tip.size)
      assert.deepEqual(here.published, [])
    })

    it('signs nothing until it knows the time, and then signs by itself', async () => {
      let time: number | undefined
      const here = await certifying({ clocks: { sealTime: () => time, latest: () => time && TIME } })
      const { certifier } = here
      const { lineOf, note } = linesFor(here)
      const log = note(await lineOf('bob', SECONDS, true), await lineOf('bob', SECONDS))
      await certifier.receive(log, 'bob')
      certifier.startRound()
      await certifier.idle()
      assert.deepEqual(here.published, [])
      // Before the block was sealed it was not there to be signed.
      time = TIME - 3_600_000
      certifier.repeat()
      await certifier.idle()
      assert.ok(here.published.length > 0)
      const [own] = parseNote(here.published[0]!).signatures
      assert.equal(claimedTime(own!), SEALED)
    })

    it('logs that once for each validator, and then once a minute', async () => {
      const lines: object[] = []
      const quiet = createLogger('test', 'silent')
      const here = await certifying({
        logger: Object.assign(Object.create(quiet), { warn: (facts: object) => lines.push(facts) }),
      })
      const { lineOf, note } = linesFor(here)
      const bad = note(await lineOf('bob', 2 ** 53 - 1))
      for (let i = 0; i < 20; i++) await here.certifier.receive(bad, 'bob')
      assert.deepEqual(lines, [
        { validator: 'bob', code: 'bad-time', size: here.store.tip.size, seconds: 2 ** 53 - 1 },
      ])
    })
  })
})
