/** The README, the tutorials and the guides for each role, whose commands run on a devnet and on a production ledger. */
import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { Role } from '../../node/rpc/roles.ts'
import { chapterOf, commandsOf } from './guide-shell.ts'

/** What runs in the place of the commands that begin so. An empty text leaves them out. */
type Instead = Readonly<Record<string, string>>

export interface Guide {
  readonly file: string
  readonly chapter?: string
  /** The least that its reader needs if reads are closed. */
  readonly role: Role
  readonly instead?: Instead
  readonly insteadInProduction?: Instead
}

const ROOT = fileURLToPath(new URL('../..', import.meta.url))

/** Later guides use the events of earlier ones. */
export const GUIDES: readonly Guide[] = [
  { file: 'README.md', chapter: 'Try it', role: 'submitter' },
  { file: 'docs/concepts/ledger.md', role: 'submitter' },
  {
    file: 'docs/getting-started/tour.md',
    role: 'submitter',
    instead: { 'qat watch': 'timeout 5 qat watch --since 0; test $? = 124' },
  },
  {
    file: 'docs/guides/proofs.md',
    role: 'reader',
    instead: {
      'node qat-verify.mjs': `node '${ROOT}/dist/qat-verify.mjs' web.html --policy .devnet/policy`,
    },
  },
  {
    file: 'docs/guides/completeness.md',
    role: 'reader',
    // These ledgers have no pseudonyms. test/application runs the commands with some.
    instead: {
      'qat query --data-subject': '',
      'qat prove --complete --data-subject': '',
      'qat verify list.zip': '',
    },
  },
  {
    file: 'docs/guides/long-term.md',
    role: 'reader',
    // These ledgers have no time-stamping authority. test/long-term runs the commands with one.
    instead: { 'qat prove ID --time-stamp': '', 'qat verify stamped.zip': '' },
  },
  { file: 'docs/guides/developer.md', role: 'admin' },
  { file: 'docs/guides/security-engineer.md', role: 'admin' },
  { file: 'docs/guides/auditor.md', role: 'auditor' },
  { file: 'docs/guides/quantum-researcher.md', role: 'submitter', insteadInProduction: { 'qat qkd': '' } },
  { file: 'docs/guides/operator.md', role: 'operator' },
]

export async function commandsOfGuide({ file, chapter, instead = {} }: Guide): Promise<string[]> {
  const text = await readFile(join(ROOT, file), 'utf8')
  const commands = commandsOf(chapter === undefined ? text : chapterOf(text, chapter))
  const beginnings = Object.keys(instead)
  const unused = beginnings.filter((each) => !commands.some((command) => command.startsWith(each)))
  assert.deepEqual(unused, [], `${file} no longer has these commands`)
  return commands
    .map((command) => {
      const beginning = beginnings.find((each) => command.startsWith(each))
      return beginning === undefined ? command : instead[beginning]!
    })
    .filter((line) => line !== '')
}
