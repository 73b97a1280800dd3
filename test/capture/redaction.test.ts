/** Redaction: canaries in every spelling and place, ordinary text that stays, and a naive twin. */

import assert from 'node:assert/strict'
import fc from 'fast-check'
import {
  type Environment,
  secretsInCredentials,
  secretsInEnvironment,
  secretsInNetrc,
} from '../../node/capture/redaction/known-secrets.ts'
import { createRedactor } from '../../node/capture/redaction/redactor.ts'
import { parseExactJson } from '../../src/exact-json.ts'
import type { Json, JsonObject } from '../../src/json.ts'
import { readEvent } from '../../src/ledger/event.ts'
import { cpuMsOf } from '../support/cpu-time.ts'

const CANARY = 'cAn4ry/+ "q\\ü=&x'
const redactorFor = (env: Environment, ...named: string[]) => createRedactor(secretsInEnvironment(env, named))

const event = (data: Json, rest: JsonObject = {}): JsonObject => ({
  specversion: '1.0',
  id: '1',
  source: '//ci',
  type: 'ci.build',
  subject: 'app',
  time: '2026-01-01T00:00:00Z',
  datacontenttype: 'application/json',
  data,
  ...rest,
})

describe('redaction', () => {
  it('removes a known secret in plain, base64, URL and JSON spelling', () => {
    const { text } = redactorFor({ NPM_TOKEN: CANARY })
    const spellings = [
      CANARY,
      encodeURIComponent(CANARY),
      new URLSearchParams({ a: CANARY }).toString(),
      JSON.stringify({ a: CANARY }),
      JSON.stringify({ a: CANARY }).replaceAll('/', '\\/'),
    ]
    for (const spelled of spellings) {
      const { value, removed } = text(`before ${spelled} after`)
      assert.deepEqual(removed, [{ kind: 'environment', name: 'NPM_TOKEN' }], spelled)
      assert.match(value, /^before .*\*\*\*.* after$/)
      assert.doesNotMatch(value, /4ry/)
    }
  })

  it('removes it as other languages and shells spell it', () => {
    const redactor = createRedactor(secretsInEnvironment({ DB_PASSWORD: `it's/a <"very"> s\u00e9cret+one` }))
    const spelled = {
      Python: String.raw`it's/a <\"very\"> s\u00e9cret+one`,
      'quote() of Python': 'it%27s/a%20%3C%22very%22%3E%20s%C3%A9cret%2Bone',
      Go: String.raw`it's/a \u003c\"very\"\u003e sécret+one`,
      'a shell': String.raw`it'\''s/a <"very"> sécret+one`,
    }
    for (const [by, text] of Object.entries(spelled)) assert.equal(redactor.text(text).value, '***', by)
  })

  it('removes it from UTF-16, as PowerShell writes it', () => {
    const { text, event: redact } = redactorFor({ DEPLOY_PASSWORD: 'canary-123' })
    for (const before of ['', 'a', 'ab']) {
      const bytes = Buffer.from(`${before}canary-123 b`, 'utf16le')
      assert.match(text(`powershell -EncodedCommand ${bytes.toString('base64')}`).value, /\*\*\*/)
      const { value } = redact({ data_base64: bytes.toString('base64') })
      assert.doesNotMatch(Buffer.from(String(value.data_base64), 'base64').toString('utf16le'), /canary/)
    }
  })

  it('removes it from HTML, hex, base64 in lines, and JSON within JSON, also from one within another', () => {
    const html = (text: string) =>
      text.replace(/[&<>"'\u007f-\uffff]/g, (char) => `&#${char.charCodeAt(0)};`).replaceAll('&#38;', '&amp;')
    const json = (text: string) => JSON.stringify({ a: text })
    const inLines = (text: string) =>
      Buffer.from(`some text before ${text} and after`).toString('base64').replace(/.{20}/g, '$&\r\n')
    const spellings: Record<string, (text: string) => string> = {
      html,
      'named entities': (text) =>
        text.replaceAll('&', '&amp;').replaceAll('"', '&quot;').replaceAll('<', '&lt;'),
      'html twice': (text) => html(html(text)),
      hex: (text) => Buffer.from(text).toString('hex'),
      'hex in groups': (text) => Buffer.from(text).toString('hex').toUpperCase().replace(/../g, '$&:'),
      'base64 in lines': inLines,
      'base64 in lines in JSON': (text) => json(json(inLines(text))),
      'JSON in base64': (text) => inLines(json(text)),
      'a URL in base64': (text) => inLines(encodeURIComponent(text)),
      // So Kubernetes keeps the logins of Docker.
      'base64 twice': (text) => inLines(json(Buffer.from(`user:${text}`).toString('base64'))),
      'JSON three times': (text) => json(json(json(text))),
      'a URL in JSON in HTML': (text) => html(json(`?a=${encodeURIComponent(text)}`)),
      'a URL twice': (text) => encodeURIComponent(encodeURIComponent(text)),
      'bytes of Python': (text) => text.replace('\u00fc', '\\xc3\\xbc'),
    }
    for (const secret of [CANARY, 'canary-<"7f3a">&\'4ry', 'C:\\new\\canary%41'])
      for (const [name, spell] of Object.entries(spellings)) {
        const { text, event: redact } = redactorFor({ NPM_TOKEN: secret })
        const spelled = spell(secret)
        const { value } = text(`before ${spelled} after`)
        assert.match(value, /^before [\s\S]*\*\*\*[\s\S]* after$/, `${name}: ${spelled}`)
        assert.ok(value.length <= spelled.length - secret.length + 20, `${name}: ${value}`)
        const clean = redact(event({ log: [`x ${spelled} y`] })).value
        assert.match(JSON.stringify(clean.data), /\*\*\*/, `${name} in an event`)
        assert.doesNotMatch(JSON.stringify(clean), /4ry|canary|63616e/i, name)
      }
  })

  it('keeps the text around a secret as it was', () => {
    const { text } = redactorFor({ NPM_TOKEN: 'canary"7f3a' })
    const nested = JSON.stringify({ log: JSON.stringify({ a: 'canary"7f3a', b: '50 % & "more"' }) })
    assert.equal(text(nested).value, nested.replace(/canary.*7f3a/, '***'))
  })

  it('finds the forms of tokens in JSON within JSON', () => {
    const { text } = createRedactor([])
    const key = JSON.stringify(JSON.stringify({ kty: 'AKP', priv: 'x'.repeat(43) }))
    assert.equal(text(key).value, key.replace(/x+/, '***'))
  })

  it('removes it from base64 wherever it begins, and leaves less than a byte at each end', () => {
    fc.assert(
      fc.property(
        fc.string({ minLength: 8, maxLength: 40, unit: 'grapheme' }),
        fc.uint8Array({ maxLength: 9 }),
        fc.uint8Array({ maxLength: 9 }),
        fc.constantFrom('base64' as const, 'base64url' as const),
        (secret, before, after, encoding) => {
          const encoded = Buffer.concat([before, Buffer.from(secret), after]).toString(encoding)
          const { text } = createRedactor([{ kind: 'k', name: 'n', value: secret, asWord: false }])
          const { value } = text(encoded)
          const [head, tail] = value.split('***')
          assert.ok(tail !== undefined, `${secret} in ${encoded}`)
          assert.ok(head!.length * 6 <= before.length * 8 + 6)
          assert.ok(tail.replaceAll('=', '').length * 6 <= after.length * 8 + 8)
        },
      ),
    )
  })

  it('removes exactly the characters that belong to a secret, also where secrets overlap', () => {
    const word = fc.string({ minLength: 8, maxLength: 10, unit: fc.constantFrom('a', 'b') })
    fc.assert(
      fc.property(
        fc.array(word, { maxLength: 4 }),
        fc.string({ maxLength: 60, unit: fc.constantFrom('a', 'b') }),
        (secrets, given) => {
          const isSecret = (at: number) =>
            secrets.some((secret) =>
              [...secret].some((_, i) => given.startsWith(secret, at - i) && at - i >= 0),
            )
          const others = [...given].filter((_, at) => !isSecret(at)).join('')
          const known = secrets.map((value) => ({ kind: 'k', name: 'n', value, asWord: false }))
          assert.equal(createRedactor(known).text(given).value.replaceAll('***', ''), others)
        },
      ),
    )
  })

  it('leaves no secret in any place of an event, and counts by kind', () => {
    const token = `ghp_${'a1B2'.repeat(9)}`
    const secrets = redactorFor({ DEPLOY_PASSWORD: 'canary-123', OTHER: 'plain' })
    const given = event(
      { list: ['x canary-123 y', { 'canary-123': 1, 'a canary-123': 2 }], token, kept: 'plain' },
      { source: 'https://u:canary-123@ci/x', subject: 'canary-123', note: token },
    )
    const { value } = secrets.event(given)
    assert.doesNotMatch(JSON.stringify(value), /canary|ghp_/)
    assert.equal(value.redacted, 'environment:5 github-token:2')
    assert.equal(value.source, 'https://u:***@ci/x')
    assert.deepEqual((value.data as JsonObject).kept, 'plain')
    assert.ok(readEvent(value))
  })

  it('looks into data_base64, and keeps other bytes', () => {
    const { data: _, ...rest } = event(null)
    const { event: redact } = redactorFor({ DEPLOY_PASSWORD: 'canary-123' })
    for (const [bytes, expected] of [
      [Buffer.from(`ü canary-123 ghs_${'x'.repeat(40)}`), Buffer.from('ü *** ***')],
      [Buffer.from('\xff\x00canary-123\xfe', 'latin1'), Buffer.from('\xff\x00***\xfe', 'latin1')],
    ] as const) {
      const { value } = redact({ ...rest, data_base64: bytes.toString('base64') })
      assert.deepEqual(Buffer.from(String(value.data_base64), 'base64'), expected)
    }
    const clean = { ...rest, data_base64: Buffer.from([0, 255, 1]).toString('base64') }
    assert.equal(redact(clean).value, clean)
  })

  it('keeps the digits of numbers, and removes a number that is a secret', () => {
    const { event: redact } = redactorFor({ PIN_TOKEN: '1234567890', DEPLOY_PASSWORD: 'canary-123' })
    const data = parseExactJson(
      '{"big":12345678901234567890,"pin":1234567890,"price":1.10,"a":"canary-123"}',
      1_000,
    )
    assert.equal(
      JSON.stringify(redact(event(data)).value.data),
      '{"big":12345678901234567890,"pin":"***","price":1.10,"a":"***"}',
    )
  })

  it('finds secrets by the names of variables, and leaves ordinary values alone', () => {
    const secret: Environment = {
      GITHUB_TOKEN: 'value-0001',
      npm_config__auth: 'value-0002',
      AWS_SECRET_ACCESS_KEY: 'value-0003',
      SYSTEM_ACCESSTOKEN: 'value-0004',
      DB_PASSWORD_1: 'value-0005',
      DATABASE_URL: 'postgres://app:p%40ss-0006@db/x',
      BUILDKITE_REDACTED_VARS: '*_PRIVATE,EXACT',
      MY_PRIVATE: 'value-0007',
      EXACT: 'value-0008',
      SHORT_PASSWORD: 'a1b2c3',
      PGPASSWORD: 'value-0009',
      npm_config__authtoken: 'value-0010',
      DOCKER_AUTH_CONFIG: '{"auths":{"r.example":{"auth":"value-0011"}}}',
    }
    const ordinary: Environment = {
      PWD: '/home/build/app',
      SSH_AUTH_SOCK: '/tmp/ssh-agent/1',
      TOKENIZERS_PARALLELISM: 'tokenizers',
      POSTGRES_PASSWORD: 'postgres',
      USE_TOKEN: 'true',
      SIMPLE_PASSWORD: 'hello',
      SECRET_NAME: 'production-db',
      CACHE_KEY: 'linux-node-24',
      GIT_ASKPASS: '/usr/bin/askpass',
      KEY_FILE_TOKEN: '/etc/hostname',
      QAT_PASSPHRASE_FILE: '/run/secrets/passphrase',
    }
    const found = secretsInEnvironment({ ...secret, ...ordinary }, [], (path) => path === '/etc/hostname')
    assert.deepEqual(
      found.map(({ value }) => value),
      [
        ...[1, 2, 3, 4, 5].map((i) => `value-000${i}`),
        'p%40ss-0006',
        'p@ss-0006',
        'value-0007',
        'value-0008',
        'a1b2c3',
        'value-0009',
        'value-0010',
        'value-0011',
      ],
    )
    const text = 'hello postgres true xa1b2c3x production-db'
    assert.equal(createRedactor(found).text(text).value, text)
    assert.equal(createRedactor(found).text('pw=a1b2c3.').value, 'pw=***.')
    const [named] = secretsInEnvironment({ ODD: 'abcd' }, ['ODD'])
    assert.equal(createRedactor([named!]).text('abcd abcde').value, '*** abcde')
  })

  it('leaves a number alone that only contains a secret of digits', () => {
    const { text } = redactorFor({ PIN_TOKEN: '12345678' })
    assert.equal(text('123456789 12345678').value, '123456789 ***')
  })

  it('removes single lines of a secret with several lines, and the secret fields of a JSON value', () => {
    const key = `-----BEGIN X-----\n${'Ab1+'.repeat(16)}\n${'Cd2/'.repeat(16)}\n-----END X-----`
    const account = JSON.stringify({
      type: 'service_account',
      private_key: 'line-1111\nline-2222',
      project: 'web-shop',
    })
    const { text } = redactorFor({ SIGNING_KEY: key, GCP_CREDENTIALS: account })
    assert.equal(text(`log: ${'Cd2/'.repeat(16)}`).value, 'log: ***')
    assert.equal(
      text('line-1111\nline-2222 in web-shop, a service_account').value,
      '*** in web-shop, a service_account',
    )
  })

  it('reads .netrc and the files of cloud tools', () => {
    const netrc =
      'machine a.example login me password hunter-22\nmachine b login "x y" password "with \\"quote"\n'
    assert.deepEqual(
      secretsInNetrc(netrc).map(({ value }) => value),
      ['hunter-22', 'with "quote'],
    )
    const aws =
      '[default]\naws_access_key_id = AKIAABCDEFGHIJKLMNOP\naws_secret_access_key = abc/def+123\nregion = eu-west-1\n'
    const docker = '{"auths":{"r.example":{"auth":"dXNlcjpwYXNz","email":"a@example.org"}}}'
    const npmrc = '//registry.example/:_authToken=npm-canary-1\nsave-exact=true\n'
    assert.deepEqual(
      [aws, docker, npmrc].flatMap((text) => secretsInCredentials('f', text)).map(({ value }) => value),
      ['abc/def+123', 'dXNlcjpwYXNz', 'npm-canary-1'],
    )
  })

  const FORMS: Record<string, readonly string[]> = {
    'private-key': [
      '-----BEGIN RSA PRIVATE KEY-----\nabc\n-----END RSA PRIVATE KEY-----',
      `{"priv":"${'x'.repeat(43)}"}`,
    ],
    'qat-token': [`qat_${'xxx1'.repeat(8)}`],
    'github-token': [`ghs_${'x'.repeat(36)}`, `github_pat_${'x'.repeat(82)}`],
    'gitlab-token': [`glpat-${'x'.repeat(20)}`, `glrt-t1_${'x'.repeat(20)}`, `glcbt-64_${'x'.repeat(20)}`],
    'aws-key': ['AKIAIOSFODNN7ABCDEFG', `aws_secret_access_key = ${'a/B+'.repeat(10)}`],
    'slack-token': ['xoxb-123456789012-abc', `https://hooks.slack.com/services/T000/B000/${'x'.repeat(24)}`],
    jwt: [`eyJhbGciOiJub25lIn0.eyJzdWIiOiJ4In0.${'x'.repeat(43)}`],
    'package-registry-token': [`npm_${'x'.repeat(36)}`],
    'google-key': [`AIza${'x'.repeat(35)}`],
    'azure-key': [`AccountName=a;AccountKey=${'x'.repeat(86)}==;`],
    'vault-token': [`hvs.${'x'.repeat(24)}`],
    'service-key': [
      `sk_live_${'x'.repeat(24)}`,
      `dop_v1_${'abc1'.repeat(16)}`,
      `whsec_${'x'.repeat(32)}`,
      `AGE-SECRET-KEY-1${'ABC1'.repeat(14)}QQ`,
    ],
    'ci-token': [
      `sqp_${'abc12'.repeat(8)}`,
      `CCIPAT_${'x'.repeat(22)}_${'abc12'.repeat(8)}`,
      `bkua_${'abc12'.repeat(8)}`,
      `ATATT3xFfGF0${'x'.repeat(180)}=ABC12345`,
      `${'x'.repeat(14)}.atlasv1.${'x'.repeat(67)}`,
    ],
    'password-in-url': ['https://me:hunter22@example.org/x'],
    'secret-option': [
      'mysql --password=hunter22 -v',
      'deploy --token hunter22',
      'helm --registry-password hunter22',
      'docker run -e POSTGRES_PASSWORD=hunter22 postgres',
      'docker build --build-arg NPM_TOKEN="hunter22" .',
      'https://x/?client_secret=hunter22&a=1',
      'https://x/?api_key=hunter22',
      'https://x/?a=1&access_token=hunter22',
      'PGPASSWORD=hunter22 psql -h db',
      'curl -sSu me:hunter22 https://example.org',
      "curl -X POST --user 'me:hunter22 and hunter' https://example.org",
      "curl 'https://example.org/?a=b c' --proxy-user me:hunter22",
      'mysql -u root -phunter22 -h db',
      "/usr/bin/mysqldump '-phunter22 hunter' db",
      'docker login -u me -p hunter22 r.example',
      'sshpass -p hunter22 ssh db',
      'sshpass -phunter22 ssh db',
      'redis-cli -h db -a hunter22 ping',
      'sqlcmd -S db -U sa -P hunter22',
      'zip -P hunter22 a.zip a',
      'ldapsearch -x -w hunter22',
      'openssl pkcs12 -in a.p12 -passin pass:hunter22',
      'keytool -list -storepass hunter22',
      'mvn deploy -Dsonar.token=hunter22',
      // As `qat run` quotes a word with a space or a quote.
      "deploy '--password=hunter22 and hunter'",
      "deploy --password '$hunter'\\''22 hunter'",
      "docker run -e 'POSTGRES_PASSWORD=hunter22 hunter' postgres",
      'CMD ["deploy", "--password", "hunter22 hunter", "-v"]',
      'CMD ["deploy","--password=hunter22 hunter"]',
      'Server=db;User Id=sa;Password=hunter22;Encrypt=true',
      'host=db user=app password=hunter22',
    ],
    'secret-member': [
      '{"user":"me","password":"hunter22"}',
      `curl -d '{"client_secret": "hunter22 hunter", "a": 1}'`,
      JSON.stringify({ body: JSON.stringify({ dbPassword: 'hunter"22' }) }),
      "{'access_token': 'hunter22', 'a': 1}",
    ],
    'authorization-header': [
      'Authorization: Basic dXNlcjpwYXNz',
      'PRIVATE-TOKEN: hunter22',
      'X-Api-Key: hunter22',
      "curl -H 'Authorization: ApiKey hunter22hunter22'",
      'Authorization: hunter22hunter22',
      'Cookie: session=hunter22; theme=hunter22',
    ],
  }
  it('knows the forms of tokens', () => {
    const { json } = createRedactor([])
    for (const [kind, texts] of Object.entries(FORMS)) {
      for (const text of texts) {
        const { value, removed } = json([`a\n${text}\n"b"`])
        assert.deepEqual(removed, [{ kind }], text)
        assert.match(String(value), /^a\n[\s\S]*\*\*\*[\s\S]*\n"b"$/)
        assert.doesNotMatch(String(value), /xxx|abc|hunter|dXNl|a\/B/)
      }
    }
  })

  it('judges a text by the name of its member, and by the words before it', () => {
    const { event: redact } = createRedactor([])
    const data = {
      user: 'me',
      password: 'canary, "with" quotes',
      key: { kty: 'AKP', priv: 'canary'.repeat(9) },
      headers: { Authorization: 'Basic canary-7f3a' },
      args: ['curl', '-u', 'me:canary with "quotes', '--token', 'canary', '-s', '--password=canary 1', 'x'],
      permissions: { 'id-token': 'write' },
    }
    const { value, removed } = redact(event(data))
    const { password, key, headers, args, ...others } = value.data as JsonObject
    assert.deepEqual([password, key], ['***', { kty: 'AKP', priv: '***' }])
    assert.deepEqual([headers, removed.length], [{ Authorization: 'Basic ***' }, 6])
    assert.deepEqual(args, ['curl', '-u', 'me:***', '--token', '***', '-s', '--password=***', 'x'])
    const { user, permissions } = data
    assert.deepEqual(others, { user, permissions })
  })

  it('finds a known secret that is broken into other lines, or is hex within base64', () => {
    const body = Buffer.from(Array.from({ length: 150 }, (_, i) => (i * 89) % 251)).toString('base64')
    const broken = (length: number) => body.replace(new RegExp(`.{${length}}`, 'g'), '$&\n')
    const pem = `-----BEGIN X-----\n${broken(64)}\n-----END X-----`
    for (const env of [{ SIGNING_KEY: pem }, { NPM_TOKEN: body }] as Environment[]) {
      const { text } = redactorFor(env)
      for (const length of [300, 76, 64, 20])
        assert.match(text(`a ${broken(length)} b`).value, /^a \*\*\*\s?=* b$/, `${length}`)
    }
    const { text } = redactorFor({ DB_PASSWORD: 'canary-123' })
    const hex = Buffer.from('canary-123').toString('hex')
    for (const spelled of [hex, hex.toUpperCase()])
      assert.match(text(Buffer.from(`key=${spelled}`).toString('base64')).value, /^.{4,6}\*\*\*.{0,2}$/)
    assert.equal(text(Buffer.from(btoa('canary-123')).toString('hex')).value.replace(/\w/g, ''), '***')
    // The words of a short value may stand side by side in ordinary text.
    assert.equal(text('canary 123').value, 'canary 123')
  })

  it('leaves the text of ordinary pipelines alone', () => {
    const text = [
      'sha256:9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08 HEAD 9f86d081884c7d659a2feaa0c55ad015a3bf4f1b',
      'https://github.com/octo/app/actions/runs/12345?check_suite_focus=true&sig=short pkg:npm/%40scope/app@1.2.3',
      'http://[::1]:8480/x user@example.org git@github.com:octo/app.git ssh://git@host:22/x task-runner sk-ip',
      'Authorization: none; the private key is in the vault; token expired; //registry:5000/app@sha256:abc',
      'docker run -e POSTGRES_PASSWORD=$DB_PASSWORD -e NPM_TOKEN=$TOKEN --password-stdin --no-token-check a --token-file b',
      'MAX_TOKENS=4096 PASSWORD_LENGTH=16 --secret-name app --password-file=/run/secrets/db?page_token=',
      'curl -u "$USER:$PASSWORD" --user-agent a:b https://x; docker run -u 1000:1000 -p 8080:80 app --user 1000:1000',
      'mysql -u root -p -h db --port=3306; docker login -u me --password-stdin r && docker run -p 8080:80 app; zip -r a.zip b',
      '{"id-token":"write","password":"$(cat db)","secretName":"db","token":null,"passwords":["a"]} mkdir -p a/b -P x',
      'qat_qkd_certificate_end_timestamp_seconds usage: ["--token", "--secret", "-v"]; "--password" asks for it; --token $TOKEN --secret "$SECRET"',
      'PWD=/home/build; authorization failed for user build-agent-7; the cookie: none; sshpass -f file; openssl x509 -in a',
    ].join('\n')
    assert.equal(createRedactor([]).text(text).value, text)
  })

  it('takes time in proportion to the text, also for texts that were made to be slow', () => {
    const { text } = redactorFor({ NPM_TOKEN: 'aaaaaaaaaaaaaaab' })
    const parts = [
      'eyJ',
      'eyJaaaaaaaa.',
      'eyJaaaaaaaa.eyJaaaaaaaa.',
      'a',
      '://',
      '://a:',
      '-----BEGIN PRIVATE KEY-----',
      'glpat-',
      'authorization: basic ',
      'secretaccesskey=  ',
      'PASSWORD=',
      'A_',
      ' --a-a-a-',
      'x-token: ',
      'ATATT3',
      '"d":"',
      'sk-ant-',
      'curl -u a:',
      ' -u a:',
      'mysql -p',
      ' login -p ',
      '"password":"',
      '"token": "a"',
      "'--password=",
      ';pwd=',
      'cookie: a=',
      'authorization: a ',
      'AKIA',
      'SG.aaaaaaaaaaaaaaaaaaaa.',
      'xoxb.xoxb',
    ]
    for (const part of parts) assert.ok(cpuMsOf(() => text(part.repeat(60_000 / part.length))) < 500, part)
  })
})
