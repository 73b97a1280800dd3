/** Certificates expire: the operator of a KME is warned before, and renews them without a restart. */
import assert from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connect } from 'node:tls'
import { QKD_EXPIRY } from '../../node/features/qkd/kme/config.ts'
import { createKme, KME_FILES } from '../../node/features/qkd/kme/create.ts'
import { renewCertificates } from '../../node/features/qkd/kme/renew.ts'
import type { QkdKey } from '../../node/links/key-provider.ts'
import { systemClock } from '../../node/platform/clock.ts'
import { TlsFiles } from '../../node/platform/tls-files.ts'
import { qat } from '../cli/run-qat.ts'
import { Kmes } from '../support/kmes.ts'

const DAY_MS = 86_400_000
const LEAF_DAYS = 825

describe('certificates of KMEs', function () {
  this.timeout(60_000)

  describe('on the disk', () => {
    let dir: string
    const made = Date.now()
    const place = { host: '127.0.0.1', port: 1 }
    const alpha = { sae: 'alpha', host: 'alpha.example', api: place, links: place, keysMax: 16 }
    const qkd = () => join(dir, 'qkd')
    const paths = () => ({
      ca: join(qkd(), KME_FILES.ca),
      cert: join(qkd(), KME_FILES.kmeCert),
      key: join(qkd(), KME_FILES.kmeKey),
    })
    beforeEach(async () => {
      dir = await mkdtemp(join(tmpdir(), 'qat-certificates-'))
      await createKme(dir, { ...alpha, dir: qkd() }, made)
    })
    afterEach(() => rm(dir, { recursive: true }))

    /** Opened that many days after the certificates were made, with what it logs. */
    const watched = async (days: number) => {
      const logged: string[] = []
      const log = (level: string) => (_facts: object, message: string) =>
        void logged.push(`${level}: ${message}`)
      const logger = { info: log('info'), warn: log('warn'), error: log('error') } as never
      const time = { now: made + days * DAY_MS }
      const clock = { ...systemClock, now: () => time.now, every: () => () => {} }
      const files = await TlsFiles.open({ paths: paths(), clock, logger, expiry: QKD_EXPIRY })
      return { files, logged, time }
    }

    it('are warned of 60, 30 and 7 days before their end, then daily', async () => {
      const { files, logged, time } = await watched(LEAF_DAYS - 61)
      assert.deepEqual([logged, files.endsAt], [[], made - (made % 1_000) + LEAF_DAYS * DAY_MS])
      const said = async (days: number) => {
        logged.length = 0
        time.now = made + days * DAY_MS
        await files.look()
        return logged.map((line) => line.slice(0, line.indexOf('.')))
      }
      const soon = (when: string) => [`warn: A certificate for QKD keys expires ${when}`]
      assert.deepEqual(await said(LEAF_DAYS - 59.9), soon('in 59 days'))
      assert.deepEqual(await said(LEAF_DAYS - 31), [])
      assert.deepEqual(await said(LEAF_DAYS - 29.9), soon('in 29 days'))
      assert.deepEqual(await said(LEAF_DAYS - 6.9), soon('in 6 days'))
      assert.deepEqual(await said(LEAF_DAYS - 6.1), [])
      assert.deepEqual(await said(LEAF_DAYS - 5.8), soon('in 5 days'))
      assert.deepEqual(await said(LEAF_DAYS - 0.5), soon('today'))
      assert.match((await said(LEAF_DAYS + 0.1)).join(), /^error: A certificate for QKD keys expired at \S+$/)
      assert.deepEqual(await said(LEAF_DAYS + 0.9), [])
      files.close()
    })

    it('are taken when they have changed, and kept while half of a pair is there', async () => {
      const { files, logged } = await watched(LEAF_DAYS - 10)
      const told: string[] = []
      files.onChange(({ cert }) => told.push(cert))
      const before = files.identity
      logged.length = 0
      await writeFile(paths().key, await readFile(join(qkd(), KME_FILES.saeKey)))
      await files.look()
      await files.look()
      assert.deepEqual(logged, ['warn: a certificate that changed cannot be used; the previous one is kept'])
      assert.deepEqual([files.identity, told], [before, []])
      const now = made + (LEAF_DAYS - 10) * DAY_MS
      const [kme, sae] = await renewCertificates(qkd(), dir, now)
      assert.deepEqual([kme?.cert, sae?.cert], [paths().cert, join(qkd(), KME_FILES.saeCert)])
      logged.length = 0
      await files.look()
      assert.deepEqual(logged, ['info: a renewed certificate is in use'])
      assert.deepEqual(told, [await readFile(paths().cert, 'utf8')])
      assert.equal(files.endsAt, kme?.endsAt)
      const [old, renewed] = [before.cert, files.identity.cert].map((pem) => new X509Certificate(pem))
      assert.equal(renewed?.subjectAltName, old?.subjectAltName)
      assert.equal(renewed?.subject, old?.subject)
      files.close()
    })

    it('end with their authority at the latest, and one that has ended issues none', async () => {
      const authority = new X509Certificate(await readFile(join(dir, 'qkd-ca.pem'), 'utf8'))
      const end = authority.validToDate.getTime()
      const [kme] = await renewCertificates(qkd(), dir, end - 30 * DAY_MS)
      assert.equal(kme?.endsAt, end)
      await assert.rejects(
        renewCertificates(qkd(), dir, end),
        /has expired\. Replace it: qat qkd kme rotate-authority/,
      )
    })

    it('are renewed by "qat qkd kme renew", by the authority that issued them and no other', async () => {
      const before = await readFile(paths().cert, 'utf8')
      const { code, json } = await qat(['kme', 'renew', qkd(), '--authority', dir, '--json'])
      assert.deepEqual(
        [code, json().map(({ cert }) => cert)],
        [0, [paths().cert, join(qkd(), KME_FILES.saeCert)]],
      )
      const after = await readFile(paths().cert, 'utf8')
      assert.notEqual(after, before)
      const other = await mkdtemp(join(tmpdir(), 'qat-authority-'))
      await createKme(other, { ...alpha, dir: join(other, 'qkd') }, made)
      const refused = await qat(['kme', 'renew', qkd(), '--authority', other])
      await rm(other, { recursive: true })
      assert.deepEqual([refused.code, /was not issued by the CA in/.test(refused.stderr)], [1, true])
      assert.equal(await readFile(paths().cert, 'utf8'), after)
    })
  })

  it('of an old and a new authority are accepted by all KMEs, so that they can be renewed one by one', async () => {
    const kmes = await Kmes.start({ quick: true, names: ['alpha', 'bravo', 'charlie'] })
    try {
      await kmes.keyed()
      /** Whether a new connection between each two KMEs, and between each node and its KME, comes up. */
      const connect = async () => {
        for (const name of kmes.names) await kmes.stop(name)
        await Promise.all(kmes.names.map((name) => kmes.start(name)))
        await kmes.until(() =>
          kmes.names.every((name) => {
            const links = kmes.kme(name).links()
            return links.length === 2 && links.every(({ connected }) => connected)
          }),
        )
        for (const name of kmes.names) {
          const client = await kmes.client(name)
          const other = kmes.names.find((each) => each !== name)!
          assert.ok((await client.status(other)).maxKeys > 0)
        }
      }
      const now = Date.now()
      // Alpha has certificates of the third authority, bravo of the second, and charlie still of the first.
      for (const name of ['bravo', 'alpha']) {
        const { code, json } = await qat(['kme', 'rotate-authority', kmes.dir, '--json'])
        assert.deepEqual([code, json().length], [0, 1])
        await renewCertificates(kmes.folder(name), kmes.dir, now)
        await connect()
      }
      // When the first authorities have ended, only certificates of the last one are left.
      for (const name of kmes.names) await renewCertificates(kmes.folder(name), kmes.dir, now)
      for (const name of kmes.names) {
        const path = join(kmes.folder(name), KME_FILES.ca)
        await writeFile(path, new X509Certificate(await readFile(path, 'utf8')).toString())
      }
      await connect()
    } finally {
      await kmes.close()
    }
  })

  it('are renewed while KMEs and clients run', async () => {
    const kmes = await Kmes.start({ quick: true })
    try {
      const client = await kmes.client('alpha')
      await kmes.keyed()
      assert.ok(await client.getKey('bravo', 256))
      const serials = async () => {
        const socket = connect({
          ...(await kmes.tls('alpha')),
          host: '127.0.0.1',
          port: kmes.kme('alpha').apiPort,
        })
        await once(socket, 'secureConnect')
        const { serialNumber } = socket.getPeerCertificate()
        socket.destroy()
        return serialNumber
      }
      const before = await serials()
      await renewCertificates(kmes.folder('alpha'), kmes.dir, Date.now())
      await kmes.kme('alpha').certificates.look()
      assert.notEqual(await serials(), before)
      client.renew(await kmes.tls('alpha'))
      assert.ok(await client.getKey('bravo', 256))
      // The other KME comes back to the one with the new certificate.
      await kmes.stop('bravo')
      await kmes.start('bravo')
      const other = await kmes.client('bravo')
      let key: QkdKey | undefined
      await kmes.until(async () => {
        key = await client.getKey('bravo', 256).catch(() => undefined)
        return key !== undefined
      })
      assert.ok(key)
      assert.deepEqual(await other.getKeyById('alpha', key.id, 256), key)
    } finally {
      await kmes.close()
    }
  })
})
