/** What the collector makes of logs: of lines that are not complete, of files that are replaced, and of personal data. */

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import {
  appendFile,
  copyFile,
  mkdir,
  readdir,
  readFile,
  readlink,
  rename,
  rm,
  symlink,
  truncate,
  writeFile,
} from 'node:fs/promises'
import { gzipSync } from 'node:zlib'
import { allLogFiles } from '../../../node/sources/collector/all-log-files.ts'
import { readLogs } from '../../../node/sources/collector/config.ts'
import { azureMonitor } from '../../../node/sources/collector/kinds/azure-monitor.ts'
import { keycloak } from '../../../node/sources/collector/kinds/keycloak.ts'
import { vault } from '../../../node/sources/collector/kinds/vault.ts'
import { LINE_BYTES_MAX, linesIn } from '../../../node/sources/collector/lines.ts'
import { logFiles } from '../../../node/sources/collector/log-files.ts'
import { isBefore } from '../../../node/sources/collector/log-names.ts'
import { verifyLog } from '../../../node/sources/collector/verify-log.ts'
import type { JsonObject } from '../../../src/json.ts'
import { scratch } from '../../cli/run-qat.ts'
import { EVENT } from '../../ledger/fixture.ts'
import { cpuMsOf } from '../../support/cpu-time.ts'
import { logOf } from '../../support/log-to-read.ts'

const sha256 = (text: string) => createHash('sha256').update(text).digest('hex')

async function all<T>(items: AsyncIterable<T>): Promise<T[]> {
  const found: T[] = []
  for await (const item of items) found.push(item)
  return found
}

describe('the lines of a log', () => {
  async function* inParts(text: string, length: number) {
    const bytes = Buffer.from(text)
    for (let at = 0; at < bytes.length; at += length) yield bytes.subarray(at, at + length)
  }

  it('are the same in parts of any length', async () => {
    const text = '{"a":"é"}\r\n\n[1]\n{"b":2}\n{"c"'
    for (let length = 1; length <= text.length; length++) {
      const lines = await all(linesIn(inParts(text, length), 100))
      assert.deepEqual(lines, [
        { text: '{"a":"é"}', record: { a: 'é' }, sha256: sha256('{"a":"é"}'), end: 112 },
        { text: '[1]', record: undefined, sha256: sha256('[1]'), end: 117 },
        { text: '{"b":2}', record: { b: 2 }, sha256: sha256('{"b":2}'), end: 125 },
      ])
    }
  })

  it('are complete without an end of line if they are whole objects', async () => {
    const [line] = await all(linesIn(inParts('{"a":1}', 3), 0))
    assert.deepEqual([line?.end, line?.sha256], [7, sha256('{"a":1}')])
    const [withEnd, ...more] = await all(linesIn(inParts('{"a":1}\r\n', 3), 0))
    assert.deepEqual([withEnd?.sha256, more], [sha256('{"a":1}'), []])
  })

  it('need bounded memory', async () => {
    async function* endless() {
      for (let i = 0; i < 40; i++) yield Buffer.alloc(2 ** 20, 'x')
      yield Buffer.from('\n{"a":1}\n')
    }
    const [long, next] = await all(linesIn(endless(), 0))
    assert.deepEqual([long?.record, long?.sha256], [undefined, sha256('x'.repeat(LINE_BYTES_MAX))])
    assert.deepEqual(next?.record, { a: 1 })
  })
})

