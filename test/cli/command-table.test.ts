import assert from 'node:assert/strict'
import { COMMANDS } from '../../node/app/programs/commands.ts'
import { createProgram } from '../../node/app/programs/qat.ts'
import type { CommandTable } from '../../node/cli/command-table.ts'
import { complete } from '../../node/cli/complete.ts'
import { commandsNamed } from '../../node/cli/program.ts'
import { OLD_SPELLINGS } from '../../node/cli/spellings.ts'
import { qat, refusal } from './run-qat.ts'

const mapValues = (object, change) =>
  Object.fromEntries(Object.entries(object).map(([key, value]) => [key, change(value, key)]))

/** The rows of the table that this command line loads. */
async function loadedBy(args: readonly string[]): Promise<string[]> {
  const loaded: string[] = []
  const watch = (load, name) => () => {
    loaded.push(name)
    return load()
  }
  const table: CommandTable = mapValues(COMMANDS, (rows) =>
    mapValues(rows, (row, name) => ({
      ...row,
      load: row.load && watch(row.load, name),
      members: mapValues(row.members ?? {}, (load, member) => watch(load, `${name} ${member}`)),
    })),
  )
  await createProgram(args, table)
  return loaded
}

async function helpOf(args: readonly string[]): Promise<string> {
  const program = await createProgram(args)
  let printed = ''
  for (const command of commandsNamed(program, program.rewrite(args)))
    command.configureOutput({ writeOut: (text) => (printed += text) })
  await assert.rejects(program.parseAsync(args), { exitCode: 0 })
  return printed
}

describe('the table of commands', () => {
  it('loads nothing for the top help', async () => {
    for (const args of [[], ['--help'], ['help'], ['--version'], ['stauts'], ['constructor']])
      assert.deepEqual(await loadedBy(args), [])
  })

  it('loads only the command that a command line names', async () => {
    for (const [name, { members = {} }] of Object.values(COMMANDS).flatMap(Object.entries)) {
      const lines = Object.keys(members).map((member) => `${name} ${member}`)
      for (const line of lines.length > 0 ? lines : [name])
        assert.deepEqual(await loadedBy(['--json', ...line.split(' '), 'x']), [line])
    }
    assert.deepEqual(await loadedBy(['keys', 'list']), ['keys'])
    assert.deepEqual(await loadedBy(['help', 'keygen']), ['keys generate'])
  })

  it('has members under the names that their files give them', async () => {
    const program = await createProgram()
    for (const [name, { members = {} }] of Object.values(COMMANDS).flatMap(Object.entries))
      for (const member of Object.keys(members))
        assert.equal(commandsNamed(program, [name, member]).length, 3, `${name} ${member}`)
  })
})

describe('an old name of a command', () => {
  it('leads to the same command, also after global options and after help', async () => {
    for (const [old, current] of OLD_SPELLINGS) {
      const help = await helpOf([...current, '--help'])
      assert.match(help, new RegExp(`^Usage: qat ${current.join(' ')} `))
      assert.equal(await helpOf(['--json', old, '--help']), help)
      assert.equal(await helpOf(['help', old]), help)
      assert.equal(await helpOf(['help', ...current]), help)
    }
  })

  it('gives the same output and exit code, without a warning', async () => {
    const run = async (line: string) => {
      const { code, stdout, stderr } = await qat(line.split(' '))
      return { code, stdout, stderr }
    }
    const [old, current] = await Promise.all([run('fsck --bogus'), run('node fsck --bogus')])
    assert.deepEqual(old, current)
    assert.match(old.stderr, /^qat: [^\n]+\n {5}See: qat node fsck --help\n$/)
  })

  it('is rewritten only where it is the command', async () => {
    const program = await createProgram([])
    const args = ['run', '--name', 'backup', '--', 'restore']
    assert.deepEqual(program.rewrite(args), args)
  })

  it('qat gate takes --rules and --policy, but not both', async () => {
    for (const gate of [
      ['gate', '--subject', 'web'],
      ['gate', 'coverage'],
    ]) {
      for (const flag of ['--rules', '--policy'])
        assert.match((await refusal([...gate, flag, '/nowhere/g.yaml'])).message, /\/nowhere\/g\.yaml/)
      assert.match((await refusal([...gate, '--rules', 'a', '--policy', 'b'])).message, /--ledger-policy/)
    }
  })
})

describe('a choice', () => {
  it('is accepted in any letter case', async () => {
    for (const [line, name, value] of [
      ['query --order ASC', 'order', 'asc'],
      ['log --phase Build', 'phase', 'build'],
      ['report --out x --framework SOC2', 'framework', 'soc2'],
      ['keygen --out x --alg ml-dsa-87', 'alg', 'ML-DSA-87'],
    ]) {
      const args = line.split(' ')
      const program = await createProgram(args)
      const command = commandsNamed(program, program.rewrite(args)).at(-1)!
      command.action(() => undefined)
      await program.parseAsync(args)
      assert.equal(command.opts()[name], value)
    }
  })
})

describe('completion', () => {
  for (const [line, expected] of [
    ['qu', ['query', 'quantum']],
    ['--json node re', ['reload', 'restore']],
    ['member re', ['remove', 'replace', 'record']],
    ['help node fs', ['fsck']],
    ['query --ord', ['--order']],
    ['query --js', ['--json']],
    ['gate --pol', []],
    ['query --order ', ['asc', 'desc']],
    ['query --order=a', ['asc']],
    ['query --order =', ['asc', 'desc']],
    ['query --subject ', []],
    ['gate --subject coverage s', ['serve', 'snapshot']],
    ['verify --policy ', 'files'],
    ['verify ', 'files'],
    ['start --dir ', 'directories'],
    ['run -- ', 'files'],
    ['get ', []],
    ['completion ', ['bash', 'zsh', 'fish']],
  ] as const) {
    it(`of "qat ${line}"`, async () => {
      const words = line.split(' ')
      const found = complete(await createProgram(words.slice(0, -1)), words)
      assert.deepEqual(typeof found === 'string' ? found : found.map(([value]) => value), expected)
    })
  }
})
