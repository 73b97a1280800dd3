/** The ledger's JSON-RPC methods, in one table. */

import { type Static, Type } from 'typebox'
import { fromBase64, toBase64 } from '../../src/bytes.ts'
import type { JsonObject } from '../../src/json.ts'
import { entryFromJson } from '../../src/ledger/entry.ts'
import { fillIn } from '../../src/ledger/filled-in.ts'
import { keyIdsOf, readForeignEnvelope, withKeyIds } from '../../src/ledger/foreign-envelope.ts'
import { readGenesis } from '../../src/ledger/genesis.ts'
import { wholeGroup } from '../../src/ledger/group.ts'
import { firstPolicyOf } from '../../src/light/policy-history.ts'
import { errorObject, publicError, rpcError } from '../api/errors.ts'
import { OBSERVER_WAIT_MS_MAX, QUERY_LIMIT_DEFAULT, WAIT_MS_DEFAULT } from '../api/limits.ts'
import type { Submission } from '../api/results.ts'
import * as r from '../api/results.ts'
import { STAGES } from '../api/stages.ts'
import type { ClientIntake } from '../kernel/sealing-intake.ts'
import type { EventAnswer, LedgerService } from '../kernel/service.ts'
import { readTraceparent } from '../platform/traceparent.ts'
import type { CallContext } from './context.ts'
import { type Method, method } from './method.ts'
import { decodeCursor, encodeCursor, parseTimeParam } from './params.ts'
import { ALL_RIGHTS, asSubmitter, isAllowed } from './roles.ts'
import * as s from './schemas.ts'

const SUBMISSION_ERRORS = ['refused', 'malformed', 'unavailable', 'event-conflict'] as const

