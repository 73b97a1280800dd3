/** The files of the dashboard, as a node sends them. */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { pages } from '../../node/features/dashboard/pages.ts'
import { type Harness, startServer } from '../rpc/fake-service.ts'

const BUILT = new URL('../../dist/dashboard/', import.meta.url)
const AT_THE_TOP = { 'index.html': '', 'offline.js': 'offline.js', 'app.webmanifest': 'app.webmanifest' }

describe('the files of the dashboard', () => {
  let server: Harness
  before(async () => {
    server = await startServer({}, { files: [pages] })
  })
  after(() => server.close())

  /** Fails unless the response decodes to the built file. */
  const get = async (name: string, codings: string) => {
    const path = AT_THE_TOP[name] ?? `assets/${name}`
    const response = await fetch(`${server.url}/${path}`, { headers: { 'accept-encoding': codings } })
    assert.equal(await response.text(), readFileSync(new URL(name, BUILT), 'utf8'), name)
    return response.headers
  }

  it('are under 250 kB in all, compressed', async () => {
    const names = readdirSync(BUILT).filter((name) => !name.endsWith('.br'))
    assert.ok(names.includes('app.js'))
    let bytes = 0
    for (const name of names)
      bytes += Number((await get(name, 'gzip, br')).get('content-length') ?? Number.NaN)
    assert.ok(bytes < 250_000, `${bytes} bytes`)
  })

  it('come in a coding that the client accepts, each with an ETag of its own', async () => {
    const tags = new Set()
    for (const [accepted, coding] of [
      ['gzip, deflate, BR', 'br'],
      ['gzip;q=0.5, br; q=0', 'gzip'],
      ['*', 'gzip'],
      ['identity, gzip;q=0.0', null],
    ] as const) {
      const headers = await get('app.css', accepted)
      assert.equal(headers.get('content-encoding'), coding, accepted)
      tags.add(headers.get('etag'))
    }
    assert.equal(tags.size, 3)
  })
})
