/** The table of suites, and what a landing run chooses from it. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { readHistory } from '../../scripts/ci/history.ts'
import { readInputs } from '../../scripts/ci/inputs.ts'
import { LANDING, likelyDeferred, planLanding, totalCost } from '../../scripts/ci/plan.ts'
import { testFilesOf } from '../../scripts/ci/test-files.ts'
import { ALLOWED_SKIPS } from '../allowed-skips.ts'
import { scratch } from '../cli/run-qat.ts'
import { SUITES } from '../suites.ts'

const ROOT = join(import.meta.dirname, '..', '..')

describe('the table of suites', () => {
  it('has every test file in exactly one suite', () => {
    const listed = SUITES.flatMap((suite) => testFilesOf(suite, ROOT))
    const all = globSync('test/**/*.{test,spec}.*', { cwd: ROOT })
    assert.ok(all.length > 300)
    assert.deepEqual(
      all.filter((file) => listed.filter((each) => each === file).length !== 1),
      [],
      'Put each of these files into one suite of test/suites.ts.',
    )
  })

  it('lists for "npm test" what that command runs', () => {
    const { tests, except } = SUITES.find(({ name }) => name === 'test')!
    const { scripts } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'))
    assert.ok(scripts.test.endsWith(`--ignore '${except}' '${tests}'`), scripts.test)
  })

  it('has unique names, no pattern that matches nothing, and no program without a recipe', () => {
    assert.equal(new Set(SUITES.map(({ name }) => name)).size, SUITES.length)
    const patterns = SUITES.flatMap(({ tests = [], except = [] }) => [...tests, ...except])
    assert.deepEqual(
      [...new Set(patterns)].filter((pattern) => globSync(pattern, { cwd: ROOT }).length === 0),
      [],
    )
    const recipes = readFileSync(join(ROOT, '.ci', 'install'), 'utf8')
    for (const program of SUITES.flatMap(({ programs = [] }) => programs)) {
      assert.match(recipes, new RegExp(`^(cached|system)_${program}\\(\\)`, 'm'))
    }
  })

  it('has so few suites that are never deferred that a new machine, 40 % slower, ends them within the limit', () => {
    const required = SUITES.filter(({ when, critical }) => when !== undefined || critical !== undefined)
    const installationSeconds = 600
    assert.ok(1.4 * totalCost(required) + installationSeconds < LANDING.limit)
  })

  it('allows skips only of tests that exist', () => {
    const gone = ALLOWED_SKIPS.filter(
      ({ file, title }) => !readFileSync(join(ROOT, file), 'utf8').includes(`'${title}'`),
    )
    assert.deepEqual(gone, [])
  })
})

describe('the inputs of a suite', () => {
  const { path } = scratch()

  it('are what its tests import or name by a path, at any depth', () => {
    const scripts = { 'build:web': 'node scripts/build.ts', fuzz: 'node scripts/fuzz.ts' }
    const used = {
      'test/a/a.test.ts': `import '../../src/static.ts'; import type { T } from '../../src/types.ts'
        // '../../docs/mentioned.md'
        spawn(new URL('../../node/bin.js', import.meta.url)); read('docs/guide.md'); read('docs/deleted.md')
        read(\`../../go/\${name}\`); read(new URL('../../', import.meta.url))`,
      'test/a/sample.json': '{}',
      'src/static.ts': `export const load = () => import('./dynamic.ts')`,
      'src/dynamic.ts': `throw new Error('docs/mentioned.md')`,
      'node/bin.js': `new Worker(\`./thread\${extension}\`); read('../dist/page.html')`,
      'node/thread.ts': '',
      'node/page.css': `@import './tokens.css';`,
      'node/tokens.css': '',
      'scripts/build.ts': `write('dist/page.html', bundle('node/page.css'))`,
      'docs/guide.md': '',
      'go/verify/main.go': '',
      'package.json': JSON.stringify({ scripts }),
    }
    const unused = {
      'src/types.ts': '',
      'docs/mentioned.md': '',
      'scripts/fuzz.ts': '',
      'test/b/b.test.ts': '',
    }
    for (const [file, text] of Object.entries({ ...used, ...unused })) {
      mkdirSync(dirname(path(file)), { recursive: true })
      writeFileSync(path(file), text)
    }
    const files = [...Object.keys(used), 'docs/deleted.md', ...Object.keys(unused)]
    const distance = readInputs(path(), files, [])
    const inputsOf = (how: object) => {
      const suite = { name: 'sample', seconds: 1, ...how }
      return files.filter((file) => distance(suite, file) !== undefined)
    }
    assert.deepEqual(inputsOf({ tests: ['test/a/*.test.ts'] }), [...Object.keys(used), 'docs/deleted.md'])
    assert.deepEqual(inputsOf({ command: ['npm', 'run', 'fuzz'] }), ['package.json', 'scripts/fuzz.ts'])
  })
})

