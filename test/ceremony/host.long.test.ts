/** Teams that exchange the files of a ceremony at an address, and those who disturb them there. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { createServer } from 'node:http'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import {
  acceptProposal,
  checkOwnPart,
  codeOf,
  encodeProposal,
  joinCeremony,
  MEMBER_FILE_BYTES_MAX,
  proposeGenesis,
  readMemberFile,
  readProposal,
} from '../../node/folder/ceremony.ts'
import { visitCeremony } from '../../node/folder/ceremony-guest.ts'
import { createMeetingServer, hostCeremony, Meeting } from '../../node/folder/ceremony-host.ts'
import { systemClock } from '../../node/platform/clock.ts'
import { freePorts } from '../support/free-ports.ts'

const LEDGER = 'audit.example/payments'

describe('the address of a ceremony', function () {
  this.timeout(60_000)
  let root: string
  const files = new Map<string, Uint8Array>()
  const dir = (name: string) => join(root, name)
  const team = (name: string) => readMemberFile(files.get(name)!)
  const joined = async (name: string, folder = name, passphrase?: string) => {
    const [rpcPort, peerPort] = (await freePorts(2)) as [number, number]
    const node = { name, team: name, host: '127.0.0.1', rpcHost: '127.0.0.1', rpcPort, peerPort }
    return joinCeremony(dir(folder), { node, ...(passphrase !== undefined && { passphrase }) })
  }
  /** Opens the address of alpha, and returns it with the end of the ceremony. */
  const hosted = async (teams: number, seen: string[] = []) => {
    const opened = Promise.withResolvers<string>()
    const ended = hostCeremony(dir('alpha'), {
      teams,
      rules: { ledger: LEDGER },
      clock: systemClock,
      onOpen: opened.resolve,
      onChange: ({ here }) => seen.push(here.join(' ')),
    })
    ended.catch(opened.reject)
    return { url: await opened.promise, ended }
  }
  const visited = async (url: string, file: Uint8Array, seen: string[] = []) =>
    readProposal(
      await visitCeremony(url, file, {
        clock: systemClock,
        onChange: ({ here }) => seen.push(here.join(' ')),
        onSilence: () => seen.push('silence'),
      }),
    )
  const posted = async (url: string, body: string | Uint8Array<ArrayBuffer>) => {
    const response = await fetch(url, { method: 'POST', body })
    return [response.status, await response.text()] as const
  }

  before(async () => {
    root = await mkdtemp(join(tmpdir(), 'qat-ceremony-host-'))
    for (const name of ['alpha', 'bravo', 'charlie']) files.set(name, await joined(name))
  })
  after(() => rm(root, { recursive: true, force: true }))

  it('gives all teams one proposal, also if one sends garbage or is slow, and then ends', async () => {
    const seen: string[] = []
    const { url, ended } = await hosted(3, seen)
    const slow = connect(Number(new URL(url).port), '127.0.0.1')
    slow.write(`POST ${new URL(url).pathname} HTTP/1.1\r\nhost: x\r\ncontent-length: 9\r\n\r\n`)
    assert.match(await (await fetch(url)).text(), /qat ledger ceremony join/)
    assert.deepEqual((await posted(url, 'garbage'))[0], 409)
    assert.equal((await posted(url, new Uint8Array(MEMBER_FILE_BYTES_MAX + 1)).catch(() => [413]))[0], 413)
    const [status, text] = await posted(new URL('/guess', url).href, files.get('bravo')!.slice())
    assert.deepEqual([status, /Copy it again/.test(text)], [404, true])
    const bravo = visited(url, files.get('bravo')!)
    const charlie = visited(url, files.get('charlie')!)
    const { proposal, without } = await ended
    slow.destroy()
    assert.deepEqual(without, [])
    assert.deepEqual([seen[0], seen.at(-1)], ['alpha', 'alpha bravo charlie'])
    for (const [name, given] of [
      ['bravo', await bravo],
      ['charlie', await charlie],
    ] as const) {
      assert.deepEqual(encodeProposal(given), encodeProposal(proposal))
      assert.equal(await checkOwnPart(dir(name), given), name)
    }
  })

  it('goes on after a restart of the host: the others need not do anything', async () => {
    const { port, secret } = await addressOf('alpha')
    const first = createMeetingServer(new Meeting(team('alpha'), 2, systemClock.elapsed), secret, () => {})
    // It knows bravo, but vanishes before it has proposed anything.
    await first.listen({ host: '127.0.0.1', port })
    const seen: string[] = []
    const bravo = visited(`http://127.0.0.1:${port}/${secret}`, files.get('bravo')!, seen)
    while (seen.length === 0) await new Promise((resolve) => setTimeout(resolve, 50))
    await first.close()
    while (!seen.includes('silence')) await new Promise((resolve) => setTimeout(resolve, 50))
    const { ended } = await hosted(2)
    assert.deepEqual(encodeProposal(await bravo), encodeProposal((await ended).proposal))
  })

  async function addressOf(name: string) {
    const port = Number(team(name).node.addresses[0]!.split('/')[4])
    return { port, secret: (await readFile(join(dir(name), 'ceremony-address'))).toString('hex') }
  }

  it('asks its host for a passphrase once, and not again when everybody has come', async () => {
    await joined('delta', 'encrypted', 'correct horse')
    let asked = 0
    const opened = Promise.withResolvers<string>()
    const ended = hostCeremony(dir('encrypted'), {
      teams: 2,
      rules: { ledger: LEDGER },
      passphrase: async () => {
        asked++
        return 'correct horse'
      },
      clock: systemClock,
      onOpen: opened.resolve,
      onChange: () => {},
    })
    ended.catch(opened.reject)
    await visited(await opened.promise, files.get('bravo')!)
    await ended
    assert.equal(asked, 1)
  })

  it('cannot be used to swap keys: a man in the middle shows two codes, or is refused', async () => {
    const { url, ended } = await hosted(2)
    const twin = await joined('bravo', 'twin')
    // To the host, the man in the middle is bravo. To bravo, he is the host: with the true keys of bravo, and his own as alpha.
    await joined('alpha', 'false-host')
    const shown = await proposeGenesis(dir('false-host'), [{ path: '', team: team('bravo') }], {
      ledger: LEDGER,
    })
    const middle = createServer((_request, response) => response.end(encodeProposal(shown)))
    await once(middle.listen(0, '127.0.0.1'), 'listening')
    const toBravo = `http://127.0.0.1:${(middle.address() as { port: number }).port}/`
    const [real, forged] = [await visited(url, twin), await visited(toBravo, files.get('bravo')!)]
    middle.close()
    middle.closeAllConnections()
    const { proposal } = await ended
    assert.equal(await checkOwnPart(dir('bravo'), forged), 'bravo')
    const spoken = await codeOf(proposal)
    await assert.rejects(acceptProposal(dir('bravo'), forged, spoken, []), { code: 'codes-differ' })
    // If he only passes on what the host proposes, bravo misses its own keys.
    await assert.rejects(checkOwnPart(dir('bravo'), real), { code: 'records-differ' })
  })

  it('refuses a host that sends no proposal, and says why it was turned away', async () => {
    const answers: [number, string][] = [
      [200, '<html>'],
      [202, '{"expected":2,"here":["a\\u001b[2J"]}'],
      [409, 'Choose another name.'],
    ]
    const server = createServer((_request, response) => {
      const [status, text] = answers.shift()!
      response.writeHead(status).end(text)
    })
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const url = `http://127.0.0.1:${(server.address() as { port: number }).port}/x`
    for (const code of ['no-ceremony', 'no-ceremony', 'turned-away'])
      await assert.rejects(visited(url, files.get('bravo')!), { code })
    server.close()
    server.closeAllConnections()
  })

  it('counts the teams that are there now, each once', async () => {
    let nowMs = 0
    const meeting = new Meeting(team('alpha'), 3, () => nowMs)
    const here = () => meeting.attendance().here.join(' ')
    meeting.visit(team('bravo'))
    meeting.visit(team('bravo'))
    assert.equal(here(), 'alpha bravo')
    const twin = readMemberFile(await joined('bravo', 'other-bravo'))
    assert.throws(() => meeting.visit(twin), { code: 'name-taken' })
    assert.throws(() => meeting.visit(readMemberFile(files.get('alpha')!)), { code: 'name-taken' })
    const moved = { ...team('bravo').node, url: team('alpha').node.url }
    const { members, shared } = team('bravo')
    assert.throws(
      () => meeting.visit({ node: moved, members: [moved, ...members.slice(1)], shared }),
      /both at/,
    )
    nowMs = 19_000
    meeting.visit(team('charlie'))
    assert.equal(here(), 'alpha bravo charlie')
    assert.throws(() => meeting.visit({ ...twin, node: { ...twin.node, name: 'delta' } }), {
      code: 'too-late',
    })
    nowMs = 21_000
    assert.equal(here(), 'alpha charlie')
  })

  it('gives a proposal only to the teams in it, with the records that they had', async () => {
    const meeting = new Meeting(team('alpha'), 2, () => 0)
    meeting.visit(team('bravo'))
    const proposal = await proposeGenesis(dir('alpha'), [{ path: '', team: team('bravo') }], {
      ledger: LEDGER,
    })
    meeting.close(proposal)
    assert.deepEqual(meeting.visit(team('bravo')), encodeProposal(proposal))
    assert.throws(() => meeting.visit(team('charlie')), { code: 'too-late' })
    const changed = readMemberFile(await joined('bravo', 'other-bravo'))
    assert.throws(() => meeting.visit(changed), { code: 'too-late' })
  })
})
