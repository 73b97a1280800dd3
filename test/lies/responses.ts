/**
 * Every method and path of a node: either the ways in which its response is edited, or the reason why no verdict depends on
 * it. lies.ts also withholds and ages each response that has edits. Every command gets the first edit of a response, so
 * that is the most plausible one.
 */
import { fromUtf8, utf8 } from '../../src/bytes.ts'
import { formatInstant, type JsonObject } from '../../src/json.ts'
import { decodeBlock } from '../../src/ledger/block.ts'
import { encodeLeaves } from '../../src/ledger/hole.ts'
import { PAYLOAD_TYPES } from '../../src/ledger/payload-types.ts'
import { decodePruningProof, encodePruningProof } from '../../src/light/pruning-proof.ts'
import { decodeEntryBundle, encodeEntryBundle, TILE_WIDTH } from '../../src/merkle/tiles.ts'
import { fileRequest, PRUNED, refusal } from './exchange.ts'
import * as forge from './forgeries.ts'
import { claim, type Edits, edit, rewrite, swap } from './lie.ts'

const HOUR_MS = 3_600_000
const list = (value: unknown) => value as JsonObject[]
const later = (time: unknown, ms: number) => formatInstant(Date.parse(String(time)) + ms)
const ofText = (change: (text: string) => string) => rewrite((bytes) => utf8(change(fromUtf8(bytes))))
const ofLeaves = (change: (leaves: Uint8Array[]) => Uint8Array[]) =>
  rewrite((bytes) => encodeEntryBundle(change(decodeEntryBundle(bytes))))
const ofHashes = (change: (hashes: Uint8Array[]) => Uint8Array[]) =>
  rewrite((bytes) =>
    Buffer.concat(
      change(Array.from({ length: bytes.length / 32 }, (_, i) => bytes.subarray(32 * i, 32 * i + 32))),
    ),
  )
const rewordedBlock = (bytes: Uint8Array) =>
  encodeLeaves({ leaves: decodeBlock(bytes).leaves.map(forge.reworded), holes: new Map() })
const minimum = (index: number) => ({ bytes: utf8(String(index)) })
const tombstones = (types: readonly string[]) =>
  edit((result, { retention }) =>
    forge.ofSync(result, ({ blocks }) => ({
      blocks: blocks.map((block) => forge.withTombstones(block, types, retention)),
    })),
  )

const VIEWS: Readonly<Record<string, (view: JsonObject) => JsonObject>> = {
  'invents an event dated 23 hours ahead': (view) =>
    forge.invented(view, { time: formatInstant(Date.now() + 23 * HOUR_MS) }),
  'edits the event': (view) => ({ ...view, entry: forge.invented(view).entry! }),
  'invents an event': (view) => forge.invented(view),
  'edits the time': (view) => ({ ...view, recorded: later(view.recorded, -1) }),
  'edits the index': (view) => ({ ...view, index: Number(view.index) - 1 }),
  'edits the submitter': (view) => ({ ...view, submitter: 'runner' }),
  'omits the submitter': ({ submitter: _, ...view }) => view,
}
const ofViews = (apply: (result: JsonObject, change: (typeof VIEWS)[string]) => JsonObject): Edits =>
  Object.fromEntries(
    Object.entries(VIEWS).map(([name, change]) => [name, edit((result) => apply(result, change))]),
  )

const SUBMISSION: Edits = {
  'drops it, and claims that it is final': claim(({ size }, question) => forge.claimedFinal(question, size)),
  'drops it, and names an old entry': claim(({ other }, question) =>
    forge.claimedFinal(question, other.index!),
  ),
}
const IS_PRUNED: Edits = { 'claims that it is pruned': claim(() => PRUNED) }
const IS_UNKNOWN: Edits = {
  'claims to be of an earlier release': claim(() => refusal(-32601, 'method-not-found')),
}
const PATH: Edits = {
  'reverses the path': edit(({ hashes }) => ({ hashes: list(hashes).toReversed() })),
}
const STATUS: Edits = {
  'claims no membership change': edit((status) => ({ ...status, sequence: 0 })),
  'names another ledger': edit((status) => ({ ...status, ledger: 'other.example' })),
}