export function ledgerMethods(service: LedgerService, intake: ClientIntake = service): readonly Method[] {
  return [
    method({
      name: 'entry.submit',
      summary: 'Submits a signed entry or group, and waits until it reaches the requested stage.',
      params: s.params({ entry: r.Envelope, events: Type.Optional(s.EventLeaves), ...s.waiting('ordered') }),
      result: r.EntrySubmission,
      errors: SUBMISSION_ERRORS,
      needs: 'nothing',
      isIdempotent: true,
      waits: true,
      async handle({ entry, events, wait = 'ordered', timeoutMs = WAIT_MS_DEFAULT }, { sender }) {
        if (events)
          return intake.submit(wholeGroup([...events, entry].map(entryFromJson)), wait, timeoutMs, sender)
        const given = readForeignEnvelope(entry)
        const keyids = keyIdsOf(given) ?? (await service.signers(given, sender))
        return intake.submit(entryFromJson(withKeyIds(given, keyids)), wait, timeoutMs, sender)
      },
    }),
    method({
      name: 'event.submit',
      summary: 'Submits events that the node signs for the holder of a bearer token.',
      params: s.params({
        event: Type.Optional(s.Events),
        events: Type.Optional(s.EventList),
        ...s.waiting('ordered'),
      }),
      result: Type.Union([r.EntrySubmission, s.EventAnswers]),
      errors: SUBMISSION_ERRORS,
      needs: 'submit',
      waits: true,
      asSpelled: ['event', 'events'],
      async handle({ event, events, wait = 'ordered', timeoutMs = WAIT_MS_DEFAULT }, context) {
        const given = event ?? events
        if (given === undefined || (event && events))
          throw rpcError('invalid-params', 'Give exactly one of "event" and "events".')
        const list = (Array.isArray(given) ? given : [given]).map((each) =>
          inTrace(each, context.traceparent),
        )
        const answers = await intake.submitEvents(list, asSubmitter(context.principal()), wait, timeoutMs)
        return events ? { events: answers.map(publicAnswer) } : answerForAll(answers)
      },
    }),
    method({
      name: 'submission.status',
      summary: 'Gets the stage of a submission, immediately or when it reaches the requested one.',
      params: s.params({ id: r.Hash, ...s.waiting('pending'), ...s.linearizable }),
      result: r.Submission,
      errors: ['not-found', 'refused', 'event-conflict', 'unavailable'],
      needs: 'nothing',
      isIdempotent: true,
      waits: true,
      handle: ({ id, wait = 'pending', timeoutMs = WAIT_MS_DEFAULT }) =>
        service.submission(id, wait, timeoutMs),
    }),
    method({
      name: 'entry.get',
      summary: 'Gets an entry by its id or by its index in the tree.',
      params: s.params({ id: Type.Optional(r.Hash), index: Type.Optional(r.Index), ...s.linearizable }),
      result: r.EntryView,
      errors: ['not-found', 'unavailable'],
      needs: 'read',
      isIdempotent: true,
      reads: true,
      isLookup: true,
      async handle({ id, index }, { content }) {
        if ((id === undefined) === (index === undefined)) {
          throw rpcError('invalid-params', 'Give exactly one of "id" and "index".')
        }
        return content.entry(id === undefined ? { index: index! } : { id })
      },
    }),
    method({
      name: 'entry.query',
      summary: 'Finds recorded entries by source, type, subject, submitter, text and time, page by page.',
      params: s.QueryParams,
      result: s.QueryPage,
      errors: ['unavailable'],
      needs: 'read',
      isIdempotent: true,
      reads: true,
      handle: query,
    }),
    method({
      name: 'entry.values',
      summary: 'Lists sources or types that occur in the ledger.',
      params: s.ValueParams,
      result: s.ValuePage,
      errors: [],
      needs: 'read',
      isIdempotent: true,
      reads: true,
      handle: ({ attribute, pattern = '*' }, { onRead, content }) =>
        content.values({ attribute, pattern }, onRead),
    }),
    method({
      name: 'entry.prove',
      summary: 'Returns the files that prove an entry to an offline verifier.',
      params: s.params({ id: r.Hash, since: Type.Optional(r.Index) }),
      result: r.BundleFiles,
      errors: ['not-found', 'not-final', 'unavailable'],
      needs: 'read',
      isIdempotent: true,
      reads: true,
      isLookup: true,
      handle: ({ id, since }, { content }) => content.bundle(id, since),
    }),
    method({
      name: 'block.get',
      summary: 'Gets a block by its height.',
      params: s.params({ height: r.Index }),
      result: r.BlockView,
      errors: ['not-found'],
      needs: 'read',
      isIdempotent: true,
      reads: true,
      handle: ({ height }, { onRead }) => service.block(height, onRead),
    }),
    method({
      name: 'checkpoint.get',
      summary: 'Gets the latest checkpoint certificate.',
      params: s.params({}),
      result: r.CheckpointView,
      errors: ['not-final'],
      needs: 'read',
      isIdempotent: true,
      reads: true,
      isLookup: true,
      handle: () => service.checkpoint(),
    }),
    method({
      name: 'checkpoint.wait',
      summary:
        'Waits until more than a given number of leaves are final. Observers call it before ledger.sync.',
      params: s.params({
        size: r.Index,
        observer: s.ObserverName,
        timeoutMs: Type.Integer({ minimum: 0, maximum: OBSERVER_WAIT_MS_MAX }),
      }),
      result: s.Progress,
      errors: ['unavailable'],
      needs: 'read-all',
      waits: true,
      handle: ({ size, timeoutMs, observer }, { sender }) =>
        service.finalBeyond(size, timeoutMs, observer, sender),
    }),
    method({
      name: 'proof.inclusion',
      summary: 'Proves the leaf at an index in the tree of a size (RFC 6962 section 2.1.1).',
      params: s.params({ index: r.Index, size: r.Index }),
      result: s.Hashes,
      errors: ['not-found'],
      needs: 'read',
      isIdempotent: true,
      reads: true,
      isLookup: true,
      async handle({ index, size }) {
        if (index >= size) throw rpcError('invalid-params', '"index" must be less than "size".')
        return { hashes: await service.inclusion(index, size) }
      },
    }),
    method({
      name: 'proof.consistency',
      summary: 'Proves that the tree of one size is a prefix of a later one (RFC 6962 section 2.1.2).',
      params: s.params({ from: r.Index, to: r.Index }),
      result: s.Hashes,
      errors: ['not-found'],
      needs: 'read',
      isIdempotent: true,
      reads: true,
      isLookup: true,
      async handle({ from, to }) {
        if (from > to) throw rpcError('invalid-params', '"from" must not exceed "to".')
        return { hashes: await service.consistency(from, to) }
      },
    }),
    method({
      name: 'ledger.sync',
      summary:
        'Gets the final blocks from a given height, with the certificate that proves them, to replicate the ledger.',
      params: s.params({ from: r.Index }),
      result: s.SyncAnswer,
      errors: ['unavailable'],
      needs: 'read-all',
      isIdempotent: true,
      reads: true,
      handle: async ({ from }, { content }) => ({ answer: toBase64(await content.sync(from)) }),
    }),
    method({
      name: 'policy.get',
      summary: 'Gets the trust policy, which verifiers need.',
      params: s.params({
        first: Type.Optional(
          Type.Boolean({ description: "The ledger's first policy, whose SHA-256 is its fingerprint" }),
        ),
      }),
      result: s.Policy,
      errors: [],
      needs: 'read',
      isIdempotent: true,
      reads: true,
      handle({ first }) {
        const { policy, genesis } = service.view()
        return { policy: first ? firstPolicyOf(readGenesis(fromBase64(genesis.genesis))) : policy }
      },
    }),
    method({
      name: 'policy.updates',
      summary: 'Gets the membership changes that bring an older trust policy up to date.',
      params: s.params({ since: r.Index }),
      result: s.PolicyUpdates,
      errors: [],
      needs: 'read',
      isIdempotent: true,
      reads: true,
      handle: async ({ since }) => ({ updates: toBase64(await service.policyUpdates(since)) }),
    }),
    method({
      name: 'membership.get',
      summary: 'Gets the current members and quorums. Changes are submitted with entry.submit.',
      params: s.params({}),
      result: r.MembershipView,
      errors: [],
      needs: 'read',
      isIdempotent: true,
      reads: true,
      handle: () => service.view().membership,
    }),
    method({
      name: 'genesis.get',
      summary:
        'Gets block 0, from which a node starts. Compare its id with one from a source that you trust.',
      params: s.params({}),
      result: r.GenesisView,
      errors: [],
      needs: 'read',
      isIdempotent: true,
      reads: true,
      handle: () => service.view().genesis,
    }),
    method({
      name: 'node.status',
      summary: 'Gets the status of this node.',
      params: s.params({}),
      result: r.NodeStatus,
      errors: [],
      needs: 'read',
      isIdempotent: true,
      handle: () => service.view().status,
    }),
    method({
      name: 'cluster.status',
      summary: 'Gets the status of all nodes, as far as this node knows it.',
      params: s.params({}),
      result: r.ClusterStatus,
      errors: [],
      needs: 'read',
      isIdempotent: true,
      handle: () => service.view().cluster,
    }),
    method({
      name: 'access.get',
      summary: 'Gets the name of the ledger, and what the caller may do on this node.',
      params: s.params({}),
      result: s.AccessView,
      errors: [],
      needs: 'nothing',
      isIdempotent: true,
      handle(_, { visitor, scope }) {
        const { account, openReads } = visitor()
        const { name, role } = account ?? {}
        const { ledger, rules } = service.view().cluster
        return {
          ledger,
          rules,
          openReads,
          rights: ALL_RIGHTS.filter((right) => isAllowed({ account, openReads }, right)),
          ...(name !== undefined && { name }),
          ...(role !== undefined && { role }),
          ...(scope && { scope: { sources: scope.sources, types: scope.types } }),
        }
      },
    }),
    method({
      name: 'subscribe',
      summary:
        'Subscribes to entries, blocks, checkpoints or the progress of the ledger, from now or from a ' +
        'given leaf. Events arrive in order as `subscription` notifications with params {subscription, ' +
        'event}; see components.schemas.SubscriptionEvent. A mixed batch that is only partly in the ' +
        'scope of the caller is announced as `subscription.mixed`, with params {subscription, index}.',
      params: s.SubscribeParams,
      result: s.Subscription,
      errors: [],
      needs: 'read',
      socketOnly: true,
      handle: ({ topics, filter, from }, context) => {
        if (filter !== undefined && !topics.includes('entries')) {
          throw rpcError('invalid-params', '"filter" applies to entries only: add the topic "entries".')
        }
        const isEmpty = filter === undefined || Object.keys(filter).length === 0
        const { subscriptions, scope } = context
        return { subscription: subscriptions!.add(topics, isEmpty ? undefined : filter, from, scope) }
      },
    }),
    method({
      name: 'unsubscribe',
      summary: 'Ends a subscription of this socket.',
      params: s.params({ subscription: s.Subscription.properties.subscription }),
      result: s.Subscription,
      errors: ['not-found'],
      needs: 'nothing',
      socketOnly: true,
      handle: ({ subscription }, context) => {
        if (!context.subscriptions!.remove(subscription)) {
          throw rpcError('not-found', 'This socket has no such subscription.')
        }
        return { subscription }
      },
    }),
  ]
}