describe('log files on the disk', () => {
  const { path } = scratch()
  const marksIn = async (place: string, since = '') => {
    const marks: Record<string, string | undefined> = {}
    for await (const file of logFiles(place, since)) {
      const log = await file.open()
      marks[file.name.slice(path().length + 1)] = log?.mark
      await log?.close()
    }
    return marks
  }

  it('are known again after they were renamed or copied, and others are not taken for them', async () => {
    await mkdir(path('rotated'))
    const place = path('rotated', 'audit.log')
    assert.deepEqual(await marksIn(place), {})
    await writeFile(path('rotated', 'audit.log'), '{"a":')
    assert.deepEqual(await marksIn(place), { 'rotated/audit.log': undefined })
    await appendFile(path('rotated', 'audit.log'), '1}\r\n')
    const { 'rotated/audit.log': mark } = await marksIn(place)
    assert.ok(mark)
    await appendFile(path('rotated', 'audit.log'), '{"b":1}\n')
    const old = 'audit-2026-03-01T07-00-00.000.log'
    await rename(path('rotated', 'audit.log'), path('rotated', old))
    await copyFile(path('rotated', old), path('rotated', 'audit.log.1'))
    const packed = gzipSync(await readFile(path('rotated', old)))
    await writeFile(path('rotated', 'audit.log.2.gz'), packed)
    await writeFile(path('rotated', 'audit.log'), '{"c":1}\n')
    await writeFile(path('rotated', 'audit-policy.log'), '{"d":1}\n')
    const { 'rotated/audit.log': fresh, ...others } = await marksIn(place)
    assert.deepEqual(others, {
      [`rotated/${old}`]: mark,
      'rotated/audit.log.1': mark,
      'rotated/audit.log.2.gz': mark,
    })
    for await (const file of logFiles(place, '')) {
      if (!file.name.endsWith('.gz')) continue
      const log = await file.open()
      const [line] = await all(linesIn(log!.read(9), 9))
      assert.deepEqual([line?.record, line?.end], [{ b: 1 }, 17])
      await log!.close()
    }
    assert.ok(fresh && fresh !== mark)
    await truncate(path('rotated', 'audit.log'))
    assert.equal((await marksIn(place))['rotated/audit.log'], undefined)
  })

  it('are found under the usual names of rotation, from a file and from a directory', async () => {
    const rotated = [
      ...['audit.log', 'audit.log.1', 'audit.log.2.gz', 'audit.log.gz', 'audit.log.old', 'audit.log.1.old'],
      ...['audit.log-20260301', 'audit.log-20260228.gz', 'audit.log-2026030107-1772348400'],
      ...['audit.log20260301', 'audit.log.1-2026030107.backup', 'audit.log.1.gz-2026030107.backup'],
      ...['audit.log.2026-03-01', 'audit.log.2026-03-01.1', 'audit.log.2026-03-01_07-00-00.gz'],
      ...[
        'audit.2026-03-01.log',
        'audit.1.log.gz',
        'audit_20260301.log',
        'audit-2026-03-01T07-00-00.000.log',
      ],
    ]
    const otherLogs = ['audit-policy.log', 'audit_2.log', 'auditor.log.1']
    await mkdir(path('names'))
    for (const name of [...rotated, ...otherLogs, 'audit.log.lock', 'audit.conf'])
      await writeFile(path('names', name), '')
    const namesIn = async (...from: string[]) =>
      (await all(logFiles(path(...from), ''))).map(({ name }) => name.slice(path('names').length + 1))
    assert.deepEqual(await namesIn('names', 'audit.log'), rotated.toSorted())
    assert.deepEqual(await namesIn('names'), [...rotated, ...otherLogs].sort())
  })

  it('are told apart if their first lines differ only after a long beginning, as those of Vault', async () => {
    const line = (id: number) =>
      `${JSON.stringify({ auth: { policies: 'x'.repeat(9_000) }, request: { id } })}\n`
    await mkdir(path('similar'))
    for (const id of [1, 2]) await writeFile(path('similar', `${id}.log`), line(id))
    const marks = Object.values(await marksIn(path('similar')))
    assert.equal(new Set(marks).size, 2)
  })

  it('are read after their first line was looked at, however long they are', async () => {
    const lines = Array.from({ length: 20_000 }, (_, number) => JSON.stringify({ number }))
    await mkdir(path('long'))
    await writeFile(path('long', 'audit.log'), lines.join('\n'))
    await writeFile(path('long', 'audit.log.1.gz'), gzipSync(lines.join('\n')))
    for await (const file of logFiles(path('long', 'audit.log'), '')) {
      const log = await file.open()
      assert.equal((await all(linesIn(log!.read(0), 0))).length, lines.length)
      await log!.close()
    }
  })

  it('do not hold up others if somebody puts a pipe or an endless link there', async () => {
    await mkdir(path('odd'))
    const swapped = path('odd', 'a.log')
    await writeFile(swapped, '{}\n')
    const [file] = await all(logFiles(path('odd'), ''))
    await rm(swapped)
    execFileSync('mkfifo', [swapped])
    assert.equal(await file!.open(), undefined)
    await symlink('b.log', path('odd', 'b.log'))
    await writeFile(path('odd', 'c.log'), '{}\n')
    const [link, next] = await all(logFiles(path('odd'), ''))
    await assert.rejects(link!.open(), /b\.log could not be read: /)
    const log = await next!.open()
    assert.ok(log?.mark)
    await log.close()
  })

  it('are closed if they cannot be unpacked', async function () {
    if (process.platform !== 'linux') return this.skip()
    const broken = path('broken.log.gz')
    await writeFile(broken, 'no gzip')
    const openFilesOf = async () => {
      const links = (await readdir('/proc/self/fd')).map((fd) =>
        readlink(`/proc/self/fd/${fd}`).catch(() => ''),
      )
      return (await Promise.all(links)).filter((name) => name === broken).length
    }
    const [file] = await all(logFiles(broken, ''))
    await assert.rejects(file!.open(), /could not be decompressed/)
    assert.equal(await openFilesOf(), 0)
  })

  it('are found below a folder, from a day on', async () => {
    for (const day of ['y=2025/m=12/d=31', 'y=2026/m=01/d=01', 'y=2026/m=01/d=02']) {
      await mkdir(path('copy', 'resourceId=', day, 'h=07'), { recursive: true })
      await writeFile(path('copy', 'resourceId=', day, 'h=07', 'PT1H.json'), '{}\n')
    }
    const place = path('copy')
    assert.equal(Object.keys(await marksIn(place)).length, 3)
    assert.equal(Object.keys(await marksIn(place, '2026-01-02')).length, 1)
    assert.equal(isBefore('resourceId=/y=2026/', '2026-01-02'), false)
    assert.equal(isBefore('resourceId=/SUBSCRIPTIONS/', '2026-01-02'), false)
    // As Google's log sinks name them.
    const activity = 'cloudaudit.googleapis.com/activity'
    assert.equal(isBefore(`/copy/${activity}/2026/01/01`, '2026-01-02'), true)
    assert.equal(isBefore(`/copy/${activity}/2026/01/02/08:00:00_08:59:59_S0.json`, '2026-01-02'), false)
    assert.equal(isBefore('resourceId=/SITES/2024/', '2026-01-02'), false)
  })
})