export const EDITS: Readonly<Record<string, Edits>> = {
  '/checkpoint': {
    'edits the size': ofText((note) => forge.resized(note, -2)),
    'removes the signatures': ofText(forge.unsigned),
    'names another ledger': ofText((note) => note.replace(/^.*/, 'other.example')),
  },
  '/genesis': {
    'edits the parameters': rewrite(rewordedBlock),
    'has tombstones for the members': rewrite((bytes, { retention }) =>
      forge.withTombstones(bytes, [PAYLOAD_TYPES.member], retention),
    ),
  },
  '/minimum-index': {
    'claims that everything is pruned': claim(() => minimum(1_000_000)),
    'claims that the first bundle is pruned': claim(() => minimum(TILE_WIDTH)),
    'claims that all but the last leaves are pruned': claim(({ size }) => minimum(size - 2)),
  },
  '/pruning-proof': {
    'shows a decision that does not reach so far': claim(({ pruningProofs }) => ({
      bytes: Object.values(pruningProofs)[0]!,
    })),
    'edits the decision': claim(({ pruningProofs }) => {
      const proof = decodePruningProof(Object.values(pruningProofs).at(-1)!)
      return { bytes: encodePruningProof({ ...proof, decision: forge.reworded(proof.decision) }) }
    }),
  },
  '/tile/*': { 'reverses the hashes': ofHashes((hashes) => hashes.toReversed()) },
  '/tile/entries/*': {
    'edits the events': ofLeaves((leaves) => leaves.map(forge.reworded)),
    'reverses the leaves': ofLeaves((leaves) => leaves.toReversed()),
    'omits a leaf': ofLeaves((leaves) => leaves.toSpliced(-2, 1)),
  },
  '/policy-updates/*': {
    'has no change': rewrite((bytes) => forge.ofUpdates(bytes, () => [])),
    'edits the member': rewrite((bytes) =>
      forge.ofUpdates(bytes, (updates) =>
        updates.map((each) => ({ ...each, leaf: forge.reworded(each.leaf) })),
      ),
    ),
    'places the change elsewhere': rewrite((bytes, { size }) =>
      forge.ofUpdates(bytes, (updates) =>
        updates.map((each) => ({
          ...each,
          proof: { ...each.proof, checkpoint: forge.resized(each.proof.checkpoint, size) },
        })),
      ),
    ),
    'has the first change': swap(() => fileRequest('policy-updates/1')),
  },
  'access.get': {
    'names another ledger': STATUS['names another ledger']!,
    'denies all rights': edit((access) => ({ ...access, rights: [] })),
    'claims a narrow scope': edit((access) => ({
      ...access,
      scope: { sources: ['/none'], types: ['none'] },
    })),
  },
  'block.get': {
    'has the next block': swap(({ params }) => ({ params: { height: Number(params.height) + 1 } })),
    'edits the time': edit((block) => ({ ...block, time: later(block.time, -HOUR_MS) })),
    ...IS_PRUNED,
    'omits the first entry': edit((block) => ({
      ...block,
      firstIndex: Number(block.firstIndex) + 1,
      count: Number(block.count) - 1,
      entries: list(block.entries).slice(1),
    })),
  },
  'checkpoint.get': {
    'edits the size': edit((said) => ({
      ...said,
      size: Number(said.size) - 2,
      note: forge.resized(String(said.note), -2),
    })),
    'removes the signatures': edit((said) => ({ ...said, note: forge.unsigned(String(said.note)) })),
    'edits the time': edit((said) => ({ ...said, time: later(said.time, HOUR_MS) })),
  },
  'cluster.status': {
    ...STATUS,
    'claims that all nodes are down': edit((status) => ({
      ...status,
      nodes: list(status.nodes).map((node) => ({ ...node, online: false })),
    })),
  },
  'entry.complete': {
    'claims that the rows are pruned': edit((page) => ({
      ...page,
      epochs: list(page.epochs).slice(-1),
      gone: list(page.epochs)
        .slice(0, -1)
        .map(({ record }) => record!),
    })),
    'answers another question': swap(({ params }) => ({
      params: { ...params, questions: [{ subject: 'nothing' }] },
    })),
    'answers for a later period': swap(({ params }) => ({
      params: { ...params, from: later(params.to, -HOUR_MS) },
    })),
    'claims that there are no epochs': claim(() => ({ result: { active: false, epochs: [], gone: [] } })),
    'claims that the epochs begin late': edit((page) => ({
      ...page,
      earliest: formatInstant(Date.now() - HOUR_MS),
      epochs: list(page.epochs).slice(-1),
    })),
    'omits the rows that match': edit((page) => ({
      ...page,
      epochs: list(page.epochs).map((epoch) => ({
        ...epoch,
        rows: list(epoch.rows).filter(({ postings }) => postings === undefined),
      })),
    })),
    ...IS_UNKNOWN,
    'claims to reach further': edit((page) => ({ ...page, reach: formatInstant(Date.now() + HOUR_MS) })),
  },
  'entry.get': {
    ...ofViews((view, change) => change(view)),
    ...IS_PRUNED,
    'has another entry': swap((_, { other }) => ({ params: { id: other.id } })),
  },
  'entry.prove': {
    'proves another entry': swap(({ params }, { other }) => ({ params: { ...params, id: other.id } })),
    'proves another entry under this id':
      ({ other }) =>
      async (question, _honest, ask) => {
        const { result } = await ask({ ...question, params: { ...question.params, id: other.id } })
        return { result: { ...result, id: question.params.id! } }
      },
    'edits the event': edit((files) => ({
      ...files,
      entry: fromUtf8(forge.reworded(utf8(String(files.entry)))),
    })),
    ...IS_PRUNED,
    'removes the signatures': edit((files) => ({ ...files, proof: forge.unsigned(String(files.proof)) })),
    'omits the submitter': edit((files) => ({
      ...files,
      records: JSON.stringify({ ...JSON.parse(String(files.records)), submitter: undefined }),
    })),
  },
  'entry.query': {
    ...ofViews((page, change) => ({ ...page, entries: list(page.entries).map(change) })),
    'ignores the filter': swap(({ params: { order = 'desc', limit = 50 } }) => ({
      params: { order, limit },
    })),
    'reverses the order': edit((page) => ({ ...page, entries: list(page.entries).toReversed() })),
  },
  'entry.submit': SUBMISSION,
  'epoch.close': {
    'drops it, and claims to have closed the epoch': claim(() => ({
      result: { active: true, closed: true, reach: formatInstant(Date.now()) },
    })),
    'claims that there are no epochs': claim(() => ({ result: { active: false, closed: false } })),
    ...IS_UNKNOWN,
    'never closes the epoch': claim(() => ({ result: { active: true, closed: false } })),
    'claims an earlier end': claim(({ pasts }) => ({
      result: { active: true, closed: true, reach: formatInstant(pasts[0]!.fromMs) },
    })),
  },
  'event.submit': SUBMISSION,
  'genesis.get': { 'edits the id': edit((said, { other }) => ({ ...said, id: other.id })) },
  'ledger.sync': {
    'has tombstones for the events': tombstones(forge.EVENTS),
    'has no blocks': edit((result) => forge.ofSync(result, () => ({ blocks: [], path: [] }))),
    'omits a block': edit((result) =>
      forge.ofSync(result, ({ blocks }) => ({ blocks: blocks.toSpliced(-2, 1) })),
    ),
    'omits the last block': edit((result) =>
      forge.ofSync(result, ({ blocks }) => ({ blocks: blocks.slice(0, -1) })),
    ),
    'edits the events': edit((result) =>
      forge.ofSync(result, ({ blocks }) => ({ blocks: blocks.map(rewordedBlock) })),
    ),
    'has tombstones for the decisions': tombstones([PAYLOAD_TYPES.decision]),
    'has tombstones for the membership changes': tombstones([PAYLOAD_TYPES.change]),
  },
  'membership.get': {
    ...STATUS,
    'edits the quorums': edit((members) => ({ ...members, cosigners: 2, adminQuorum: 2 })),
    'claims protocol version 1': edit((members) => ({ ...members, rules: 1 })),
    'renames a member': edit((members) => JSON.parse(JSON.stringify(members).replace('"forks"', '"runner"'))),
  },
  'node.status': {
    ...STATUS,
    'claims to be empty': edit((status) => ({ ...status, size: 1, finalSize: 1 })),
  },
  'policy.get': {
    'names another ledger': edit(({ policy }) => ({
      policy: String(policy).replaceAll('test.example', 'other.example'),
    })),
  },
  'policy.updates': {
    'has no change': edit((result) => forge.ofUpdatesResult(result, () => [])),
    'omits the first change': edit((result) => forge.ofUpdatesResult(result, (updates) => updates.slice(1))),
    'edits the member': edit((result) =>
      forge.ofUpdatesResult(result, (updates) =>
        updates.map((each) => ({ ...each, leaf: forge.reworded(each.leaf) })),
      ),
    ),
  },
  'proof.consistency': PATH,
  'proof.inclusion': {
    ...PATH,
    'proves another leaf': swap(({ params }) => ({ params: { ...params, index: 1 } })),
  },
  'retention.status': {
    'narrows the holds': edit((status) => ({
      ...status,
      holds: list(status.holds).map((hold) => ({ ...hold, sources: ['/pay'] })),
    })),
    'invents a hold': edit((status) => ({
      ...status,
      holds: [...list(status.holds), { name: 'released', reason: 'None.', sources: ['*'], types: ['*'] }],
    })),
  },
  'submission.status': SUBMISSION,
  'vault.find': {
    "has another person's keys": swap(({ params }) => ({ params: { ...params, subject: 'carl' } })),
  },
  'vault.get': {
    'claims that the keys are destroyed': edit(({ keys }) => ({
      keys: list(keys).map(({ key }) => ({ key: key! })),
    })),
  },
  'vault.progress': { 'swaps the nodes': edit(({ done, pending }) => ({ done: pending!, pending: done! })) },
  'vault.pseudonyms': {
    "has another person's salts": swap(() => ({ params: { subject: 'emil' } })),
  },
  'vault.rules': {
    'claims that there are none': claim(() => ({ result: {} })),
    'names another entry': edit((rules, { other }) => ({ ...rules, id: other.id })),
  },
}