async function query(
  { linearizable: _, ...params }: Static<typeof s.QueryParams>,
  { onRead, content }: CallContext,
): Promise<r.Result<typeof s.QueryPage>> {
  const {
    from,
    to,
    eventFrom,
    eventTo,
    cursor,
    order = 'desc',
    limit = QUERY_LIMIT_DEFAULT,
    ...match
  } = params
  const query = {
    ...match,
    order,
    limit,
    ...(from === undefined ? {} : { from: parseTimeParam(from, 'from') }),
    ...(to === undefined ? {} : { to: parseTimeParam(to, 'to') }),
    ...(eventFrom === undefined ? {} : { eventFrom: parseTimeParam(eventFrom, 'eventFrom') }),
    ...(eventTo === undefined ? {} : { eventTo: parseTimeParam(eventTo, 'eventTo') }),
    ...(cursor === undefined ? {} : { after: decodeCursor(cursor, order) }),
  }
  const page = await content.query(query, onRead)
  const { entries, next, mixed } = page
  return { entries, ...(next !== undefined && { next: encodeCursor(order, next) }), ...(mixed && { mixed }) }
}

function publicAnswer(answer: EventAnswer) {
  return 'error' in answer ? { error: errorObject(publicError(answer.error)!) } : answer
}

/** One answer for events that were sent as one. If some are refused, the client can send each of them again. */
function answerForAll(answers: readonly EventAnswer[]): r.EntrySubmission {
  const found = answers.map((answer) => {
    if ('error' in answer) throw answer.error
    return answer
  })
  const [first, ...others] = found
  if (others.length === 0) return first!
  const rank = ({ status }: Submission) => STAGES.indexOf(status)
  const {
    event: _,
    duplicate: __,
    ...latest
  } = others.reduce((least, each) => (rank(each) < rank(least) ? each : least), first!)
  return { ...latest, ...(found.every(({ duplicate }) => duplicate) && { duplicate: true }), events: found }
}

/** The event belongs to the trace of its request, unless its sender or a client such as `qat log` says otherwise. */
function inTrace(event: JsonObject, traceparent: CallContext['traceparent']): JsonObject {
  if (event.filledin !== undefined || !readTraceparent(traceparent)) return event
  return fillIn(event, { traceparent: String(traceparent) })
}