describe('the events of Vault', () => {
  it('say that a request has failed, wherever the line has the error', () => {
    const failed = (path: string, more: JsonObject) =>
      vault.happeningOf({ type: 'response', request: { path }, ...more }, 'https://vault').data.failed
    const inData = { response: { data: { error: 'hmac-sha256:00' } } }
    assert.equal(failed('secret/db', { error: 'permission denied' }), true)
    assert.equal(failed('auth/approle/login', inData), true)
    assert.equal(failed('auth/approle/login', { error: '' }), undefined)
    // A stored secret with a key of that name.
    assert.equal(failed('secret/db', inData), undefined)
  })
})

describe('the events of Keycloak', () => {
  it('are the same in the ECS format', () => {
    const [message, time] = ['type="LOGIN_ERROR", realmName="shop", userId="u1"', '2026-03-01T07:00:00.000Z']
    const plain = { timestamp: time, loggerName: 'org.keycloak.events', level: 'WARN', message }
    const ecs = { '@timestamp': time, 'log.logger': 'org.keycloak.events', 'log.level': 'WARN', message }
    const happening = keycloak.happeningOf(ecs, 'https://login')
    assert.equal(happening.type, 'org.keycloak.user.LOGIN_ERROR')
    assert.deepEqual(happening, keycloak.happeningOf(plain, 'https://login'))
  })

  it('do not hold up the node, however long a name is with which somebody tries to log in', () => {
    const message = `type="LOGIN_ERROR", realmName="shop", username="${'a'.repeat(100_000)}\\"`
    const cpuMs = cpuMsOf(() => {
      const { type } = keycloak.happeningOf({ loggerName: 'org.keycloak.events', message }, 'https://login')
      assert.equal(type, 'org.keycloak.user.LOGIN_ERROR')
    })
    assert.ok(cpuMs < 1_000)
  })
})