/** They change the ledger or the node, so an earlier state has no response to them. */
export const WRITES: ReadonlySet<string> = new Set([
  'entry.submit',
  'event.submit',
  'epoch.close',
  'vault.find',
])

/** A command with a case must read none of these. */
export const NOT_FOR_VERDICTS: Readonly<Record<string, readonly string[]>> = {
  'carries the methods': ['/rpc', '/ws'],
  'is for observers, which verify each block': ['checkpoint.wait', 'epoch.rows'],
  'is for "qat watch" and the dashboard, which say that they trust the node': [
    ...['subscribe', 'unsubscribe', 'entry.values', 'event.count', 'event.list', 'quantum.newest'],
  ],
  "reports the node's own state, for which the ledger has no proof": [
    ...[
      'keys.list',
      'token.list',
      'qkd.status',
      'qkd.history',
      'alerts.list',
      'webhooks.status',
      'node.history',
    ],
    ...[
      'sensitive.get',
      'rpc.discover',
      '/metrics',
      '/healthz',
      '/readyz',
      '/readyz/final',
      '/readyz/entries',
    ],
    '/readyz/reads',
  ],
  'changes something, and its response decides nothing': [
    ...['token.add', 'token.revoke', 'node.reload', 'qkd.disturb', 'alerts.acknowledge', 'alerts.setRules'],
    ...['alerts.sendTest', 'sensitive.mark', 'sensitive.unmark', 'webhooks.discard', 'vault.keep'],
    ...['vault.salts', '/webhooks/:name', '/webhooks/:name/*'],
  ],
  'logs a user in': [
    'login.provider',
    'login.begin',
    'login.finish',
    '/session',
    '/login',
    '/login/callback',
  ],
  'serves the web pages': ['/', '/verify', '/offline.js', '/app.webmanifest', '/assets/*'],
}
