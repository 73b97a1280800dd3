/**
 * Follows docs/getting-started/production.md on four hosts, each a network namespace with a shell and a directory of its own. Runs
 * every command as printed, with the hosts' addresses for the names. Then runs other guides' commands and printed next steps on that
 * ledger. Must be the first process in namespaces of its own for the network and for processes.
 */
import assert from 'node:assert/strict'
import { copyFile, mkdir, mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { createAuthority, issueCertificate } from '../../node/features/qkd/kme/certificates.ts'
import { PrivateNetwork } from '../../scripts/chaos/private-network.ts'
import { chapterOf, commandsOf, GuideShell, writeQat } from './guide-shell.ts'
import { commandsOfGuide, GUIDES } from './guides.ts'

const NAMES = ['alpha', 'bravo', 'charlie', 'delta']
const COMMANDS_MAX = 15
const CONDITION_MS = 180_000

const page = await readFile(new URL('../../docs/getting-started/production.md', import.meta.url), 'utf8')
const dir = await mkdtemp(join(tmpdir(), 'qat-production-'))
await writeQat(dir)
const network = await PrivateNetwork.open(NAMES)
const authority = await createAuthority('Test', Date.now())
await writeFile(join(dir, 'ca.pem'), authority.cert)
const TRUST = { NODE_EXTRA_CA_CERTS: join(dir, 'ca.pem'), CURL_CA_BUNDLE: join(dir, 'ca.pem') }

class Team {
  readonly name: string
  readonly shell: GuideShell
  /** Commands of the page that it has run. */
  count = 0
  /** What they have printed. */
  transcript = ''

  constructor(name: string) {
    this.name = name
    this.shell = new GuideShell(join(dir, name), dir, TRUST, network.through(name))
  }

  /** Runs the commands of a step, and returns what the last one has printed. */
  async follow(step: number, fill = (command: string) => command): Promise<string> {
    let printed = ''
    for (const each of commandsOf(chapterOf(page, `${step}. `))) {
      const command = fill(each).replace(/ledger\.(\w+)\.example/g, (_, name) => network.host(name))
      this.count++
      printed = command === 'qat status' ? await this.repeat(command) : await this.shell.run(command)
      this.transcript += printed
    }
    return printed
  }

  async repeat(command: string, isDone = (code: number, _printed: string) => code === 0): Promise<string> {
    for (const end = performance.now() + CONDITION_MS; ; await sleep(1_000)) {
      const { code, printed } = await this.shell.try(command)
      if (isDone(code, printed)) return printed
      assert.ok(performance.now() < end, `${command}\n${printed}`)
    }
  }

  send(file: string, to: Team): Promise<void> {
    return copyFile(join(dir, this.name, file), join(dir, to.name, file))
  }
}

const teams: Team[] = []
for (const name of NAMES) {
  await mkdir(join(dir, name))
  const leaf = { commonName: name, uri: `urn:${name}`, hosts: [network.host(name)] }
  const { cert, key } = await issueCertificate(authority, leaf, Date.now())
  await writeFile(join(dir, name, 'node.pem'), cert)
  await writeFile(join(dir, name, 'node.key'), key)
  teams.push(new Team(name))
}
const [alpha, bravo, charlie, delta] = teams as [Team, Team, Team, Team]
const except = (team: Team) => teams.filter((each) => each !== team)
const urlOf = ({ name }: Team) => `https://${network.host(name)}:8480`
const fingerprintIn = (printed: string) => /(?:[0-9a-f]{8} ){7}[0-9a-f]{8}/.exec(printed)![0]
const done = (what: string) => process.stdout.write(`done: ${what}\n`)

async function found(): Promise<{ fingerprint: string; genesis: string }> {
  const hosting = Promise.withResolvers<void>()
  const hosted = alpha.follow(1, (command) => {
    if (command.includes('ceremony host')) hosting.resolve()
    return command
  })
  await Promise.race([hosting.promise, hosted])
  const at = await alpha.shell.printed(/--at (http\S+)/)
  const joined = except(alpha).map((team) =>
    team.follow(2, (command) => command.replaceAll('bravo', team.name).replace(/AT=\S+/, `AT=${at}`)),
  )
  const shown = await Promise.all([hosted, ...joined])
  for (const printed of shown) assert.doesNotMatch(printed, /Warning/)
  const codes = shown.map((printed) => /^Code +([\d ]{35})$/m.exec(printed)![1]!)
  const statuses = await Promise.all(
    teams.map((team, i) =>
      team.follow(3, (command) => command.replace(/"[\d ]{35}"/, `"${codes.at(i - 1)}"`)),
    ),
  )
  for (const status of statuses) assert.match(status, /It matches the trust policy/)
  assert.equal(new Set(statuses.map(fingerprintIn)).size, 1)
  return {
    fingerprint: fingerprintIn(statuses[0]!),
    genesis: /^Genesis +([0-9a-f]{64})/m.exec(alpha.transcript)![1]!,
  }
}

async function release(): Promise<void> {
  await bravo.follow(4)
  for (const team of except(bravo))
    for (const file of ['ci.share', 'release.share']) await bravo.send(file, team)
  await Promise.all(except(bravo).map((team) => team.follow(5)))
  for (const team of teams) await bravo.repeat(`QAT_TOKEN=$GATE_TOKEN qat status --rpc ${urlOf(team)}`)
  assert.match(await bravo.follow(6), /It may be released/)
  await bravo.shell.run('qat status')
  await alpha.follow(7)
  // A lost machine does not even refuse connections.
  await network.unplug('alpha')
  assert.match(await bravo.follow(8), /It may be released/)
  assert.equal((await bravo.shell.try('QAT_TOKEN=$GATE_TOKEN qat gate --subject web@2.0')).code, 1)
  await network.plug('alpha')
  await alpha.follow(9)
  for (const { name, count } of teams) assert.ok(count <= COMMANDS_MAX, `${name} runs ${count} commands`)
}

async function checkRights(): Promise<void> {
  assert.match((await charlie.shell.try('QAT_TOKEN= qat query')).printed, /no token/)
  assert.doesNotMatch(await charlie.shell.run('qat query --json'), /web@1/)
  const forged = 'QAT_TOKEN=$GATE_TOKEN qat log --require --type test.passed --subject web@2.0'
  assert.match((await bravo.shell.try(forged)).printed, /release may not log type test\.passed/)
  const members = await charlie.shell.run('qat ledger member list')
  assert.ok(members.includes(urlOf(alpha)) && !members.includes('http://'), members)
}

/** Three admins sign the file that charlie has prepared, by the commands that were printed for it. */
async function signAndSubmit(steps: string): Promise<void> {
  const [sign, file] = /qat ledger member sign (\S+) .*/.exec(steps)!
  for (const team of [alpha, delta, charlie]) {
    if (team !== charlie) await charlie.send(file!, team)
    await team.shell.run(sign.replace('KEY', 'ledger/admin.key'))
    if (team !== charlie) await team.send(file!, charlie)
  }
  await charlie.shell.run(/qat ledger member submit .*/.exec(steps)![0])
}

/** Charlie adds a second node, by the next steps that `qat node join` prints. */
async function addNode(genesis: string): Promise<void> {
  const { shell } = charlie
  const steps = await shell.run(
    `qat node join --genesis-id ${genesis} --dir spare --name spare --team charlie --host $HOST --peer-port 9481 --rpc-port 8481`,
  )
  await shell.run(`${/qat start --dir \S+/.exec(steps)![0]} > spare.log 2>&1 &`)
  await signAndSubmit(await shell.run(/qat ledger member add .*/.exec(steps)![0]))
  await charlie.repeat('curl -sf http://127.0.0.1:8481/readyz')
}

/** Three admins admit a submitter, by the commands that the first one is shown. */
async function admit(fingerprint: string): Promise<void> {
  const { shell } = charlie
  await shell.run('export QAT_TOKEN=$(qat auth token add audit --role auditor --dir ledger/$NAME)')
  await charlie.repeat('qat status')
  await shell.run('qat keys generate --out ci.key --public ci.jwk')
  await shell.run(
    "qat ledger member record --kind submitter --name signer --team web --key ci.jwk --source '*' --type '*' > ci.json",
  )
  const steps = await shell.run('qat ledger member add ci.json --out change.json')
  await delta.shell.run('qat policy unpin payments')
  await signAndSubmit(steps)
  await shell.run('qat log --require --key ci.key --type hello --subject web')
  const status = await shell.run('qat status')
  assert.equal(fingerprintIn(status), fingerprint)
  await shell.run(/qat policy update .*/.exec(status)![0])
  const later = (await shell.run('sha256sum .config/qat/policies/payments.policy')).slice(0, 64)
  assert.notEqual(later, fingerprint.replaceAll(' ', ''))
  await delta.shell.run(`qat policy pin payments ledger/policy --fingerprint ${later}`)
}

/** The other guides, on charlie's host. Each reader has the least role, and this ledger's files in the place of the devnet's. */
async function followGuides(): Promise<void> {
  const tokens = new Map<string, string>()
  for (const role of new Set(GUIDES.map(({ role }) => role))) {
    await charlie.shell.run(`qat auth token add ${role} --role ${role} --dir ledger/$NAME > ${role}.token`)
    tokens.set(role, (await readFile(join(dir, 'charlie', `${role}.token`), 'utf8')).trim())
  }
  const logged = await charlie.shell.run('qat log --require --json --key ci.key --type made --subject web')
  const id = /"id":"([0-9a-f]{64})"/.exec(logged)![1]!
  await charlie.repeat(`QAT_TOKEN=${[...tokens.values()].at(-1)} qat status`)
  const adminKeys = [alpha, bravo, charlie].map(({ name }) => `--admin-key ${dir}/${name}/ledger/admin.key`)
  const here = (line: string) =>
    line
      .replace(' http://127.0.0.1:8481', '')
      .replaceAll('http://127.0.0.1:8480', urlOf(charlie))
      .replace('--host 127.0.0.1', `--host ${network.host('charlie')}`)
      .replace('--admin-key .devnet/admin.key', adminKeys.join(' '))
      .replace(/\bID\b/, id)
  for (const guide of GUIDES) {
    const token = tokens.get(guide.role)!
    const shell = await readerWith(token)
    try {
      const instead = { ...guide.instead, ...guide.insteadInProduction }
      for (const line of await commandsOfGuide({ ...guide, instead }))
        assert.doesNotMatch(await shell.run(here(line)), /"error":|You gave no token/, line)
    } finally {
      await shell.close()
    }
    done(guide.file)
  }
}

async function readerWith(token: string): Promise<GuideShell> {
  const home = await mkdtemp(join(dir, 'reader-'))
  await mkdir(join(home, '.devnet'))
  await writeFile(join(home, '.devnet/token'), token)
  const links = {
    policy: 'charlie/ledger/policy',
    'submitter.key': 'charlie/ci.key',
    alpha: 'alpha/ledger/alpha',
    charlie: 'charlie/ledger/charlie',
  }
  for (const [name, target] of Object.entries(links))
    await symlink(join(dir, target), join(home, '.devnet', name))
  const env = { ...TRUST, QAT_RPC: urlOf(charlie), QAT_TOKEN: token }
  return new GuideShell(home, dir, env, network.through('charlie'))
}

async function revoke(): Promise<void> {
  await bravo.shell.run(/`(qat auth token revoke [^`]+)`/.exec(page)![1]!)
  for (const team of teams)
    await bravo.repeat(`QAT_TOKEN=$CI_TOKEN qat status --rpc ${urlOf(team)}`, (_, printed) =>
      /no token/.test(printed),
    )
  await bravo.shell.run('QAT_TOKEN=$GATE_TOKEN qat gate --subject web@1.1')
}

try {
  const { fingerprint, genesis } = await found()
  done('ceremony')
  await release()
  done('pipeline')
  await checkRights()
  await admit(fingerprint)
  done('membership change')
  await addNode(genesis)
  done('new node')
  await revoke()
  done('revocation')
  await followGuides()
  // The operator's guide has replaced a validator's keys.
  assert.equal(fingerprintIn(await delta.repeat('qat status')), fingerprint)
  done('guides')
} finally {
  await Promise.all(teams.map(({ shell }) => shell.close()))
  network.close()
  // The nodes are still closing their stores.
  await rm(dir, { recursive: true, force: true, maxRetries: 20 })
}
