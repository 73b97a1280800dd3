/** The checks of the Go module itself: format, vet, its own tests, and its fuzz targets. */
import assert from 'node:assert/strict'
import { globSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { go, hasGo, MODULE } from './toolchain.ts'

const targets = globSync('**/*_test.go', { cwd: MODULE }).flatMap((file) =>
  [...readFileSync(join(MODULE, file), 'utf8').matchAll(/^func (Fuzz\w+)/gm)].map(([, name]) => ({
    name,
    directory: `./${dirname(file)}`,
  })),
)

describe('the Go module', function () {
  // A cold cache compiles the standard library twice, once with the fuzzer's instrumentation.
  this.timeout(600_000)
  before(function () {
    if (!hasGo) this.skip()
  })

  it('is formatted by gofmt', async () => assert.equal(await go(['run', 'cmd/gofmt', '-l', '.']), ''))
  it('has a tidy go.mod', () => go(['mod', 'tidy', '-diff']))
  it('passes go vet', () => go(['vet', './...']))
  it('passes its tests', async () => assert.match(await go(['test', '-count=1', './...']), /^ok .*verify/m))
  it('has fuzz targets', () => assert.notDeepEqual(targets, []))

  for (const { name, directory } of targets) {
    it(`survives 2,000 inputs of ${name}`, async () => {
      const bounds = ['-fuzztime=2000x', '-fuzzminimizetime=0', '-parallel=1']
      assert.match(await go(['test', directory, '-run=^$', `-fuzz=^${name}$`, ...bounds]), /^fuzz: elapsed/m)
    })
  }
})
