/** No option of any command silently drops a value because another one follows. */
import assert from 'node:assert/strict'
import { isDeepStrictEqual } from 'node:util'
import { Command, type Option } from 'commander'
import { createProgram } from '../../node/app/programs/qat.ts'
import { rpcOption, tokenOption } from '../../node/cli/options.ts'
import { watchRepeatedOptions } from '../../node/cli/repeated-options.ts'
import { qat, scratch } from './run-qat.ts'

const commandsIn = (command: Command): Command[] => [command, ...command.commands.flatMap(commandsIn)]

/** Pairs of values. Each option takes at least one of them. */
const PAIRS = [
  ['one', 'two'],
  ['code', 'test'],
  ['2', '3'],
  ['2000', '3000'],
  ['http://one.example', 'http://two.example'],
  ['10.0.0.1', '10.0.0.2'],
  ['2026-01-01', '2026-01-02'],
  ['2026-01-01T00:00:00Z', '2026-01-02T00:00:00Z'],
  ['2m', '3m'],
  ['2d', '3d'],
  ['0.25', '0.5'],
  ['a=1', 'b=2'],
  ['a@2026-01-01', 'b@2026-01-02'],
  ['a'.repeat(40), 'b'.repeat(40)],
  ['postgres://one.example/a', 'postgres://two.example/a'],
  ['t/a=127.0.0.1:1000:1001', 't/b=127.0.0.1:1002:1003'],
]

/** The option's value after these texts, as commander's parser would set it. */
function valueAfter(option: Option, texts: readonly string[], isWatched: boolean): unknown {
  const command = new Command().exitOverride().configureOutput({ outputError: () => undefined })
  command.addOption(option)
  if (isWatched) watchRepeatedOptions(command, assert.fail)
  command.parseOptions(texts.flatMap((text) => [option.long!, text]))
  return command.getOptionValue(option.attributeName())
}

function takes(option: Option, pair: readonly string[]): boolean {
  try {
    return !isDeepStrictEqual(valueAfter(option, [pair[0]!], false), valueAfter(option, [pair[1]!], false))
  } catch {
    return false
  }
}

describe('an option that is given twice', () => {
  it('keeps both values or is reported, in every command', async () => {
    const fates = { kept: 0, reported: 0 }
    const untested: string[] = []
    for (const command of commandsIn(await createProgram())) {
      for (const option of command.options.filter(({ required, optional }) => required || optional)) {
        const what = `${command.name()} ${option.long}`
        const pair = [option.argChoices?.slice(0, 2) ?? [], ...PAIRS].find(
          (each) => each.length === 2 && takes(option, each),
        )
        if (!pair) {
          if (option.argChoices?.length !== 1) untested.push(what)
          continue
        }
        const [first, second] = pair as [string, string]
        if (isDeepStrictEqual(valueAfter(option, pair, false), valueAfter(option, [second], false))) {
          assert.throws(() => valueAfter(option, pair, true), /is given twice with different values/, what)
          assert.deepEqual(valueAfter(option, [first, first], true), valueAfter(option, [first], false), what)
          fates.reported++
        } else {
          assert.deepEqual(valueAfter(option, pair, true), valueAfter(option, pair, false), what)
          fates.kept++
        }
      }
    }
    assert.deepEqual(untested, [])
    assert.ok(fates.kept > 10 && fates.reported > 100, JSON.stringify(fates))
  })

  it('is no error if it means the same, or replaces a variable or the default', () => {
    process.env.QAT_TOKEN = 'of-the-variable'
    try {
      const command = new Command().addOption(rpcOption()).addOption(tokenOption())
      watchRepeatedOptions(command, assert.fail)
      command.parse(['--rpc', 'http://a.example', '--token', 'own', '--rpc=http://a.example/'], {
        from: 'user',
      })
      assert.deepEqual(command.opts(), { rpc: 'http://a.example', token: 'own' })
    } finally {
      delete process.env.QAT_TOKEN
    }
  })

  const { path } = scratch()

  it('keeps the last value, as in earlier releases, with a warning that shows no value', async () => {
    const { code, stderr } = await qat([
      'spool',
      'status',
      '--spool',
      path('secret-one'),
      '--spool',
      path('two'),
    ])
    assert.equal(code, 0, stderr)
    assert.match(stderr, /--spool is given twice with different values, .* The last one is used\./)
    assert.doesNotMatch(stderr, /secret/)
  })

  it('ends a command that gives a verdict with exit code 2, unless it only names the node', async () => {
    const { code, stderr } = await qat(['gate', '--subject', 'api', '--subject', 'web'])
    assert.equal(code, 2)
    assert.match(stderr, /^qat: --subject is given twice with different values, but takes only one\./)
    const other = await qat(['gate', '--token', 'one', '--token', 'two', '--help'])
    assert.equal(other.code, 0, other.stderr)
  })
})
