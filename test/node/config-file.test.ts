/** qat.yaml: what is read, and how mistakes are named. */
import assert from 'node:assert/strict'
import { explain } from '../../node/app/explain.ts'
import { settingsCheck, settingsOf } from '../../node/app/settings.ts'
import { FEATURES } from '../../node/features/list.ts'
import { ConfigFile, nodeSettings } from '../../node/folder/config-file.ts'
import { utf8 } from '../../src/bytes.ts'

const GOOD = `# The node of the platform team
name: alpha
listen: [/ip4/0.0.0.0/tcp/9480]
rpc:
  host: 127.0.0.1
  port: 8480
`
const check = settingsCheck('alpha', FEATURES)
const read = async (text: string) => {
  const file = new ConfigFile(utf8(text))
  const settings = nodeSettings(file)
  // The check adds the path to the message.
  await check(file).catch((error) => Promise.reject(error.cause))
  return settings
}

describe('qat.yaml', () => {
  it('is YAML with comments, or JSON', async () => {
    const settings = await read(GOOD)
    assert.deepEqual(settings.rpc, { host: '127.0.0.1', port: 8480 })
    assert.deepEqual(await read(JSON.stringify(settings)), settings)
  })

  it('is refused with the line, the field, and the nearest name', async () => {
    const cases: [string, RegExp][] = [
      [`${GOOD}logLevl: debug\n`, /^Line 7: There is no field "logLevl"\. Did you mean "logLevel"\?$/],
      [`${GOOD}  ports: 1\n`, /^Line 7: There is no field "rpc\.ports"\. Did you mean "port"\?$/],
      [`${GOOD}logLevel: warm\n`, /^Line 7: "logLevel" must be one of: .*\. Did you mean "warn"\?$/],
      [GOOD.replace('8480', '"8480"'), /^Line 6: "rpc\.port" must be integer\.$/],
      [GOOD.replace('  port: 8480\n', ''), /^Line 5: The field "rpc\.port" is missing\.$/],
      [
        `${GOOD}webhooks:\n  hooks:\n    - { name: x, source: y }\n`,
        /^Line 9: The field "webhooks\.hooks\[0\]\.connector" is missing\.$/,
      ],
      [`${GOOD}webhook: {}\n`, /^Line 7: There is no field "webhook"\. Did you mean "webhooks"\?$/],
      [`${GOOD}collector:\n`, /^Line 7: "collector" must be object\.$/],
      [`${GOOD}name: bravo\n`, /^Line 7 is not valid YAML: Map keys must be unique\.$/],
      [`${GOOD}a: &x [1]\nb: *x\n`, /^It uses what is not read here/],
      [`${GOOD}  trustProxy: [0.0.0.0/0]\n`, /not an address or network of proxies/],
      ['', /must have settings/],
      ['- alpha\n', /must have settings/],
    ]
    for (const [text, expected] of cases) await assert.rejects(read(text), { message: expected }, text)
  })

  it('has an explanation for each setting', async () => {
    const unexplained = explain(await settingsOf(FEATURES)).filter(
      ({ meaning }) => meaning.replace(/ \(.*/, '') === '',
    )
    assert.deepEqual(
      unexplained.map(({ name }) => name),
      [],
    )
  })
})
