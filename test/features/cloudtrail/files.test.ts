/** Log files of any size, and hostile ones, and copies of a trail in a folder. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { createPublicKey } from 'node:crypto'
import { mkdtemp, rm, unlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { gzipSync } from 'node:zlib'
import fc from 'fast-check'
import { inflate } from '../../../node/sources/cloudtrail/files/inflate.ts'
import { openTrail } from '../../../node/sources/cloudtrail/files/open.ts'
import { readLogFile } from '../../../node/sources/cloudtrail/files/read-files.ts'
import { readPublicKeys, sha256Hex } from '../../../node/sources/cloudtrail/trail/digest.ts'
import { readName } from '../../../node/sources/cloudtrail/trail/names.ts'
import { RecordSplitter, type SplitRecord } from '../../../node/sources/cloudtrail/trail/split.ts'
import { verifyTrail } from '../../../node/sources/cloudtrail/verify-trail.ts'
import { recordEvent } from '../../../node/sources/common/cloudtrail-record.ts'
import {
  record,
  TestKey,
  type TrailObject,
  TrailWriter,
  writeObjects,
} from '../../../scripts/support/trail-writer.ts'
import { fromUtf8 } from '../../../src/bytes.ts'
import { type JsonObject, readValue } from '../../../src/json.ts'
import { readEvent } from '../../../src/ledger/event.ts'
import { bucketOf } from '../../support/memory-bucket.ts'

const HOUR = 3_600_000
const START = Date.parse('2026-03-01T00:00:00Z')

async function recordsOf(parts: Iterable<Uint8Array>): Promise<SplitRecord[]> {
  const splitter = new RecordSplitter()
  const found: SplitRecord[] = []
  await inflate(Readable.from(parts), (bytes) => void found.push(...splitter.push(bytes)))
  splitter.end()
  return found
}

describe('the log files of CloudTrail', () => {
  it('are split into records, wherever the parts end', () => {
    const texts = fc.string({ unit: fc.constantFrom('"', '\\', '{', '}', '[', ']', ',', 'ä', '\n') })
    const records = fc.array(
      fc.dictionary(texts, fc.oneof(texts, fc.array(texts), fc.dictionary(texts, texts))),
    )
    fc.assert(
      fc.property(records, fc.integer({ min: 1, max: 50 }), fc.constantFrom(0, 2), (given, size, indent) => {
        const bytes = Buffer.from(JSON.stringify({ Records: given }, null, indent))
        const splitter = new RecordSplitter()
        const found: string[] = []
        for (let at = 0; at < bytes.length; at += size) {
          found.push(
            ...splitter.push(bytes.subarray(at, at + size)).map((each) => fromUtf8(each as Uint8Array)),
          )
        }
        splitter.end()
        // JSON.parse of V8 13.6 confuses such names.
        const read = found.map((text) => readValue(text, Number))
        assert.equal(JSON.stringify(read), JSON.stringify(given))
      }),
      { numRuns: 200 },
    )
  })

  it('are refused with typed errors if they are hostile', async () => {
    const zeros = gzipSync(Buffer.alloc(2 ** 24))
    const whole = gzipSync(JSON.stringify({ Records: [record(1)] }))
    const nested = `{"Records":[{"a":${'['.repeat(2 ** 20)}`
    for (const [code, ...parts] of [
      ['bad-records', zeros],
      ['bad-records', gzipSync('{"Records":[1')],
      ['bad-records', gzipSync('{"Records":[{"a":]}]}')],
      ['bad-records', gzipSync(nested)],
      ['bad-records', gzipSync('{"Records":[{}')],
      ['bad-records', gzipSync('{"Records":[]}{')],
      ['bad-records', gzipSync(`{"Records":[{"a":"${'x'.repeat(2 ** 21)}`)],
      ['not-gzip', Buffer.from('{"Records":[]}')],
      ['not-gzip', whole.subarray(0, -9)],
      ['not-gzip', whole.subarray(0, -1)],
      ['not-gzip', whole.subarray(0, -8), Buffer.alloc(8)],
      ['not-gzip', Buffer.alloc(0)],
      ['not-gzip', Buffer.concat([whole.subarray(0, 40), Buffer.alloc(20), whole.subarray(60)])],
    ] as const) {
      await assert.rejects(recordsOf(parts), { code, name: 'TrailError' })
    }
    await assert.rejects(
      inflate(Readable.from([zeros]), () => {}, 2 ** 20),
      { code: 'too-large' },
    )
  })

  it('end with their compressed content, in parts of any length', async () => {
    const whole = gzipSync(JSON.stringify({ Records: [record(1)] }))
    const [invented, empty, zero] = [gzipSync('{"Records":[{}]}'), gzipSync(''), Buffer.alloc(1)]
    // With an extra field, a name and a comment.
    const header = Buffer.from('1f8b081c0000000000030200787861006200', 'hex')
    for (const length of [1, 7, 100, 10_000]) {
      const read = (...parts: Buffer[]) => {
        const all = Buffer.concat(parts)
        const count = Math.ceil(all.length / length)
        return recordsOf(Array.from({ length: count }, (_, i) => all.subarray(i * length, (i + 1) * length)))
      }
      assert.equal((await read(whole)).length, 1)
      assert.equal((await read(header, whole.subarray(10))).length, 1)
      for (const parts of [
        [whole, zero],
        [whole, zero, invented],
        [whole, invented],
        [whole, empty],
        [empty, whole],
        [whole, Buffer.from('text')],
        [whole, zero, whole.subarray(-8)],
      ])
        await assert.rejects(read(...parts), { code: 'appended' })
    }
  })

  it('give all other records if nobody can read some, and the digests of these', async () => {
    const unreadable = [
      '{"a":"\xff"}',
      '{"a":1,}',
      '{"a":"\\ud800"}',
      ...['null', '"a,]"', '[1,{"a":2}]'],
      `{"a":"${'x'.repeat(2 ** 21)}"}`,
      `{"a":${'['.repeat(200_000)}${']'.repeat(200_000)}}`,
    ].map((text) => Buffer.from(text, 'latin1'))
    const [first, last] = [1, 2].map((number) => Buffer.from(JSON.stringify(record(number))))
    const records = [first!, ...unreadable, last!].flatMap((each) => [Buffer.from(','), each]).slice(1)
    const bytes = gzipSync(Buffer.concat([Buffer.from('{"Records":['), ...records, Buffer.from(']}')]))
    const trail = new TrailWriter({ key: new TestKey() })
    const { key } = trail.log(START, [])
    const place = bucketOf([{ key, bytes }])
    const events: JsonObject[] = []
    const read = await readLogFile(place, { ...readName(key)!, key }, (event) => void events.push(event))
    assert.equal(read?.problem, undefined)
    for (const event of events) readEvent({ time: '2026-03-01T00:00:00Z', ...event })
    assert.deepEqual(
      events.map(({ id }) => id),
      [record(1).eventID, ...unreadable.map(sha256Hex), record(2).eventID],
    )
  })

  it('pass on errors of the place as they are', async () => {
    const broken = Readable.from(
      (async function* () {
        yield gzipSync('{').subarray(0, 5)
        throw new Error('connection lost')
      })(),
    )
    await assert.rejects(inflate(broken), /^Error: connection lost$/)
  })

  it('become events without personal data and secrets, in all versions of the format', () => {
    for (const fields of [
      {},
      { eventVersion: '1.03', eventCategory: undefined, recipientAccountId: undefined },
      { eventType: 'AwsServiceEvent', userIdentity: { invokedBy: 'AWS Internal' } },
      { resources: [{ type: 'AWS::S3::Object', ARN: 'arn:aws:s3:::web/canary' }] },
      {
        userIdentity: {
          type: 'FederatedUser',
          principalId: '111122223333:canary',
          sessionContext: { sessionIssuer: { type: 'IAMUser', arn: 'arn:aws:iam::1:user/canary' } },
        },
      },
      { eventID: undefined, eventName: 'a b', awsRegion: 7, resources: 'canary' },
    ]) {
      const event = recordEvent(record(1, fields))
      readEvent(event)
      assert.doesNotMatch(JSON.stringify(event), /canary|ada@|192\.0\.2|ASIA/i)
    }
  })
})

describe('the check of a trail in a folder', () => {
  const key = new TestKey()
  const keys = readPublicKeys(Buffer.from(key.list))
  let folder = ''
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'qat-trail-'))
  })
  after(() => rm(folder, { recursive: true, force: true }))

  const check = async (since?: string) => {
    const how = { keys, onProgress: () => {}, ...(since !== undefined && { since }) }
    const { findings, ...rest } = await verifyTrail(await openTrail(folder), how)
    return { ...rest, found: findings.map(({ kind, subject }) => `${kind} ${subject}`).sort() }
  }

  it('names each file that was changed, removed or added', async () => {
    const objects: TrailObject[] = []
    for (const options of [
      {},
      { region: 'us-east-1' },
      { account: '444455556666', organization: 'o-acme' },
    ]) {
      const trail = new TrailWriter({ key, prefix: 'acme/', ...options })
      for (let hour = 0; hour < 30; hour++) {
        const from = START + hour * HOUR
        trail.digest(from, [trail.log(from + HOUR / 2, [record(hour)])])
      }
      objects.push(...trail.objects)
    }
    await writeObjects(folder, objects)
    await writeFile(join(folder, 'notes.txt'), 'other files do not matter')
    const { unsigned, open, ...clean } = await check()
    assert.deepEqual(clean, { ok: true, areas: 3, digests: 90, files: 90, uncovered: [], found: [] })
    assert.deepEqual([unsigned.length, open.length], [3, 3])
    assert.deepEqual((await check('2026/03/02')).found, [])

    const [changed, , removed, , , unnamed, damaged, , longer] = objects.slice(10)
    const added = {
      ...objects[40]!,
      key: objects[40]!.key.replace(/_\w{16}\.json/, '_0000000000000000.json'),
    }
    const foreign = { ...added, key: added.key.replace(/[^/]+$/, 'copy (1).json.gz') }
    await writeObjects(folder, [added, foreign, { ...changed!, bytes: gzipSync('{"Records":[]}') }])
    await writeObjects(folder, [{ ...damaged!, bytes: damaged!.bytes.subarray(3) }])
    await writeObjects(folder, [{ ...longer!, bytes: Buffer.concat([longer!.bytes, Buffer.alloc(1)]) }])
    await unlink(join(folder, removed!.key))
    await unlink(join(folder, unnamed!.key))
    const { found, ok } = await check()
    const pathOf = ({ key }: TrailObject) => key.slice('acme/'.length)
    const expected = [
      `file-changed ${pathOf(changed!)}`,
      `file-changed ${pathOf(longer!)}`,
      `file-missing ${pathOf(removed!)}`,
      `digest-missing ${pathOf(unnamed!)}`,
      `file-unreadable ${pathOf(damaged!)}`,
      `file-unlisted ${pathOf(added)}`,
      `file-unlisted ${pathOf(foreign)}`,
    ]
    assert.deepEqual([ok, found], [false, expected.sort()])
  })

  it('does not take a copy for true in which no digest has a signature', async () => {
    const copy = await mkdtemp(join(folder, 'forged-'))
    const trail = new TrailWriter({ key })
    for (let hour = 0; hour < 3; hour++) {
      const from = START + hour * HOUR
      trail.digest(from, [trail.log(from + HOUR / 2, [record(hour)])])
      // So the next digest does not name this one.
      trail.stop()
    }
    await writeObjects(copy, trail.objects)
    const how = { keys, onProgress: () => {} }
    const { ok, findings, open } = await verifyTrail(await openTrail(copy), how)
    assert.deepEqual([ok, findings, open.length], [false, [], 3])
    await rm(copy, { recursive: true })
  })

  /** Three hours of one region, in the order log file, digest, log file and so on. */
  const hoursOf = (options = {}) => {
    const trail = new TrailWriter({ key, ...options })
    for (let hour = 0; hour < 3; hour++)
      trail.digest(START + hour * HOUR, [trail.log(START + (hour + 0.5) * HOUR, [record(hour)])])
    return trail.objects
  }
  const checkCopy = async (objects: readonly TrailObject[]) => {
    const copy = await mkdtemp(join(folder, 'copy-'))
    await writeObjects(copy, objects)
    const report = await verifyTrail(await openTrail(copy), { keys, onProgress: () => {} })
    await rm(copy, { recursive: true })
    return { ...report, kinds: report.findings.map(({ kind }) => kind) }
  }
  const edited = (log: TrailObject) => ({ ...log, bytes: gzipSync('{"Records":[]}') })

  it('does not let one region vouch for another whose digests were removed', async () => {
    const other = hoursOf({ region: 'us-east-1' })
    assert.equal((await checkCopy([...hoursOf(), ...other])).ok, true)
    const { ok, uncovered } = await checkCopy([...hoursOf(), edited(other[0]!), other[2]!, other[4]!])
    assert.deepEqual([ok, uncovered], [false, [readName(other[0]!.key)!.area]])
  })

  it('names a file with appended data although no digest lists it yet', async () => {
    const objects = hoursOf().slice(0, -1)
    assert.equal((await checkCopy(objects)).ok, true)
    const last = objects.pop()!
    const bytes = Buffer.concat([last.bytes, Buffer.alloc(1), edited(last).bytes])
    const { ok, kinds } = await checkCopy([...objects, { ...last, bytes }])
    assert.deepEqual([ok, kinds], [false, ['file-changed']])
  })

  it('does not take a copy further down for the file itself', async () => {
    const [first, ...others] = hoursOf()
    const hidden = { ...first!, key: first!.key.replace(/\d{4}\/\d\d\/\d\d\/[^/]+$/, `z/${first!.key}`) }
    assert.deepEqual((await checkCopy([edited(first!), hidden, ...others])).kinds, [
      'file-changed',
      'file-unlisted',
    ])
    assert.deepEqual((await checkCopy([hidden, ...others])).kinds, ['file-missing', 'file-unlisted'])
    assert.equal((await checkCopy(hoursOf({ prefix: 'CloudTrail/prod/' }))).ok, true)
  })

  it('finds the accounts beside a folder with the name CloudTrail', async () => {
    const [first, ...others] = hoursOf({ account: '444455556666', organization: 'o-acme' })
    const decoy = { ...first!, key: 'AWSLogs/o-acme/CloudTrail/notes.txt' }
    const { kinds } = await checkCopy([...hoursOf(), decoy, edited(first!), ...others])
    assert.deepEqual(kinds, ['file-changed'])
  })

  it('names archived files, and checks the others', async () => {
    const trail = new TrailWriter({ key })
    const logs = [0, 1, 2].map((hour) => trail.log(START + (hour + 0.5) * HOUR, [record(hour)]))
    const digests = logs.map((log, hour) => trail.digest(START + hour * HOUR, [log]))
    const archived = new Set([logs[0]!.key, digests[1]!.key])
    const report = await verifyTrail(bucketOf(trail.objects, archived), { keys, onProgress: () => {} })
    assert.equal(report.ok, false)
    assert.deepEqual(
      report.findings.map(({ kind, subject }) => `${kind} ${subject}`).sort(),
      [...archived].map((path) => `file-unavailable ${path}`).sort(),
    )
  })

  it('names files of Insights that it cannot read, although no digest must list them', async () => {
    const objects = hoursOf()
    const { key: name, bytes } = objects[0]!
    const insight = { ...objects[0]!, key: name.replaceAll('CloudTrail', 'CloudTrail-Insight') }
    assert.equal((await checkCopy([...objects, insight])).ok, true)
    const damaged = await checkCopy([...objects, { ...insight, bytes: bytes.subarray(0, 20) }])
    assert.deepEqual([damaged.ok, damaged.kinds], [false, ['file-unreadable']])
    const bucket = bucketOf([...objects, insight], new Set([insight.key]))
    const { ok, findings } = await verifyTrail(bucket, { keys, onProgress: () => {} })
    assert.deepEqual([ok, findings.map(({ kind }) => kind)], [false, ['file-unavailable']])
  })

  it('takes public keys in both forms', () => {
    const [{ Value, Fingerprint }] = JSON.parse(key.list).PublicKeyList
    const expected = createPublicKey({ key: Buffer.from(Value, 'base64'), format: 'der', type: 'pkcs1' })
    const spki = expected.export({ format: 'der', type: 'spki' }).toString('base64')
    const list = JSON.stringify({ publicKeyList: [{ Value: spki, Fingerprint }] })
    assert.ok(readPublicKeys(Buffer.from(list)).get(Fingerprint)!.key.equals(expected))
  })

  it('does not wait for a pipe', async () => {
    const pipe = join(folder, 'pipe')
    execFileSync('mkfifo', [pipe])
    assert.equal(await (await openTrail(folder)).open('pipe'), undefined)
  })

  it('says what is wrong with a place that has no trail', async () => {
    const empty = await mkdtemp(join(folder, 'empty-'))
    const how = { keys, onProgress: () => {} }
    await assert.rejects(verifyTrail(await openTrail(empty), how), /no CloudTrail files at/)
    await assert.rejects(openTrail(join(folder, 'absent')), /there is no such file/)
  })
})
