/** The files of a new connector for webhooks, and its line in the list. Pure. */
import { OptionsError } from './command-line.ts'

export interface NewConnector {
  readonly code: string
  readonly samples: string
  readonly list: string
}

/** @param list the text of node/sources/webhooks/connectors/list.ts */
export function newConnector(name: string, list: string): NewConnector {
  if (!/^[a-z][a-z0-9]*(-[a-z0-9]+)*$/.test(name)) {
    throw new OptionsError(
      'usage',
      `"${name}" is not a usable name. Use small letters, digits and hyphens, as in my-ci.`,
    )
  }
  if (list.includes(`'./${name}.ts'`) || list.includes(`'../${name}/connector.ts'`))
    throw new OptionsError('usage', `There is a connector "${name}" already.`)
  const variable = name.replace(/-(.)/g, (_, letter: string) => letter.toUpperCase())
  return { code: codeFor(name, variable), samples: samplesFor(name), list: addTo(list, name, variable) }
}

function addTo(list: string, name: string, variable: string): string {
  const entry = variable === name ? `  ${name},` : `  '${name}': ${variable},`
  const lines = list.split('\n')
  const isImport = (line: string) => /^import \{ .+ '\.\//.test(line)
  const isEntry = (line: string) => /^ {2}['a-z]/.test(line)
  const nameIn = (line: string) => line.replace(/.*'\.\/|[ ',]|:.*|\.ts'$/g, '')
  const insert = (isOne: (line: string) => boolean, line: string) => {
    const after = lines.findIndex((other) => isOne(other) && nameIn(other) > name)
    lines.splice(after < 0 ? lines.findLastIndex(isOne) + 1 : after, 0, line)
  }
  insert(isImport, `import { ${variable} } from './${name}.ts'`)
  insert(isEntry, entry)
  return lines.join('\n')
}

const codeFor = (name: string, variable: string) => `/** ${name}: say here where its documentation is. */
import { after, type Declaration, endingOf, type OutcomeWords } from '../../../capture/declaration.ts'
import { addressIn, at, textAt } from '../../../capture/members.ts'
import { eventOf } from '../../common/event.ts'
import { pick, readObject, timeOf, wordAt } from '../../common/fields.ts'
import type { Connector } from '../delivery/connector.ts'

/** What the ledger keeps for ever. Leave out texts that people write, logs, parameters and e-mail addresses. */
const FIELDS = {
  '': ['id', 'status', 'commit'],
  project: ['name'],
} satisfies Record<string, readonly string[]>

/** The sender's words for how a build ended. Any other word is an unknown outcome, which counts against a release. */
const STATUSES: OutcomeWords = {
  success: ['passed'],
  failure: ['failed'],
  cancelled: ['canceled'],
  skipped: ['skipped'],
}

/** What the recorded events are evidence of. Gates and reports count nothing else. */
const evidence: Declaration = ({ type, data }) => {
  const status = after('com.${name}.build.', type)
  if (status === undefined) return undefined
  const series = textAt(data, 'project.name')
  return {
    evidence: [{ kind: 'successful test', ...endingOf(status, STATUSES), series }],
    commit: textAt(data, 'commit'),
  }
}

export const ${variable}: Connector = {
  title: '${name}',
  // All ways to prove a sender are in ../delivery/schemes.ts.
  verify: [{ kind: 'hmac-sha256', header: 'x-${name}-signature', label: 'sha256' }],
  evidence,
  map(delivery) {
    const body = readObject(delivery.body)
    return [
      eventOf(delivery, {
        source: addressIn(at(body, 'project.url')) ?? delivery.source,
        type: \`com.${name}.build.\${wordAt(body, 'status') ?? 'unknown'}\`,
        subject: \`\${textAt(body, 'project.name') ?? 'unknown'}/\${textAt(body, 'id') ?? 'unknown'}\`,
        time: timeOf(body.finished_at),
        data: pick(body, FIELDS),
      }),
    ]
  },
}
`

const samplesFor = (name: string) => `${JSON.stringify(
  {
    known: [],
    deliveries: [
      {
        body: {
          id: 7,
          status: 'passed',
          finished_at: '2026-01-31T12:00:00Z',
          message: 'Fix the login',
          project: { name: 'web', url: 'https://ci.example/web' },
        },
        events: [{ source: 'https://ci.example/web', type: `com.${name}.build.passed`, subject: 'web/7' }],
      },
    ],
  },
  undefined,
  2,
)}
`
