/** docs/integrations/support.md has a row for everything that talks to another system, and names only suites that exist. */
import assert from 'node:assert/strict'
import { globSync, readdirSync, readFileSync } from 'node:fs'
import { basename } from 'node:path'
import { fileURLToPath } from 'node:url'
import { KINDS } from '../node/sources/collector/config.ts'
import { CONNECTORS } from '../node/sources/webhooks/connectors/list.ts'
import { SUITES } from './suites.ts'

const ROOT = fileURLToPath(new URL('..', import.meta.url))
const read = (path: string) => readFileSync(ROOT + path, 'utf8')
const codeIn = (text = '') => [...text.matchAll(/`([^`]+)`/g)].map(([, name]) => name!)

/** The cells of each table, without its header, by the heading above it. */
const TABLES = new Map(
  read('docs/integrations/support.md')
    .split(/^#+ /m)
    .map((section) => {
      const [heading, ...lines] = section.split('\n')
      const rows = lines.filter((line) => line.startsWith('|')).slice(2)
      return [
        heading,
        rows.map((row) =>
          row
            .split('|')
            .slice(1, -1)
            .map((cell) => cell.trim()),
        ),
      ]
    }),
)
const LEVELS = TABLES.get('Support matrix')!.map(([level]) => level)
const ROWS = [...TABLES].flatMap(([heading, rows]) => (heading === 'Support matrix' ? [] : rows))

const directoriesIn = (path: string, ...except: string[]) =>
  readdirSync(ROOT + path, { withFileTypes: true })
    .filter((entry) => entry.isDirectory() && !except.includes(entry.name))
    .map(({ name }) => name)
const files = (pattern: string) => globSync(pattern, { cwd: ROOT })

const EXPECTED = {
  'Webhook connectors': [...Object.keys(CONNECTORS), 'json'],
  'Collected logs': [...Object.keys(KINDS), 'json'],
  'Other sources': [
    ...directoriesIn('node/sources', 'webhooks', 'collector', 'common'),
    ...directoriesIn('node/sources/webhooks', 'commands', 'connectors', 'delivery', 'otlp'),
    ...files('node/sources/**/*-stream.ts').map((path) => basename(path, '-stream.ts')),
  ],
  Sinks: [
    ...directoriesIn('node/sinks', 'mirrors'),
    ...files('node/sinks/mirrors/*.ts')
      .filter((path) => /^export class \w+ implements \w+Target\b/m.test(read(path)))
      .map((path) => basename(path, '.ts')),
  ],
  Integrations: directoriesIn('integrations'),
}

describe('the support matrix', () => {
  for (const [heading, names] of Object.entries(EXPECTED)) {
    it(`has exactly one row for each of: ${heading}`, () => {
      assert.deepEqual(
        TABLES.get(heading)!
          .flatMap(([name]) => codeIn(name))
          .toSorted(),
        names.toSorted(),
      )
    })
  }

  it('gives each row a level, and suites that exist', () => {
    for (const [name, level, , suites] of ROWS) {
      assert.ok(LEVELS.includes(level), `${name} has the unknown level "${level}".`)
      assert.notDeepEqual(codeIn(suites), [], `${name} names no suite.`)
      for (const suite of codeIn(suites))
        assert.ok(
          SUITES.some((each) => each.name === suite),
          `${name} names the unknown suite ${suite}.`,
        )
    }
  })
})
