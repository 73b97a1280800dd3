/**
 * The house rules that a compiler cannot hold: which layer may import which, what the pure layers may not
 * touch, and what no file may be left with. Each table says what is forbidden and why.
 */
import assert from 'node:assert/strict'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import { fileURLToPath } from 'node:url'

const ROOT = fileURLToPath(new URL('..', import.meta.url))
const NO_PACKAGES: readonly RegExp[] = []
const ANY_PACKAGE = [/./]

/** Imports only go down. Nothing that runs imports from scripts/ or test/. */
const LAYERS = [
  {
    folder: 'src',
    mayImport: ['src'],
    packages: [/^@noble\/(?:curves|hashes|post-quantum)\/[a-z0-9-]+\.js$/, /^canonicalize$/],
    why: 'the ledger runs unchanged in a browser, so it rests on four pure packages and on nothing else',
  },
  {
    folder: 'consensus',
    mayImport: ['src', 'consensus'],
    packages: NO_PACKAGES,
    why: 'ordering is a state machine that a seeded simulator replays step by step',
  },
  {
    folder: 'node',
    mayImport: ['src', 'consensus', 'node'],
    packages: ANY_PACKAGE,
    why: 'the process is the top layer; scripts and tests use it, never the reverse',
  },
]

/**
 * The folders of node/, from the ground up: each may import those before it. docs/architecture.md has the same list.
 */
const FOLDERS = [
  'platform',
  'capture',
  'crypto',
  'blob',
  'api',
  'spool',
  'client',
  'store',
  'audit',
  'links',
  'kernel',
  'net',
  'rpc',
  'ledger',
  'folder',
  'devnet',
  'history',
  'cli',
  'plugin',
  'sinks',
  'sources',
  'features',
  'web',
  'app',
  'bin',
]

/** The directory of a source, a sink or another feature, such as "sinks/tiles". */
const featureOf = (path: string) => /^\/?node\/((?:sources|sinks|features)\/[\w-]+)\//.exec(path)?.[1]

/** Features that others may import: the files of the log, what sources have in common, and the keys of KMEs. */
const SHARED_FEATURES = ['sinks/tiles', 'sources/common', 'features/qkd']

/** Files that define commands, their options or their output: cli/, and `commands/` elsewhere. The rest is library code. */
const COMMAND_FILE =
  /^node\/(?:cli|app\/(?:programs|commands)|(?:sources|sinks|features)\/[\w-]+\/commands)\//

/** The files of the store that the rest of the node may import. */
const STORE_ENTRIES = [
  'ledger-store.ts',
  'open-store.ts',
  'records/api.ts',
  'blocks/archive/api.ts',
  'verify/api.ts',
  'transfer/api.ts',
  'check/api.ts',
].map((file) => `/node/store/${file}`)

/** The package's two exports, and what the commands for admins use. */
const CLIENT_ENTRIES = ['index.ts', 'browser.ts', 'membership/api.ts'].map((file) => `/node/client/${file}`)

/** Packages that have one home each, so that they can be replaced there. */
const HOMES = [
  {
    packages: /^(?:libp2p|@libp2p\/.+|@chainsafe\/libp2p-.+|@multiformats\/.+)$/,
    homes: ['node/net/', 'node/links/'],
    why: 'the rest of the node speaks to the Network interface, which a simulation can implement in memory',
  },
  {
    packages: /^(?:classic-level|abstract-level)$/,
    homes: ['node/store/records/level.ts'],
    why: 'the stores speak to the Kv interface, and one file knows how LevelDB keeps its promises',
  },
]