describe('the events of Azure Monitor', () => {
  const eventOf = (record: JsonObject) => azureMonitor.happeningOf(record, 'https://management.azure.com')

  // https://learn.microsoft.com/azure/azure-monitor/platform/activity-log-schema#schema-from-storage-account-and-event-hubs
  it('say who did what in the activity log, without personal data', () => {
    const event = eventOf({
      time: '2019-01-21T22:14:26.9792776Z',
      resourceId:
        '/SUBSCRIPTIONS/S1/RESOURCEGROUPS/MSSUPPORTGROUP/PROVIDERS/MICROSOFT.SUPPORT/SUPPORTTICKETS/1',
      operationName: 'microsoft.support/supporttickets/write',
      category: 'Write',
      resultType: 'Success',
      resultSignature: 'Succeeded.Created',
      durationMs: 2826,
      callerIpAddress: '111.111.111.11',
      correlationId: 'c776f9f4-36e5-4e0e-809b-c9b3c3fb62a8',
      identity: {
        authorization: {
          scope: '/subscriptions/s1',
          action: 'microsoft.support/supporttickets/write',
          evidence: { role: 'Subscription Admin', principalId: 'p1' },
        },
        claims: { name: 'John Smith', ipaddr: '111.111.1.111' },
      },
      level: 'Information',
      location: 'global',
      properties: { statusCode: 'Created', serviceRequestId: '50d5cddb', requestbody: '{"password":"x"}' },
    })
    assert.deepEqual(event, {
      source: 'https://management.azure.com/subscriptions/s1',
      type: 'com.azure.monitor.Write',
      subject: '/subscriptions/s1/resourcegroups/mssupportgroup/providers/microsoft.support/supporttickets/1',
      time: '2019-01-21T22:14:26.9792776Z',
      data: {
        operationName: 'microsoft.support/supporttickets/write',
        category: 'Write',
        correlationId: 'c776f9f4-36e5-4e0e-809b-c9b3c3fb62a8',
        resultType: 'Success',
        resultSignature: 'Succeeded.Created',
        durationMs: 2826,
        level: 'Information',
        identity: {
          authorization: {
            action: 'microsoft.support/supporttickets/write',
            evidence: { role: 'Subscription Admin', principalId: 'p1' },
          },
        },
        properties: { statusCode: 'Created' },
      },
    })
  })

  it('say who signed in to Entra ID, and who changed what there, by ids alone', () => {
    const resourceId = '/tenants/t1/providers/Microsoft.aadiam'
    const signIn = eventOf({
      time: '2026-03-01T07:00:00Z',
      resourceId,
      category: 'SignInLogs',
      resultType: '50126',
      resultDescription: 'Invalid username or password.',
      callerIpAddress: '192.0.2.9',
      identity: 'Jane Doe',
      Level: 4,
      location: 'DE',
      properties: {
        ...{ id: 's1', userId: 'u1', userPrincipalName: 'jane@acme.example', ipAddress: '192.0.2.9' },
        ...{ appId: 'a1', status: { errorCode: 50126, failureReason: 'x' }, location: { city: 'Ulm' } },
      },
    })
    assert.equal(signIn.source, 'https://management.azure.com/tenants/t1')
    assert.deepEqual(signIn.data, {
      category: 'SignInLogs',
      resultType: '50126',
      properties: { id: 's1', userId: 'u1', appId: 'a1', status: { errorCode: 50126 } },
      level: '4',
    })
    const audit = eventOf({
      resourceId,
      category: 'AuditLogs',
      properties: {
        activityDisplayName: 'Add member to role',
        initiatedBy: { user: { id: 'u1', userPrincipalName: 'jane@acme.example', ipAddress: '' } },
        targetResources: [
          { id: 'u2', type: 'User', displayName: 'Joe', modifiedProperties: [{ newValue: 'x' }] },
        ],
      },
    })
    assert.deepEqual(audit.data, {
      category: 'AuditLogs',
      properties: { activityDisplayName: 'Add member to role', initiatedBy: { user: { id: 'u1' } } },
      targets: [{ id: 'u2', type: 'User' }],
    })
  })

  it('exist for lines without any known field', () => {
    assert.deepEqual(eventOf({ resourceId: 7, category: [], properties: 'x' }), {
      source: 'https://management.azure.com',
      type: 'com.azure.monitor.record',
      subject: 'https://management.azure.com',
      time: undefined,
      data: {},
    })
  })
})

