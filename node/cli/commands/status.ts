/** `qat status`: shows the cluster in the view of one node. */
import type { Command } from 'commander'
import { array, count, type Json, object, text } from '../../../src/json.ts'
import { INDEX_MAX, VALIDATORS_MAX } from '../../../src/limits.ts'
import { saidRelease } from '../../client/membership/present.ts'
import { readReply, shortText } from '../../client/replies.ts'
import { ask } from '../../client/rpc.ts'
import { counted, factSheet, printable, table } from '../../platform/text.ts'
import { EXIT } from '../exit.ts'
import { offeredJson, offeredPolicy, offeredText } from '../offered-policy.ts'
import { type RpcOptions, rpcOption, tokenOption } from '../options.ts'
import { printJson, printText } from '../output.ts'
import { archiveText } from '../text/archive.ts'
import { notesOf, type SeenNode } from '../text/cluster.ts'

const EXAMPLES = `
Examples:
  qat status
  qat status --rpc http://10.0.0.7:8480 --json

  Serves    what the node at --rpc can do now: serve reads, accept entries and
            finalize them. If it cannot finalize them, the exit code is 7.
  Evidence  equivocation proofs on this node; see "qat ledger evidence list"
  Note      a problem with the node or the cluster, and how to fix it
  KIND      a learner is a member that does not vote or cosign yet; an
            observer is not a member, and reports only itself
  ROLE      "silent" is a connected node that sends no status; query it
  SIZE      leaves that the node has applied
  FINAL     leaves covered by a checkpoint certificate
  SEEN      age of the status message that the row is based on
  RELEASE   software version of the node; "-" if it does not report one

The ledger's fingerprint is the SHA-256 of its first trust policy, and never
changes. It is the node's claim, unless it matches a policy that you have
pinned. After a membership change, or with witnesses, the command also shows the
SHA-256 of the present policy, which release 0.1.0 called the fingerprint.
`

export function addStatusCommand(program: Command): void {
  program
    .command('status')
    .description('show the nodes of the cluster')
    .addOption(rpcOption())
    .addOption(tokenOption())
    .addHelpText('after', EXAMPLES)
    .action(async (_options, command: Command) => status(command.optsWithGlobals<RpcOptions>()))
}

async function status(options: RpcOptions): Promise<void> {
  const reply = await ask(options, 'cluster.status')
  const text = readReply(reply, clusterText)
  const offered = await offeredPolicy(options, shortText(object(reply, 'The cluster').ledger, '"ledger"'))
  if (options.json) printJson({ ...object(reply, 'The cluster'), ...offeredJson(offered) })
  else printText(offered ? `${text}\n\n${offeredText(offered)}` : text)
  if (servesOf(reply)?.includes(FINAL) === false) process.exitCode = EXIT.notFinal
}

const FINAL = 'entries that become final'
const SERVES = { reads: 'reads', entries: 'entries', final: FINAL } as const

/** What the node can do now. Returns undefined for nodes of earlier versions. Throws FormatError. */
function servesOf(reply: Json): string[] | undefined {
  const { ready: said } = object(reply, 'The cluster')
  if (said === undefined) return undefined
  const ready = object(said, '"ready"')
  const names = Object.keys(SERVES) as (keyof typeof SERVES)[]
  const served = names.filter((name) => ready[name] === true)
  // FINAL already says that the node accepts entries.
  return served.filter((name) => name !== 'entries' || ready.final !== true).map((name) => SERVES[name])
}

const NOTE_BYTES_MAX = 4_096
const ENDINGS_MAX = 16
const COLUMNS = [
  'NODE',
  'KIND',
  'ROLE',
  'ONLINE',
  'HEIGHT',
  'SIZE',
  'FINAL',
  'PENDING',
  'SEEN',
  'RELEASE',
] as const

function clusterText(reply: Json): string {
  const cluster = object(reply, 'The cluster')
  const nodes = array(cluster.nodes, '"nodes"', 1, VALIDATORS_MAX).map(readNode)
  const leader = cluster.leader === undefined ? undefined : shortText(cluster.leader, '"leader"')
  const cosigners = count(cluster.cosigners, '"cosigners"')
  const validators = nodes.filter(({ kind }) => kind === 'validator').length
  const isObserver = nodes.some(({ kind }) => kind === 'observer')
  const note = cluster.note === undefined ? undefined : text(cluster.note, '"note"', NOTE_BYTES_MAX)
  const notes = notesOf({ nodes, leader, cosigners, note })
  const facts = factSheet([
    ['Ledger', shortText(cluster.ledger, '"ledger"')],
    ['Leader', leader ?? (isObserver ? undefined : 'none')],
    ['Term', count(cluster.term, '"term"')],
    [
      'Cosigners',
      `${isObserver ? counted(cosigners, 'validator') : `${cosigners} of ${counted(validators, 'validator')}`}${cluster.hybrid === true ? ', with both ML-DSA and Ed25519' : ''}`,
    ],
    ['Serves', servesOf(reply)?.join(', ')],
    ['Store', storeText(cluster.store)],
    ['Archive', archiveText(cluster.store)],
    ['Import', importText(cluster.archiveStart)],
    ['Protocol', cluster.rules === undefined ? undefined : `version ${count(cluster.rules, '"rules"')}`],
    ['Epochs', epochsText(cluster.epochs)],
    ['Changes', count(cluster.sequence, '"sequence"')],
    ['Evidence', evidenceText(cluster.evidence)],
    ...[...notes, ...warningsOf(cluster.warnings), ...endingsOf(cluster.endings)].map(
      (note) => ['Note', note] as const,
    ),
  ])
  const rows = nodes.map(({ name, kind, role, online, rest }) => [
    name,
    kind,
    role,
    online ? 'yes' : 'no',
    ...rest,
  ])
  return `${facts}\n\n${table(COLUMNS, rows)}`
}