/** What src/ and consensus/ may not touch. `example` is what the pattern must find. */
const IMPURE = [
  { example: `import 'node:fs'`, pattern: /['"]node:/, why: 'Node only: it does not exist in a browser' },
  { example: 'Buffer.from(x)', pattern: /\bBuffer\b/, why: 'Node only; Uint8Array does' },
  { example: 'process.env', pattern: /\bprocess\b/, why: 'Node only; settings are handed in' },
  {
    example: 'require("x")',
    pattern: /\brequire\s*\(/,
    why: 'imports stand at the top, where this test sees them',
  },
  {
    example: 'await import(x)',
    pattern: /\bimport\s*\(/,
    why: 'imports stand at the top, where this test sees them',
  },
  {
    example: 'globalThis.x',
    pattern: /\bglobalThis\b|\b(?:window|self)\./,
    why: 'a back door to all of this',
  },
  {
    example: 'setTimeout(f, 1)',
    pattern: /\bset(?:Timeout|Interval|Immediate)\b/,
    why: 'time is handed in as ticks',
  },
  { example: 'queueMicrotask(f)', pattern: /\bqueueMicrotask\b/, why: 'the caller decides what runs when' },
  { example: 'Date.now()', pattern: /\bDate\.now\b/, why: 'the clock is handed in' },
  { example: 'new Date()', pattern: /\bnew Date\b(?!\(\s*[^)\s])/, why: 'the clock is handed in' },
  { example: 'performance.now()', pattern: /\bperformance\b/, why: 'the clock is handed in' },
  {
    example: 'Math.random()',
    pattern: /\bMath\.random\b/,
    why: 'randomness is handed in, so that a seed replays a run',
  },
  {
    example: 'crypto.randomUUID()',
    pattern: /\bcrypto\.|\brandom(?:Bytes|UUID)\b|\bgetRandomValues\b/,
    why: 'randomness is handed in',
  },
  { example: 'fetch(url)', pattern: /\bfetch\s*\(/, why: 'no network: the caller passes the bytes in' },
  {
    example: 'new WebSocket(url)',
    pattern: /\b(?:WebSocket|XMLHttpRequest|EventSource|Worker)\b/,
    why: 'no network, no threads',
  },
  { example: 'localStorage.x', pattern: /\b(?:localStorage|sessionStorage|indexedDB)\b/, why: 'no disk' },
  {
    example: 'console.log(x)',
    pattern: /\bconsole\b/,
    why: 'results are returned and errors thrown, not printed',
  },
  {
    example: 'text.toLocaleString()',
    pattern: /\b(?:toLocale\w+|localeCompare|Intl)\b/,
    why: 'the same on every machine, in every language',
  },
]

/** The one file of the pure layers that may name Date: it formats instants, and reads no clock. */
const DATE_HOME = 'src/json.ts'

/** What no file may be left with. */
const LEFT_OVER = [
  {
    example: 'TO' + 'DO',
    pattern: /\b(?:TO[D]O|FIXM[E]|XX[X])\b/,
    why: 'do it, or write it where someone will look for it',
  },
  {
    example: 'describe' + '.only(',
    pattern: /\b(?:describe|context|it|suite|test)\.only\s*\(/,
    why: 'it would silence every other test',
  },
  {
    example: 'it' + '.skip(',
    pattern: /\b(?:describe|context|it|suite|test)\.skip\s*\(|\bx(?:it|describe)\s*\(/,
    why: 'a test is mended or removed; what a machine lacks is asked for with this.skip()',
  },
]

interface File {
  readonly path: string
  /** Without comments, line numbers kept. */
  readonly code: string
  readonly text: string
}

/** Every source file below a folder of the repository; none if the folder is absent. */
function filesBelow(folder: string, extensions = /\.(?:tsx?|js)$/): File[] {
  const names = readdirSync(ROOT).includes(folder) ? readdirSync(join(ROOT, folder), { recursive: true }) : []
  return names
    .map((name) => posix.join(folder, String(name).replaceAll('\\', '/')))
    .filter((path) => extensions.test(path) && !path.includes('/node_modules/'))
    .map((path) => {
      const text = readFileSync(join(ROOT, path), 'utf8')
      return { path, text, code: withoutComments(text) }
    })
}

// Good enough for our own formatted code: a comment begins a line or follows white space.
function withoutComments(text: string): string {
  const blank = (found: string) => found.replace(/[^\n]/g, ' ')
  return text.replace(/(?<=^|\s)\/\*[\s\S]*?\*\//g, blank).replace(/(?<=^|\s)\/\/ .*/g, blank)
}

const ANY_IMPORT = /(?<!['"])\b(?:from|import)\s*\(?\s*['"]([^'"]+)['"]/g
const STATIC_IMPORT = /(?<!['"])\b(?:from|import)\s*['"]([^'"]+)['"]/g

/** The specifiers of imports and re-exports; a relative one as a path from the root, with a leading slash. */
function importsOf({ path, code }: File, pattern = ANY_IMPORT): string[] {
  return [...code.matchAll(pattern)].map(([, specifier]) =>
    specifier!.startsWith('.') ? posix.join('/', posix.dirname(path), specifier!) : specifier!,
  )
}

/** Cycles of imports between groups of files, such as "a -> b -> a". Imports within a group do not count. */
function cyclesIn(files: readonly File[], groupOf: (path: string) => string): string[] {
  const imports = new Map<string, Set<string>>()
  for (const file of files) {
    const group = groupOf(file.path)
    const others = imports.get(group) ?? new Set()
    for (const each of importsOf(file)) if (each.startsWith('/')) others.add(groupOf(each.slice(1)))
    imports.set(group, others)
  }
  const done = new Set<string>()
  const cycles: string[] = []
  const visit = (group: string, way: readonly string[]) => {
    if (way.includes(group)) cycles.push([...way.slice(way.indexOf(group)), group].join(' -> '))
    if (way.includes(group) || done.has(group)) return
    for (const next of imports.get(group) ?? []) if (next !== group) visit(next, [...way, group])
    done.add(group)
  }
  for (const group of imports.keys()) visit(group, [])
  return cycles
}

/** `path:line` of everything that `pattern` finds. */
function findings({ path, code }: File, pattern: RegExp, text = code): string[] {
  return text
    .split('\n')
    .flatMap((line, i) => (pattern.test(line) ? [`${path}:${i + 1}: ${line.trim()}`] : []))
}

const PURE = [...filesBelow('src'), ...filesBelow('consensus')]

describe('the house', () => {
  it('has files where this test looks for them', () => {
    for (const { folder } of LAYERS) assert.ok(filesBelow(folder).length > 10, folder)
    const [json] = PURE.filter(({ path }) => path === DATE_HOME)
    assert.deepEqual(importsOf(json!), ['canonicalize', '/src/bytes.ts', '/src/errors.ts', '/src/limits.ts'])
  })

  for (const { folder, mayImport, packages, why } of LAYERS) {
    it(`${folder}/ imports only from ${mayImport.join(', ')}: ${why}`, () => {
      const wrong = filesBelow(folder).flatMap((file) =>
        importsOf(file)
          .filter((specifier) =>
            specifier.startsWith('/')
              ? !mayImport.some((layer) => specifier.startsWith(`/${layer}/`))
              : !packages.some((pattern) => pattern.test(specifier)),
          )
          .map((specifier) => `${file.path} imports ${specifier}`),
      )
      assert.deepEqual(wrong, [])
    })
  }

  it('has folders in node/ that import only those before them', () => {
    const placeOf = (path: string) => FOLDERS.indexOf(path.split('/')[path.startsWith('/') ? 2 : 1]!)
    const wrong = filesBelow('node').flatMap((file) =>
      importsOf(file)
        .filter((specifier) => specifier.startsWith('/node/') && placeOf(specifier) > placeOf(file.path))
        .map((specifier) => `${file.path} imports ${specifier}`),
    )
    assert.deepEqual(wrong, [])
    assert.ok(filesBelow('node').every(({ path }) => placeOf(path) >= 0))
  })

  it('has the same folders of node/ in docs/architecture.md', () => {
    const text = readFileSync(join(ROOT, 'docs/architecture.md'), 'utf8')
    const [, table] = text.split('| responsibility')
    assert.deepEqual(
      [...table!.matchAll(/^\| `(\w+)`/gm)].map(([, folder]) => folder),
      FOLDERS,
    )
  })

  it('has features that use ledger, store and net in a node only through the kernel', () => {
    const features = new Map(
      filesBelow('node').flatMap((file) =>
        // The simulated KME is a server of its own, with its own store, that a node may host.
        featureOf(file.path) && !file.path.includes('/kme/') ? [[`/${file.path}`, file]] : [],
      ),
    )
    // A command loads its code in its action, by a dynamic import. A node loads only what these files import.
    const loaded = new Set([...features.keys()].filter((path) => /\/(?:feature|open)\.ts$/.test(path)))
    for (const path of loaded) {
      for (const each of importsOf(features.get(path)!, STATIC_IMPORT))
        if (features.has(each)) loaded.add(each)
    }
    const wrong = [...loaded].flatMap((path) =>
      importsOf(features.get(path)!, STATIC_IMPORT)
        .filter((specifier) => /^\/node\/(?:ledger|store|net)\//.test(specifier))
        .map((specifier) => `${path} imports ${specifier}`),
    )
    assert.deepEqual(wrong, [])
    assert.ok(loaded.has('/node/features/qkd/node-qkd.ts'))
  })

  it('imports the store only through its entry points', () => {
    const wrong = filesBelow('node')
      .filter(({ path }) => !path.startsWith('node/store/'))
      .flatMap((file) =>
        importsOf(file)
          .filter((specifier) => specifier.startsWith('/node/store/') && !STORE_ENTRIES.includes(specifier))
          .map((specifier) => `${file.path} imports ${specifier}`),
      )
    assert.deepEqual(wrong, [])
  })

  it('reaches the files of blocks and of the index only through the port that the simulator replaces', () => {
    const wrong = ['blocks', 'index', 'chain', 'scrub']
      .flatMap((part) => filesBelow(`node/store/${part}`))
      .filter((file) => importsOf(file).some((each) => /^node:fs|\/records\/level(?:db\/|\.ts)/.test(each)))
    assert.deepEqual(
      wrong.map(({ path }) => path),
      [],
    )
  })

  it('imports cli/ only from command files, so that library code never prints or prompts', () => {
    const wrong = filesBelow('node')
      .filter(({ path }) => !COMMAND_FILE.test(path))
      .flatMap((file) =>
        importsOf(file)
          .filter((specifier) => specifier.startsWith('/node/cli/'))
          .map((specifier) => `${file.path} imports ${specifier}`),
      )
    assert.deepEqual(wrong, [])
  })

  it('has no file in client/ that its entry points do not reach', () => {
    const files = new Map(filesBelow('node/client').map((file) => [`/${file.path}`, file]))
    const reached = new Set(CLIENT_ENTRIES.filter((path) => files.has(path)))
    for (const path of reached)
      for (const each of importsOf(files.get(path)!)) if (files.has(each)) reached.add(each)
    assert.deepEqual(
      [...files.keys()].filter((path) => !reached.has(path)),
      [],
    )
  })

  it('has a client that neither parses options nor prints', () => {
    const pattern = /['"]commander['"]|\bconsole\.|\bprocess\.(?:stdout|stderr|argv|exit)\b/
    assert.deepEqual(
      filesBelow('node/client').flatMap((file) => findings(file, pattern)),
      [],
    )
  })

  it('has commands that call nodes only through the typed calls of the client', () => {
    const pattern = /\/client\/transport\.ts|\bclientOf\b|\bjsonrpc:/
    const commands = filesBelow('node').filter(({ path }) => COMMAND_FILE.test(path))
    assert.deepEqual(
      commands.flatMap((file) => findings(file, pattern)),
      [],
    )
  })

  it('has commands that import client/membership/ only through its entry points', () => {
    const pattern = /\/client\/membership\/(?!(?:api|present)\.ts)/
    const commands = filesBelow('node').filter(({ path }) => COMMAND_FILE.test(path))
    assert.deepEqual(
      commands.flatMap((file) => findings(file, pattern)),
      [],
    )
  })

  it('has features that can be removed one by one', () => {
    const wrong = filesBelow('node').flatMap((file) =>
      importsOf(file)
        .filter((specifier) => {
          const other = featureOf(specifier)
          const isOwn = featureOf(file.path) === undefined || featureOf(file.path) === other
          return other !== undefined && !isOwn && !SHARED_FEATURES.includes(other)
        })
        .map((specifier) => `${file.path} imports ${specifier}`),
    )
    assert.deepEqual(wrong, [])
  })

  it('has no cycle of files that import each other', () => {
    const files = LAYERS.flatMap(({ folder }) => filesBelow(folder))
    assert.deepEqual(
      cyclesIn(files, (path) => path),
      [],
    )
  })

  it('has no cycle of folders in node/', () => {
    assert.deepEqual(cyclesIn(filesBelow('node'), posix.dirname), [])
  })

  it('has every file that node/README.md names', () => {
    const text = readFileSync(join(ROOT, 'node/README.md'), 'utf8')
    const named = [...text.matchAll(/`([\w./-]+\.(?:ts|md))`/g)].map(([, path]) => path!)
    assert.ok(named.length > 40)
    const absent = named.filter(
      (path) => !existsSync(join(ROOT, 'node', path)) && !existsSync(join(ROOT, path)),
    )
    assert.deepEqual(absent, [])
  })

  for (const { packages, homes, why } of HOMES) {
    it(`${homes.join(' and ')} alone import ${packages.source}: ${why}`, () => {
      const wrong = LAYERS.flatMap(({ folder }) => filesBelow(folder))
        .filter(({ path }) => !homes.some((home) => path.startsWith(home)))
        .flatMap((file) =>
          importsOf(file)
            .filter((specifier) => packages.test(specifier))
            .map((specifier) => `${file.path} imports ${specifier}`),
        )
      assert.deepEqual(wrong, [])
    })
  }

  for (const { example, pattern, why } of IMPURE) {
    it(`src/ and consensus/ do without ${example}: ${why}`, () => {
      assert.match(example, pattern)
      assert.deepEqual(
        PURE.flatMap((file) => findings(file, pattern)),
        [],
      )
    })
  }

  it(`only ${DATE_HOME} names Date: engines disagree on what else it parses`, () => {
    const wrong = PURE.filter(({ path }) => path !== DATE_HOME).flatMap((file) => findings(file, /\bDate\b/))
    assert.deepEqual(wrong, [])
  })

  for (const { example, pattern, why } of LEFT_OVER) {
    it(`no file is left with ${example}: ${why}`, () => {
      assert.match(example, pattern)
      const files = ['src', 'consensus', 'node', 'scripts', 'test', 'docker', 'integrations'].flatMap(
        (folder) => filesBelow(folder, /\.(?:ts|js|mjs|html|css|md|ya?ml|sh)$/),
      )
      assert.deepEqual(
        files.flatMap((file) => findings(file, pattern, file.text)),
        [],
      )
    })
  }
})