describe('the comparison of a log with the ledger', () => {
  const { path } = scratch()

  const LOG = '{"a":1}\n'
  const FORGED = '{"a":"forged"}'
  let made = 0
  /** Compares the files of a new folder with a ledger that has the line of LOG. */
  const compare = async (files: Record<string, string | Buffer>, from = '') => {
    const folder = path(`compared-${++made}`)
    await mkdir(folder)
    for (const [name, content] of Object.entries(files)) await writeFile(`${folder}/${name}`, content)
    const event = { ...EVENT, type: 'com.hashicorp.vault.request', data: { sha256: sha256(LOG.trim()) } }
    const ledger = await logOf([JSON.stringify(event)])
    return verifyLog(allLogFiles(`${folder}/${from}`, ''), ledger, () => {}, { reporters: ['ci'] })
  }

  it('names the files that it cannot read, and still compares the others', async () => {
    const files = { 'audit.log': LOG, 'audit.log.1.gz': 'no gzip', 'audit.log.2.xz': 'xz' }
    const { ok, lines, unreadable } = await compare(files, 'audit.log')
    assert.deepEqual([ok, lines, unreadable?.length], [false, 1, 2])
    assert.match(unreadable![0]!.because, /audit\.log\.1\.gz could not be decompressed/)
    assert.match(unreadable![1]!.because, /audit\.log\.2\.xz could not be read: only gzip/)
  })

  it('does not pass if a file is rotated away before it was read', async () => {
    await mkdir(path('moving'))
    const log = path('moving', 'audit.log')
    await writeFile(log, LOG)
    await writeFile(`${log}.1`, FORGED)
    const files = await all(logFiles(log, ''))
    await rename(`${log}.1`, `${log}.2`)
    const event = { ...EVENT, type: 'com.hashicorp.vault.request', data: { sha256: sha256(LOG.trim()) } }
    const ledger = await logOf([JSON.stringify(event)])
    const { ok, unreadable } = await verifyLog(files, ledger, () => {}, { reporters: ['ci'] })
    assert.deepEqual([ok, unreadable?.map(({ file }) => file)], [false, [`${log}.1`]])
  })

  const oneLine = () =>
    logOf([
      JSON.stringify({ ...EVENT, type: 'com.hashicorp.vault.request', data: { sha256: sha256(LOG.trim()) } }),
    ])
  const check = async (files) => verifyLog(files, await oneLine(), () => {}, { reporters: ['ci'] })
  /** Changes the directory when the check has got its first file, and has not read it yet. */
  async function* changing(from: string, change: () => Promise<void>) {
    let isFirst = true
    for await (const file of allLogFiles(from, '')) {
      if (isFirst) await change()
      isFirst = false
      yield file
    }
  }

  it('does not pass if a rotation shifts the names during the check', async () => {
    await mkdir(path('shifting'))
    const log = path('shifting', 'audit.log')
    await writeFile(log, LOG)
    await writeFile(`${log}.1`, `${FORGED}\n`)
    const rotate = async () => {
      await rm(`${log}.1`)
      await rename(log, `${log}.1`)
      await writeFile(log, '')
    }
    const { ok, unreadable } = await check(changing(log, rotate))
    assert.equal(ok, false)
    assert.match(unreadable![0]!.because, /rotated during the check/)
  })

  it('reads a file that appears during the check', async () => {
    await mkdir(path('growing'))
    await writeFile(path('growing', 'a.log'), LOG)
    const add = () => writeFile(path('growing', 'b.log'), `${FORGED}\n`)
    const { ok, absent, unreadable } = await check(changing(path('growing'), add))
    assert.deepEqual([ok, absent.length, unreadable], [false, 1, undefined])
  })

  it('names a link to a directory, unless its files are read under their own names', async () => {
    await mkdir(path('linked', 'march'), { recursive: true })
    await mkdir(path('outside'))
    await writeFile(path('linked', 'march', 'audit.log'), LOG)
    await symlink('march', path('linked', 'current'))
    await symlink('.', path('linked', 'loop'))
    assert.equal((await check(allLogFiles(path('linked'), ''))).ok, true)
    await symlink(path('outside'), path('linked', 'older'))
    const { ok, unreadable } = await check(allLogFiles(path('linked'), ''))
    assert.deepEqual([ok, unreadable?.map(({ file }) => file)], [false, [path('linked', 'older')]])
  })

  it('reads a compressed file that logrotate has set aside', async () => {
    const files = { 'audit.log': LOG, 'audit.log.1.gz-2026030107.backup': gzipSync(LOG) }
    const { ok, lines } = await compare(files, 'audit.log')
    assert.deepEqual([ok, lines], [true, 2])
  })

  it('names data after the last line end', async () => {
    for (const rest of [FORGED + FORGED, `${FORGED} x`, `\0${FORGED}`, 'text']) {
      const { ok, absent } = await compare({ 'audit.log': LOG + rest })
      assert.deepEqual([ok, absent.map((line) => line.sha256)], [false, [sha256(rest)]], rest)
    }
  })

  it('names a last line that was cut off, and does not fail for it', async () => {
    for (const rest of ['{"a":{"b":"\\"}}"}', '{"a":"\xc3', '\0\0']) {
      const { ok, incomplete } = await compare({ 'audit.log': Buffer.from(LOG + rest, 'latin1') })
      assert.deepEqual([ok, incomplete.length], [true, 1], rest)
    }
  })

  it('reads what follows zero bytes in a compressed file', async () => {
    for (const [count, zeros] of [
      [1, 1],
      [1, 200_000],
      [20_000, 1],
    ] as const) {
      const padded = Buffer.concat([gzipSync(LOG.repeat(count), { level: 0 }), Buffer.alloc(zeros)])
      const honest = await compare({ 'audit.log.gz': padded })
      assert.deepEqual([honest.ok, honest.lines], [true, count])
      const forged = gzipSync(`${FORGED}\n`.repeat(count), { level: 0 })
      const { ok, absent } = await compare({ 'audit.log.gz': Buffer.concat([padded, forged]) })
      assert.deepEqual([ok, absent.length], [false, count])
      const appended = compare({ 'audit.log.gz': Buffer.concat([padded, Buffer.from(FORGED)]) })
      const found = await appended.then(
        ({ ok, unreadable }) => [ok, unreadable?.[0]?.because],
        (error) => [false, error.message],
      )
      assert.match(String(found), /^false,.*could not be decompressed/)
    }
  })

  it('includes the files that logrotate has numbered or dated', async () => {
    for (const name of ['audit.log.1', 'audit.log-20260301', 'audit.log-2026-03-01.gz']) {
      const files = { 'audit.log': LOG, [name]: name.endsWith('.gz') ? gzipSync(FORGED) : FORGED }
      for (const from of ['', 'audit.log']) assert.equal((await compare(files, from)).absent.length, 1, name)
    }
    assert.equal((await compare({ 'audit.log': LOG, 'audit.log-notes': FORGED })).ok, true)
  })

  it('counts only events of the kinds of logs', async () => {
    const lines = ['{"a":1}', '{"a":2}']
    await writeFile(path('audit.log'), `${lines.join('\n')}\n`)
    const [ours, others] = lines.map((line, i) => {
      const data = { sha256: sha256(line) }
      return { ...EVENT, id: `${i}`, type: i === 0 ? 'com.azure.monitor.Write' : 'com.example.build', data }
    })
    const ledger = await logOf([ours, others].map((event) => JSON.stringify(event)))
    const { absent } = await verifyLog(logFiles(path('audit.log'), ''), ledger, () => {}, {
      reporters: ['ci'],
    })
    assert.deepEqual(
      absent.map((line) => line.sha256),
      [sha256(lines[1]!)],
    )
  })
})

describe('the configuration of the collector', () => {
  it('must name the cluster of a Kubernetes log', () => {
    const logs = [{ kind: 'kubernetes-audit', from: 'audit.log' }]
    assert.throws(() => readLogs('/node', { logs }), {
      code: 'folder-damaged',
      message: /logs\[0\].*"source"/,
    })
    const [log] = readLogs('/node', { logs: [{ ...logs[0]!, source: 'https://k8s.example' }] })
    assert.equal(log?.from, '/node/audit.log')
    // The ledger would never take such events.
    const named = [{ ...logs[0]!, source: 'our cluster' }]
    assert.throws(() => readLogs('/node', { logs: named }), /must be an address/)
  })
})
