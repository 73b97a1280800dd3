/** What `qat ledger init` and `qat ledger ceremony` have in common on the command line: submitters, and the number of cosigners. */
import { Option } from 'commander'
import { array, object } from '../../../src/json.ts'
import { memberFromJson, type Submitter } from '../../../src/ledger/member.ts'
import { defaultCosigners, type Membership, majorityOf } from '../../../src/ledger/membership.ts'
import { VALIDATORS_MAX } from '../../../src/limits.ts'
import { quorumWarnings } from '../../client/membership/api.ts'
import { inFile, readJsonInput } from '../../platform/files.ts'
import { OperationError } from '../../platform/operation-error.ts'
import { counted } from '../../platform/text.ts'
import { wholeNumber } from '../options.ts'
import { printNote } from './print.ts'

const SUBMITTERS_MAX = 1_000
const SUBMITTERS_BYTES_MAX = 4_194_304

export function submittersOption(): Option {
  return new Option('--submitters <file>', 'JSON list of submitters, who may sign entries')
}

export const SUBMITTERS_HELP = `--submitters takes a file with a list of records such as
  {"name": "ci", "team": "web", "key": {public JWK from "qat keys generate"},
   "sources": ["https://ci.example/*"], "types": ["*"]}
To admit submitters later, use "qat ledger member add".`

/** `key` is a public JWK. `sources` and `types` are patterns, in which `*` matches any characters. */
export async function readSubmitters(path: string): Promise<Submitter[]> {
  const list = await readJsonInput(path, SUBMITTERS_BYTES_MAX)
  return inFile(path, () =>
    array(list, 'The list of submitters', 1, SUBMITTERS_MAX).map((item) => {
      const member = memberFromJson({ ...object(item, 'A submitter'), kind: 'submitter' })
      return member as Submitter
    }),
  )
}

export function cosignersOption(): Option {
  return new Option('--cosigners <count>', 'cosignatures that make an entry final').argParser(
    wholeNumber(1, VALIDATORS_MAX),
  )
}

/** With half of the nodes or fewer, the ledger could fork although no node lies. */
export function checkCosigners(cosigners: number, nodes: number): void {
  const least = majorityOf(nodes)
  if (cosigners < least || cosigners > nodes) {
    const message = `${counted(nodes, 'node')} can have ${least} to ${nodes} cosigners, not ${cosigners}.`
    throw new OperationError(
      'usage',
      `${message} Without --cosigners, the number is ${defaultCosigners(nodes)}.`,
    )
  }
  for (const warning of quorumWarnings(nodes, cosigners)) printNote(`Warning: ${warning}`)
}

/** What the loss of one node or one admin key would do to a new ledger, and how to avoid it. */
export function foundingWarnings({ validators, cosigners, admins, adminQuorum }: Membership): string[] {
  const warnings: string[] = []
  if (cosigners === validators.length) {
    const advice =
      defaultCosigners(validators.length) < validators.length
        ? 'Propose it without --cosigners.'
        : 'Use at least four nodes: invite another team, or let a team join with a second node.'
    warnings.push(
      `This ledger tolerates no outage: while any node is down, no entry becomes final. ${advice}`,
    )
  }
  const advice =
    admins.length < 3
      ? 'Use at least three teams, or add admins afterwards with "qat ledger member add".'
      : `Propose it with --admin-quorum ${majorityOf(admins.length)}.`
  if (adminQuorum === 1)
    warnings.push(
      `A single admin key can change the members, so whoever steals it controls the ledger. ${advice}`,
    )
  if (adminQuorum === admins.length)
    warnings.push(`If a single admin key is lost, the members can never be changed again. ${advice}`)
  return warnings
}