/** Returns undefined under protocol version 1. */
function epochsText(value: Json | undefined): string | undefined {
  if (value === undefined) return undefined
  const epochs = object(value, '"epochs"')
  if (epochs.reach === undefined) return 'none closed yet'
  return `${count(epochs.count, '"count"')} closed, up to ${shortText(epochs.reach, '"reach"')}`
}

/** Returns undefined for nodes of earlier versions. */
function storeText(value: Json | undefined): string | undefined {
  if (value === undefined) return undefined
  const { scrubbed, progress, ...counts } = object(value, '"store"')
  const some = (name: string, noun: string, what: string) => {
    const found = count(counts[name], `"${name}"`)
    return found > 0 ? [`${counted(found, noun)} ${what}`] : []
  }
  const found = [
    ...some('corruptBlocks', 'block', 'corrupt or missing, and requested from peers'),
    ...some('repairedBlocks', 'block', 'repaired'),
    ...some('repairedRecords', 'index record', 'rebuilt'),
    ...(Array.isArray(counts.corruptStores)
      ? [`${counted(counts.corruptStores.length, 'feature store')} corrupt`]
      : []),
  ]
  const last =
    scrubbed === undefined
      ? 'not scrubbed since the start'
      : `scrubbed at ${shortText(scrubbed, '"scrubbed"')}`
  const scrub = typeof progress === 'number' ? `scrubbing, ${Math.floor(100 * progress)} % done` : last
  return [...(found.length > 0 ? found : ['no corruption found']), scrub].join('; ')
}

function importText(value: Json | undefined): string | undefined {
  if (value === undefined) return undefined
  const { phase, problem, ...at } = object(value, '"archiveStart"')
  const [height, target] = [count(at.height, '"height"'), count(at.target, '"target"')]
  if (phase === 'invalid') return `block ${height} is invalid`
  const progress = `${height} of ${counted(target, 'block')}`
  const done = phase === 'importing' ? `imported ${progress}` : `verified the signatures of ${progress}`
  return typeof problem === 'string' ? `${done}; the import ended early: ${printable(problem)}` : done
}

function warningsOf(value: Json = []): string[] {
  return array(value, '"warnings"', 0, INDEX_MAX).map((item) => text(item, 'A warning', NOTE_BYTES_MAX))
}

/** Says which certificates of the node end soon. */
function endingsOf(value: Json = []): string[] {
  const endings = array(value, '"endings"', 0, ENDINGS_MAX).map((item) => object(item, 'An ending'))
  return endings.map((ending) => text(ending.text, '"text"', NOTE_BYTES_MAX))
}

/** Returns undefined for nodes of earlier versions. */
function evidenceText(value: Json | undefined): string | undefined {
  if (value === undefined) return undefined
  const pieces = array(value, '"evidence"', 0, INDEX_MAX).map((item) => object(item, 'A piece of evidence'))
  if (pieces.length === 0) return 'none'
  const accused = new Set(pieces.map((piece) => shortText(piece.accused, '"accused"')))
  return `${counted(pieces.length, 'piece')} against ${[...accused].join(', ')}`
}

/** `rest` are the other cells of the node's line. */
function readNode(value: Json): SeenNode & { readonly rest: readonly string[] } {
  const node = object(value, 'A node')
  const word = (name: string) => shortText(node[name], `"${name}"`)
  const numbers = ['height', 'size', 'finalSize', 'pending'].map((name) =>
    String(count(node[name], `"${name}"`)),
  )
  const seen = typeof node.seenMs === 'number' ? `${(node.seenMs / 1_000).toFixed(1)} s ago` : '-'
  return {
    name: word('name'),
    kind: word('kind'),
    role: word('role'),
    online: node.online === true,
    // Only the status of other nodes has an age.
    asked: node.online === true && typeof node.seenMs !== 'number',
    rest: [...numbers, seen, saidRelease(node)?.version ?? '-'],
  }
}
