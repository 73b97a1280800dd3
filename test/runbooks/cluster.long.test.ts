/**
 * Each alert of docker/monitoring/rules.yml, and each about the nodes of a ledger, is caused on purpose. It ends when somebody
 * does what docs/operations/runbooks.md says about it.
 */
import assert from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { cp, readdir, readFile, rm, statfs, symlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { createClient } from '../../node/client/transport.ts'
import { generateSeed } from '../../node/crypto/keyfile.ts'
import { opensslSuite } from '../../node/crypto/openssl.ts'
import { BUILT_IN } from '../../node/features/alerts/rules.ts'
import { changeSettings } from '../../scripts/support/settings.ts'
import type { JsonObject } from '../../src/json.ts'
import { QAT, scratch, untilPrinted } from '../cli/run-qat.ts'
import { envelopeJson, event, signedEvent, until } from '../support/cluster.ts'
import { findProgram } from '../support/find-program.ts'
import { freePorts } from '../support/free-ports.ts'
import { sealTwice, startLiar } from '../support/liar.ts'
import { MovedClock } from '../support/moved-clock.ts'
import { LINK_ALERTS, MIRROR_ALERTS, Operator, runbookOf, SOURCE_ALERTS } from '../support/operator.ts'
import { monitoringFile, type Prometheus, startPrometheus } from '../support/prometheus.ts'
import { smallDisk, unmount } from '../support/small-disk.ts'
import { certify } from '../support/tls-certificate.ts'

const NAMES = ['alpha', 'bravo', 'charlie', 'delta']
const LEDGER = 'test.example/runbooks'
const MIB = 1_048_576
/** A step may take so long on a busy machine. The ledger ends an alert a minute after its cause. */
const STEP_MS = 200_000

describe('the runbook of each alert about a cluster', function () {
  this.timeout(2 * STEP_MS)
  const { path } = scratch()
  const nodes = new Map<string, ChildProcess>()
  const ports = new Map<string, number>()
  const logs = new Map<string, string>()
  const rehearsed = new Set<string>()
  let prometheus: Prometheus | undefined
  let disk: string | undefined
  let token = ''
  let operator: Operator
  let clock: MovedClock

  const url = (name: string) => `${name === 'bravo' ? 'https' : 'http'}://127.0.0.1:${ports.get(name)}`
  const folder = (name: string) => path('ledger', name)
  const call = (name: string, method: string, params: JsonObject = {}) =>
    createClient(url(name), { token }).call<JsonObject>(method, params)

  const start = async (name: string) => {
    const args = name === 'bravo' ? clock.nodeArgs : []
    const node = spawn(process.execPath, [...args, QAT, 'start', '--dir', folder(name)], {
      env: { ...process.env, QAT_LOG_LEVEL: 'warn' },
    })
    nodes.set(name, node)
    node.stderr.on('data', (text) => logs.set(name, `${logs.get(name) ?? ''}${text}`))
    await untilPrinted(node, /Ctrl-C/)
  }
  const kill = async (name: string, signal: NodeJS.Signals = 'SIGKILL') => {
    const node = nodes.get(name)
    nodes.delete(name)
    if (!node || node.exitCode !== null) return
    node.kill(signal)
    await once(node, 'exit')
  }

  const isFiring = async (alert: string) => {
    const named = Object.hasOwn(BUILT_IN, alert)
      ? `alertname="LedgerAlert",rule="${alert}"`
      : `alertname="${alert}"`
    return (await prometheus!.count(`ALERTS{${named},alertstate="firing"}`)) > 0
  }
  /** Waits until each of them has fired, or until none fires any more. The ledger is in use meanwhile. */
  const untilFiring = async (alerts: readonly string[], expected: boolean) => {
    // An alert about a minute that was bad may have ended when the last one begins.
    let left = alerts
    const check = async () => {
      await call('alpha', 'event.submit', { event: event() }).catch(() => undefined)
      const states = await Promise.all(alerts.map(isFiring))
      left = alerts.filter((alert, i) => states[i] !== expected && (!expected || left.includes(alert)))
      await sleep(1_000)
      return left.length === 0
    }
    await until(check, STEP_MS).catch(() =>
      assert.fail(`${expected ? 'Not firing' : 'Still firing'}: ${left.join(', ')}`),
    )
    if (expected) return
    for (const alert of alerts)
      rehearsed.add(alert).add(Object.hasOwn(BUILT_IN, alert) ? 'LedgerAlert' : alert)
  }

  before(async function () {
    if (!(await findProgram('prometheus'))) {
      console.log('      skipped: Prometheus is not on this machine')
      return this.skip()
    }
    const free = await freePorts(2 * NAMES.length)
    for (const [i, name] of NAMES.entries()) ports.set(name, free[i]!)
    const places = NAMES.map((name, i) => `--node ${name}=127.0.0.1:${free[i]}:${free[NAMES.length + i]}`)
    // An admin on the machine of alpha.
    operator = await Operator.at(path(), () => {
      return { KEY: 'ledger/admin.key', QAT_RPC: url('alpha'), QAT_TOKEN: token, QAT_POLICIES: 'pins' }
    })
    clock = new MovedClock(path('ahead'))
    await clock.setAhead(0)
    await operator.succeed(`qat ledger init --dir ledger --ledger ${LEDGER} ${places.join(' ')} --token ada`)
    token = (await readFile(path('ledger', 'token'), 'utf8')).trim()

    await certify(folder('bravo'), 'bravo', 5)
    await changeSettings(folder('bravo'), ({ rpc, ...others }) => ({
      ...others,
      rpc: { ...(rpc as JsonObject), tls: { cert: 'cert.pem', key: 'key.pem' } },
    }))
    const hook = { name: 'ci', connector: 'cloudevents', secrets: [{ file: 'ci.secret' }], source: '*' }
    await changeSettings(folder('charlie'), { webhooks: { hooks: [hook] } })
    await writeFile(join(folder('charlie'), 'ci.secret'), 'x'.repeat(32))
    // The ledger does not know this key.
    await rm(join(folder('charlie'), 'gateway.key'))
    await operator.shell('qat keys generate --out ledger/charlie/gateway.key')
    disk = smallDisk('160m')
    if (disk !== undefined) {
      const store = join(folder('delta'), 'store')
      await cp(store, join(disk, 'store'), { recursive: true })
      await rm(store, { recursive: true })
      await symlink(join(disk, 'store'), store)
    }
    await Promise.all(NAMES.map(start))
    // Nobody waits here as long as people should.
    const soon = (rules: string) => rules.replace(/for: \dm/g, 'for: 3s').replace('offset 2m', 'offset 20s')
    prometheus = await startPrometheus(url, token, soon)
    const thresholds = { 'final-lag': 5, 'node-down': 5, 'spool-gap': 5, 'webhooks-wait': 5 }
    const rules = Object.entries(thresholds).map(([name, threshold]) => [name, { threshold }])
    const set = () => call('alpha', 'alerts.setRules', { rules: Object.fromEntries(rules) })
    await until(
      () =>
        set().then(
          () => true,
          () => false,
        ),
      STEP_MS,
    )
  })
  after(async () => {
    await prometheus?.stop()
    await Promise.all(NAMES.map((name) => kill(name, 'SIGTERM')))
    if (disk !== undefined) unmount(disk)
  })

  it('helps while the ledger goes on', async () => {
    // The clock of bravo is wrong, and its certificate ends.
    await clock.setAhead(7_000)
    // The disk of delta is nearly full.
    if (disk !== undefined) {
      const { bavail, bsize } = await statfs(disk)
      await writeFile(join(disk, 'ballast'), new Uint8Array(bavail * bsize - 10 * MIB))
    }
    // A sender reaches charlie.
    const headers = {
      authorization: `Bearer ${'x'.repeat(32)}`,
      'content-type': 'application/cloudevents+json',
    }
    const body = JSON.stringify(event({ id: 'delivered' }))
    assert.equal(
      (await fetch(`${url('charlie')}/webhooks/ci`, { method: 'POST', headers, body })).status,
      202,
    )
    // Somebody uses a key that the ledger does not know, and a pipeline a type that it may not.
    const stranger = opensslSuite.signer('ML-DSA-65', generateSeed())
    for (let i = 0; i < 25; i++) {
      const entry = envelopeJson(await signedEvent(stranger))
      await assert.rejects(call('alpha', 'entry.submit', { entry }), { code: 'unknown-key' })
    }
    const record = (type: string) =>
      `qat ledger member record --kind submitter --name ci --team web --key ci.jwk --source '*' --type '${type}' > ci.json`
    await operator.succeed(`qat keys generate --out ci.key --public ci.jwk; ${record('com.example.*')}`)
    await operator.succeed('qat policy pin ours ledger/policy')
    await operator.succeed('qat ledger member add ci.json --admin-key $KEY')
    const spooled = { QAT_SPOOL: path('spool') }
    const log = (type: string) =>
      `qat log --key ci.key --source //ci --subject app --type ${type} --timeout 30`
    await operator.succeed(log('com.example.step'), spooled)
    await operator.shell(log('org.other.step'), spooled)
    await operator.succeed(log('com.example.step'), spooled)

    const fullDisk = disk === undefined ? [] : ['disk-full', 'LedgerNodeBehind']
    const alerts = ['clock-off', 'certificate-ends', 'refused-signatures', 'webhooks-wait', 'spool-gap']
    await untilFiring([...alerts, ...fullDisk], true)
    assert.match(
      await operator.follow('LedgerAlert', 'qat alerts'),
      /bravo: The TLS certificate of JSON-RPC expires/,
    )

    await clock.setAhead(0)
    await certify(folder('bravo'), 'bravo', 300)
    assert.match(await runbookOf('refused-signatures'), /node's log says who/)
    assert.match(
      logs.get('alpha')!,
      /"from":"token ada".*an entry is refused because of its signature or key/,
    )

    const onCharlie = { QAT_RPC: url('charlie') }
    assert.match(
      await operator.follow('webhooks-wait', 'qat source webhooks status', { env: onCharlie }),
      /^1 delivery waiting\n$/,
    )
    assert.match(
      await operator.follow('webhooks-wait', 'qat status', { env: onCharlie }),
      /another key for gateway-charlie/,
    )
    await operator.follow('webhooks-wait', 'qat node rotate --gateway --dir ledger/charlie --admin-key $KEY')

    assert.match(
      await operator.follow('spool-gap', 'qat agent spool status', { env: spooled }),
      /org\.other\.step|not-permitted/,
    )
    await operator.succeed(`${record('*')}; qat ledger member replace ci.json --admin-key $KEY`)
    assert.match(await runbookOf('spool-gap'), /`--key team\.key`/)
    await operator.follow('spool-gap', 'qat agent spool flush --refused', {
      here: { '--refused': '--refused --key ci.key' },
      env: spooled,
    })

    if (disk !== undefined) {
      const said = await operator.follow('LedgerNodeBehind', 'qat status', {
        env: { QAT_RPC: url('delta') },
      })
      assert.match(said, /The disk is nearly full\. Free some space/)
      await rm(join(disk, 'ballast'))
    }
    await untilFiring([...alerts, ...fullDisk], false)
  })

  it('helps when a node is down', async () => {
    await kill('delta')
    await untilFiring(['LedgerNodeDown', 'node-down'], true)
    await start('delta')
    await untilFiring(['LedgerNodeDown', 'node-down'], false)
  })

  it('helps when the ledger stands still', async () => {
    await Promise.all(['charlie', 'delta'].map((name) => kill(name)))
    await untilFiring(['LedgerStandsStill', 'final-lag'], true)
    const said = await operator.follow('LedgerStandsStill', 'qat status')
    assert.match(said, /charlie.*delta/s)
    await Promise.all(['charlie', 'delta'].map(start))
    await untilFiring(['LedgerStandsStill', 'final-lag'], false)
  })

  it('helps when a validator has lied', async () => {
    await kill('delta', 'SIGTERM')
    const liar = await startLiar({ names: NAMES, folder }, 'delta')
    await sealTwice(liar, LEDGER)
    await untilFiring(['evidence'], true)
    await liar.stop()
    assert.match(await operator.follow('evidence', 'qat status'), /Evidence +1 piece against delta/)
    const listed = await operator.follow('evidence', 'qat ledger evidence list --dir ledger/bravo')
    assert.match(listed, /delta/)
    const [file] = await readdir(path('ledger', 'bravo', 'evidence'))
    const verify = 'qat ledger evidence verify FILE --genesis ledger/genesis.block'
    assert.match(
      await operator.follow('evidence', verify, { here: { FILE: `ledger/bravo/evidence/${file}` } }),
      /CONTRADICTION PROVEN/,
    )
    await start('delta')
    const here = { ID: await operator.alertOf('evidence') }
    await operator.follow('evidence', "qat alerts ack ID --comment 'The node has new keys.'", { here })
    await untilFiring(['evidence'], false)
  })

  it('was followed to the end for all alerts but those of the other suites', async () => {
    const rules = [...(await monitoringFile('rules.yml')).matchAll(/alert: (\w+)/g)].map(([, name]) => name!)
    // LedgerSourceStalled fires after an hour, and has the runbook of source-stalled.
    const elsewhere: readonly string[] = [
      ...LINK_ALERTS,
      ...MIRROR_ALERTS,
      ...SOURCE_ALERTS,
      'LedgerSourceStalled',
      // test/mirrors/http.long.test.ts causes it.
      'mirror-reduced',
      // test/recovery/self-repair.long.test.ts follows its runbook.
      'store-corrupt',
      // test/archive/nodes.long.test.ts follows its runbook.
      'archive-failing',
      // test/completeness/operating.long.test.ts follows their runbooks.
      'epoch-late',
      'epoch-differs',
      // test/recovery/from-archive.long.test.ts follows its runbook.
      'history-invalid',
      // test/long-term/commands.long.test.ts causes it.
      'time-stamp-late',
      // test/byzantine/late-blocks.long.test.ts causes it.
      'block-late',
      // test/governance/alerts.long.test.ts causes them.
      ...['source-overdue', 'exception-ends', 'emergency-unapproved', 'running-without-pass'],
    ]
    const missing = [...rules, ...Object.keys(BUILT_IN)].filter(
      (name) => !rehearsed.has(name) && !elsewhere.includes(name),
    )
    assert.deepEqual(missing, [])
  })
})
