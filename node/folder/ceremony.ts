/**
 * Founds a ledger whose teams make their keys on their own machines. Each team sends a public file with its records. One of
 * them puts these into a genesis block and proposes it to all. Each team checks that its own records are in it unchanged,
 * and that all teams have the same proposal: they compare a short code, over a channel that they trust. So nobody has to
 * trust who collects and hands out the files.
 *
 * The folder DIR of a team is like that of `qat ledger init`, with one node:
 *
 *     admin.key         private key of the team's admin
 *     sent.member       what the team has sent; empty until its keys are complete
 *     <name>/           the node's folder
 *     genesis.block, policy     once the team has accepted
 */

import { scrypt } from 'node:crypto'
import { chmod, mkdir, readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { equalBytes, fromBase64, toBase64, toHex, utf8 } from '../../src/bytes.ts'
import { errorMessage, type FailureKind, FormatError, QatError } from '../../src/errors.ts'
import {
  array,
  canonicalJson,
  fields,
  formatInstant,
  type Json,
  type JsonObject,
  object,
} from '../../src/json.ts'
import {
  createGenesis,
  FOUNDING_LIMITS,
  foundingLimits,
  type Genesis,
  readGenesis,
  verifyGenesis,
} from '../../src/ledger/genesis.ts'
import {
  encodeMember,
  type Member,
  memberFromJson,
  memberToJson,
  type Submitter,
  type Validator,
} from '../../src/ledger/member.ts'
import {
  checkMajority,
  defaultCosigners,
  majorityOf,
  membershipOf,
  policyOf,
  type Quorums,
} from '../../src/ledger/membership.ts'
import { checkRules, RULES } from '../../src/ledger/rules.ts'
import { BLOCK_BYTES_MAX, BLOCK_ENTRIES_MAX, ENVELOPE_SIGNATURES_MAX } from '../../src/limits.ts'
import { printPolicy } from '../../src/notes/policy.ts'
import { gatewayName } from '../api/own-event.ts'
import type { Passphrase } from '../crypto/keyfile.ts'
import { openSigner } from '../crypto/open-key.ts'
import { opensslSuite, sha256 } from '../crypto/openssl.ts'
import { createFile, replaceFile } from '../platform/durable-file.ts'
import { editedText, parseJsonText } from '../platform/json-fault.ts'
import { systemCode } from '../platform/system-code.ts'
import {
  type ClusterNode,
  completeNode,
  type Founder,
  type FounderOptions,
  makeFounder,
  type SharedFeature,
} from './founder.ts'
import { keepOrMakeKey } from './identity.ts'
import { contentsOf, FILES, FolderError } from './layout.ts'

const SENT = 'sent.member'
const ADMIN_KEY = 'admin.key'
/** A team's file, and a proposal, which holds genesis in base64. */
export const MEMBER_FILE_BYTES_MAX = BLOCK_BYTES_MAX
export const PROPOSAL_BYTES_MAX = 2 * BLOCK_BYTES_MAX
/** Of one team, so that genesis has room for those of VALIDATORS_MAX teams. */
export const TEAM_SUBMITTERS_MAX = 32
/** Of one member. Genesis has each record in an entry, in base64 and with a signature. */
const RECORD_BYTES_MAX = 40_000

export class CeremonyError extends QatError<
  | 'already-founded'
  | 'codes-differ'
  | 'left-out'
  | 'name-taken'
  | 'no-ceremony'
  | 'not-joined'
  | 'port-taken'
  | 'records-differ'
  | 'teams-missing'
  | 'too-late'
  | 'turned-away'
  | 'two-files'
> {
  override get kind(): FailureKind {
    if (this.code === 'teams-missing') return 'unreachable'
    return this.code === 'not-joined' ? 'file' : 'refused'
  }
}

/** What a team brings: its validator, the gateway, the team's admin, and further submitters, in this order. */
export interface MemberFile extends Founder {
  readonly node: Validator
}

export interface Proposal {
  readonly genesis: Genesis
  /** By the names of their nodes, in the order of genesis. */
  readonly teams: ReadonlyMap<string, MemberFile>
}

interface CeremonyNode extends FounderOptions {
  readonly node: ClusterNode
  readonly submitters?: readonly Submitter[]
}

const adminName = (node: string) => `admin-${node}`

/**
 * Makes the folder of a team, and returns what to send. Keeps keys that are there, so it can be repeated, also with other
 * options. Throws FolderError `folder-not-empty`, CeremonyError `already-founded`, KeyFileError, FormatError.
 */
export async function joinCeremony(dir: string, options: CeremonyNode): Promise<Uint8Array> {
  const { node, passphrase, submitters = [] } = options
  await openFolder(dir, node.name)
  const founder = await makeFounder(dir, node, options)
  const key = await keepOrMakeKey(join(dir, ADMIN_KEY), 'ML-DSA-65', passphrase)
  const admin: Member = { kind: 'admin', name: adminName(node.name), team: node.team, key }
  const team = teamOf([...founder.members, admin, ...submitters], founder.shared)
  const bytes = utf8(`${JSON.stringify(teamToJson(team), undefined, 2)}\n`)
  // A name or an address may be too long. The folder must then stay usable for another try.
  readMemberFile(bytes)
  await replaceFile(join(dir, SENT), bytes)
  return bytes
}

async function openFolder(dir: string, name: string): Promise<void> {
  await mkdir(dir, { recursive: true, mode: 0o700 })
  const names = await contentsOf(dir)
  if (names.length > 0) {
    const sent = await readSent(dir)
    const isOther = sent !== undefined && sent.node.name !== name
    if (isOther || !names.includes(SENT)) {
      const what = isOther ? 'is the directory of another node' : 'is not empty'
      throw new FolderError('folder-not-empty', `${dir} ${what}. Give a new directory.`)
    }
    if (names.includes(FILES.genesis)) {
      const message = `${name} has already accepted the genesis in ${dir}. Start it: qat start --dir ${join(dir, name)}`
      throw new CeremonyError('already-founded', message)
    }
  }
  await chmod(dir, 0o700)
  await createFile(join(dir, SENT), new Uint8Array(), 0o600)
}

/** Throws FormatError. */
export function readMemberFile(bytes: Uint8Array): MemberFile {
  const { members, shared } = fields(parseJsonText(editedText(bytes), MEMBER_FILE_BYTES_MAX), 'The file', [
    'members',
    'shared',
  ])
  return teamOf(array(members, '"members"', 1, BLOCK_ENTRIES_MAX).map(memberFromJson), sharedOf(shared))
}

/** Checks that a team brings what it should and nothing else, such as a second admin. */
function teamOf(members: readonly Member[], shared: Founder['shared']): MemberFile {
  const [node, gateway, admin, ...submitters] = members
  const isComplete =
    node?.kind === 'validator' &&
    gateway?.kind === 'submitter' &&
    gateway.name === gatewayName(node.name) &&
    admin?.kind === 'admin' &&
    admin.name === adminName(node.name) &&
    submitters.every(({ kind }) => kind === 'submitter')
  if (!isComplete) {
    throw new FormatError(
      'bad-field',
      'A team brings one validator, its gateway key, one admin, and then only submitters. Recreate the ' +
        'file with "qat ledger ceremony join".',
    )
  }
  // People see in the list which node speaks for which team.
  const foreign = members.find(({ team }) => team !== node.team)
  if (foreign) {
    const message = `${node.name} is a node of the team ${node.team}, and cannot bring ${foreign.name} for ${foreign.team}. Correct the team, or admit it later.`
    throw new FormatError('bad-field', message)
  }
  if (submitters.length > TEAM_SUBMITTERS_MAX) {
    const message = `${node.name} brings ${submitters.length} submitters. Begin with at most ${TEAM_SUBMITTERS_MAX}, and admit the others later.`
    throw new FormatError('bad-field', message)
  }
  const long = members.find((member) => encodeMember(member).length > RECORD_BYTES_MAX)
  if (long) {
    const message = `The record of ${long.name} is too long for genesis. Give it fewer sources and types, or admit it later.`
    throw new FormatError('too-large', message)
  }
  return { node, members, shared }
}

function sharedOf(value: Json | undefined): Founder['shared'] {
  return Object.fromEntries(
    Object.entries(object(value, '"shared"')).map(([name, part]) => [name, object(part, `"${name}"`)]),
  )
}

function teamToJson({ members, shared }: Founder): JsonObject {
  return { members: members.map(memberToJson), shared: { ...shared } }
}

export const isSameTeam = (a: Founder, b: Founder) =>
  equalBytes(canonicalJson(teamToJson(a)), canonicalJson(teamToJson(b)))

export interface Rules {
  /** The ledger's name. */
  readonly ledger: string
  /** By default n − ⌊(n−1)/3⌋ of n validators. */
  readonly cosigners?: number
  /** Admins who must sign a change; by default more than half. */
  readonly adminQuorum?: number
}

/**
 * Makes genesis from the files of all teams, signed by the admin of the team whose folder is `dir`. Its own file need not be
 * among them. `files` have names for error messages. Throws CeremonyError, FormatError, KeyFileError.
 */
export async function proposeGenesis(
  dir: string,
  files: readonly { readonly path: string; readonly team: MemberFile }[],
  { ledger, ...rules }: Rules,
  passphrase?: Passphrase,
): Promise<Proposal> {
  const own = { path: join(dir, SENT), team: await ownTeam(dir) }
  const found = new Map<string, (typeof files)[number]>()
  for (const file of [own, ...files]) {
    const { name } = file.team.node
    const other = found.get(name)
    if (other && !isSameTeam(other.team, file.team)) {
      const message = `${other.path} and ${file.path} are two files of ${name}. Leave out the older one.`
      throw new CeremonyError('two-files', message, { name })
    }
    found.set(name, file)
  }
  // In the order of names, so that it does not matter who proposes.
  const teams = [...found.values()]
    .map(({ team }) => team)
    .sort((a, b) => (a.node.name < b.node.name ? -1 : 1))
  checkTeams(teams)
  const signer = await openSigner(join(dir, ADMIN_KEY), passphrase)
  const parameters = {
    ledger,
    time: Date.now(),
    ...defaultQuorums(teams.length),
    ...rules,
    limits: FOUNDING_LIMITS,
  }
  const members = teams.flatMap((team) => team.members)
  const genesis = await createGenesis(parameters, members, [signer])
  return { genesis, teams: new Map(teams.map((team) => [team.node.name, team])) }
}

/** Checks that the teams can found a ledger together. Throws FormatError if two of them share a name, a key or an address. */
export function checkTeams(teams: readonly MemberFile[]): void {
  const owners = new Map<string, string>()
  for (const { node } of teams) {
    for (const address of [...node.addresses, node.url]) {
      const owner = owners.get(address)
      if (owner !== undefined)
        throw new FormatError('bad-field', `${owner} and ${node.name} are both at ${address}.`)
      owners.set(address, node.name)
    }
  }
  membershipOf(
    teams.flatMap(({ members }) => members),
    defaultQuorums(teams.length),
  )
}

function defaultQuorums(teams: number): Quorums {
  return {
    cosigners: defaultCosigners(teams),
    adminQuorum: Math.min(majorityOf(teams), ENVELOPE_SIGNATURES_MAX),
  }
}

export function encodeProposal({ genesis, teams }: Proposal): Uint8Array {
  const shared = Object.fromEntries([...teams].map(([name, team]) => [name, { ...team.shared }]))
  return canonicalJson({ genesis: toBase64(genesis.block.bytes), shared })
}

/** Throws FormatError. */
export function readProposal(bytes: Uint8Array): Proposal {
  const found = fields(parseJsonText(editedText(bytes), PROPOSAL_BYTES_MAX), 'The proposal', [
    'genesis',
    'shared',
  ])
  if (typeof found.genesis !== 'string')
    throw new FormatError('bad-field', '"genesis" must be a base64 text.')
  const genesis = readGenesis(fromBase64(found.genesis))
  checkMajority(genesis.membership)
  const { time, limits } = genesis.parameters
  if (time > Date.now() + limits.clockSkewMs)
    throw new FormatError(
      'bad-genesis',
      `It was made at ${formatInstant(time)}, which is in the future. No block can be older than ` +
        'genesis, so the ledger would stall until then. Correct the clocks of both machines, and ask for ' +
        'a new proposal.',
    )
  checkRules(genesis.membership.rules, RULES)
  const proposed = canonicalJson({ ...limits })
  if (!equalBytes(proposed, canonicalJson({ ...foundingLimits(genesis.membership.rules) })))
    throw new FormatError(
      'bad-genesis',
      'It has unusual limits for blocks, which no version of "qat ledger ceremony" proposes.',
    )
  const shared = object(found.shared, '"shared"')
  const { members } = genesis.membership
  const starts = members.flatMap(({ kind }, i) => (kind === 'validator' ? [i] : []))
  const teams = new Map<string, MemberFile>()
  for (const [i, start] of [0, ...starts.slice(1)].entries()) {
    const { name } = members[start]!
    teams.set(name, teamOf(members.slice(start, starts[i + 1]), sharedOf(shared[name])))
  }
  if (Object.keys(shared).length !== teams.size) {
    throw new FormatError('bad-field', '"shared" must have one member for each node.')
  }
  return { genesis, teams }
}

/** What features share, by node: for people. Throws FormatError if a part is malformed, or of an unknown feature. */
export async function describeShared(
  { teams }: Proposal,
  features: readonly SharedFeature[],
): Promise<[string, string][]> {
  const described: [string, string][] = []
  for (const [node, { shared }] of teams) {
    for (const [name, part] of Object.entries(shared)) {
      const feature = features.find((each) => each.name === name)
      if (!feature)
        throw new FormatError(
          'unknown-field',
          `${node} shares "${name}", which this version of qat does not know.`,
        )
      described.push([node, await feature.describe(node, part)])
    }
  }
  return described
}

/** For people, who can find out with it whose part differs. The code alone decides. */
export function fingerprintOf(team: Founder): string {
  const hex = toHex(sha256(canonicalJson(teamToJson(team)))).slice(0, 20)
  return hex.match(/.{4}/g)!.join(' ')
}

/**
 * Checks that the records of the team in `dir` are in the proposal exactly as the team made them. Returns the node's name.
 * Throws CeremonyError, or RefusedError `bad-signature`.
 */
export async function checkOwnPart(dir: string, { genesis, teams }: Proposal): Promise<string> {
  await verifyGenesis(opensslSuite, genesis)
  const own = await ownTeam(dir)
  const { name } = own.node
  const proposed = teams.get(name)
  if (!proposed) {
    const message = `The proposal leaves out ${name}, your node. Send ${name}.member, and ask for a new proposal.`
    throw new CeremonyError('left-out', message, { name })
  }
  if (!isSameTeam(own, proposed)) {
    const message =
      `The records of ${name}, your node, are not those in ${join(dir, SENT)}. Somebody changed them, or used an old file. ` +
      `Send ${name}.member again, and ask for a new proposal.`
    throw new CeremonyError('records-differ', message, { name })
  }
  return name
}

/** Returns undefined before the keys are complete. Throws FolderError `folder-damaged`. */
async function readSent(dir: string): Promise<MemberFile | undefined> {
  const path = join(dir, SENT)
  try {
    const bytes = await readFile(path)
    return bytes.length === 0 ? undefined : readMemberFile(bytes)
  } catch (cause) {
    if (systemCode(cause) === 'ENOENT') return undefined
    const message = `${path} is not usable: ${errorMessage(cause)} Put it back from the file that you have sent.`
    throw new FolderError('folder-damaged', message, { path }, { cause })
  }
}

async function ownTeam(dir: string): Promise<MemberFile> {
  const sent = await readSent(dir)
  if (sent) return sent
  throw new CeremonyError(
    'not-joined',
    `${dir} has no complete keys of your node. Run "qat ledger ceremony join" first.`,
  )
}

const CODE_GROUPS = 6
const GROUP_DIGITS = 5
/** 128 MiB and some tenths of a second for each try. */
const SCRYPT = { N: 2 ** 17, r: 8, p: 1, maxmem: 2 ** 28 }

/**
 * The code that teams compare: 30 digits that depend on everything in the proposal. Who wants to show two proposals with the
 * same code must try about 10^15 of them. Each try is slow, because it takes scrypt.
 */
export async function codeOf(proposal: Proposal): Promise<string> {
  const derive = promisify<Uint8Array, string, number, typeof SCRYPT, Buffer>(scrypt)
  const bytes = await derive(encodeProposal(proposal), 'quantum-audit-trail/ceremony', 32, SCRYPT)
  const digits = BigInt(`0x${bytes.toString('hex')}`) % 10n ** BigInt(CODE_GROUPS * GROUP_DIGITS)
  const padded = String(digits).padStart(CODE_GROUPS * GROUP_DIGITS, '0')
  return padded.match(/\d{5}/g)!.join(' ')
}

export interface Accepted {
  readonly name: string
  /** The node's folder. */
  readonly folder: string
  readonly policyPath: string
}

/**
 * Completes the folder, so that the node can start. `code` is what another team has read out. Can be repeated. Throws
 * CeremonyError: `codes-differ`, `already-founded` if the folder has another genesis, and those of `checkOwnPart`.
 */
export async function acceptProposal(
  dir: string,
  proposal: Proposal,
  code: string,
  features: readonly SharedFeature[],
): Promise<Accepted> {
  const name = await checkOwnPart(dir, proposal)
  if (code.replace(/[\s-]/g, '') !== (await codeOf(proposal)).replaceAll(' ', '')) {
    const message =
      'This is not the code of your proposal. Check the digits. If they are right, the other team has another proposal: do ' +
      'not start your node, compare the fingerprints in the list, and ask for one new proposal for all.'
    throw new CeremonyError('codes-differ', message)
  }
  const { genesis, teams } = proposal
  const folder = join(dir, name)
  const accepted = { name, folder, policyPath: join(dir, 'policy') }
  // The first file that is written, and the one that decides.
  const path = join(dir, FILES.genesis)
  if (
    !(await createFile(path, genesis.block.bytes, 0o644)) &&
    !equalBytes(await readFile(path), genesis.block.bytes)
  ) {
    const message = `${dir} has another genesis, which ${name} has accepted before. For this one, join with a new directory.`
    throw new CeremonyError('already-founded', message)
  }
  const policy = printPolicy(policyOf(genesis.parameters.ledger, genesis.membership))
  await replaceFile(accepted.policyPath, utf8(policy))
  const isComplete = (await readdir(folder)).includes(FILES.genesis)
  if (!isComplete) await completeNode(dir, name, { genesis, founders: teams, connect: features })
  return accepted
}