describe('a landing run', function () {
  this.timeout(60_000)
  let planOf: (...changed: string[]) => ReturnType<typeof planLanding>
  const concerned = (file: string) => planOf(file).flatMap(({ suite }) => (suite.when ? [] : suite.name))
  before(() => {
    const files = globSync('{consensus,docker,docs,integrations,node,scripts,src,test}/**/*.*', {
      cwd: ROOT,
      withFileTypes: true,
    }).flatMap((entry) => (entry.isFile() ? relative(ROOT, join(entry.parentPath, entry.name)) : []))
    const distance = readInputs(ROOT, [...files, 'package.json'], [])
    planOf = (...changed) => planLanding(SUITES, changed, distance)
  })

  it('has the suites that use a changed source, worker, page or package', () => {
    const cases = {
      'node/store/records/keys.ts': ['recovery', 'upgrade', 'compatibility', 'corruption', 'sim', 'chaos'],
      'node/sinks/mirrors/mirror-thread.ts': ['mirrors'],
      'node/web/dashboard/app.tsx': ['browser'],
      'src/crypto/assembly/ml-dsa.ts': ['verifiers'],
      'docs/operations/ceremony.md': ['ceremony'],
      'docs/guides/auditor.md': ['ceremony', 'manual'],
      'integrations/go/go.mod': ['go', 'verifiers'],
      'integrations/python/pyproject.toml': ['quantum', 'verifiers'],
      'consensus/spec/ordering.qnt': ['consensus'],
    }
    for (const [file, names] of Object.entries(cases)) {
      for (const name of names) assert.ok(concerned(file).includes(name), `${file}: ${name}`)
    }
    assert.deepEqual(concerned('docs/glossary.md').sort(), ['install', 'install-matrix', 'package'])
  })

  it('begins its optional suites with the one that is closest to the change', () => {
    const first = (file: string) => planOf(file).find(({ isOptional }) => isOptional)!
    assert.equal(first('node/sinks/mirrors/mirror-thread.ts').suite.name, 'mirrors')
    assert.equal(first('test/browser/serve.ts').why, 'test/browser/serve.ts changed')
  })

  it('defers no critical suite when everything is concerned', () => {
    const plan = planOf('package-lock.json')
    const deferred = likelyDeferred(plan)
    assert.equal(plan.length, SUITES.length)
    assert.ok(deferred.length > 0)
    assert.deepEqual(
      deferred.filter(({ critical, when }) => critical ?? when),
      [],
    )
    assert.ok(totalCost(SUITES.filter((suite) => !deferred.includes(suite))) <= LANDING.budget)
  })
})

describe('recent changes', () => {
  const { path } = scratch()

  it('are those of the working tree and of the last hours, or those after a given commit', () => {
    const root = path('repository')
    const write = (file: string) => {
      mkdirSync(dirname(join(root, file)), { recursive: true })
      writeFileSync(join(root, file), file)
    }
    const git = (hour: string, ...args: string[]) =>
      execFileSync('git', ['-c', 'user.name=Test', '-c', 'user.email=test@example.org', ...args], {
        cwd: root,
        env: {
          ...process.env,
          GIT_CONFIG_GLOBAL: '/dev/null',
          GIT_COMMITTER_DATE: `2026-01-01T${hour}:00:00Z`,
        },
        stdio: 'pipe',
      })
    const commit = (hour: string) => [git(hour, 'add', '.'), git(hour, 'commit', '-m', hour)]
    write('old')
    git('00', 'init')
    commit('00')
    write('a/größe 1')
    commit('10')
    git('11', 'mv', 'old', 'new')
    commit('11')
    write('untracked')
    assert.deepEqual(readHistory(root), {
      files: ['a/größe 1', 'new', 'untracked', 'old'],
      changed: ['untracked', 'new', 'old', 'a/größe 1'],
    })
    assert.deepEqual(readHistory(root, 'HEAD~1').changed, ['untracked', 'new', 'old'])
    assert.throws(() => readHistory(root, 'no-such-commit'))
  })
})
