/** RPC methods that list and acknowledge alerts, and change their rules. */
import { type Static, Type } from 'typebox'
import { type JsonObject, text } from '../../../src/json.ts'
import { Hash, Time } from '../../api/results.ts'
import { type Method, method } from '../../rpc/method.ts'
import * as s from '../../rpc/schemas.ts'
import { BUILT_IN, type RuleName, ruleChangeFromJson, SEVERITIES } from './rules.ts'
import type { AlertWatch } from './watch.ts'
import { SHAPES } from './webhook-message.ts'
import { sendTest, type Webhook } from './webhooks.ts'

const COMMENT_BYTES_MAX = 1_000

const Id = Type.String({ minLength: 1, maxLength: 64 })

export type AlertView = Static<typeof AlertView>
export const AlertView = Type.Object({
  id: Id,
  rule: Type.String(),
  subject: Type.String({ description: 'The node, link or source that the alert concerns' }),
  severity: Type.Enum([...SEVERITIES]),
  text: Type.String({ description: 'Description of the finding, with measurements' }),
  value: Type.Number(),
  threshold: Type.Number(),
  unit: Type.String(),
  since: Time,
  ended: Type.Optional(Time),
  node: Type.String({ description: 'The node that reported it' }),
  entry: Type.Optional(
    Type.Union([Hash], {
      description: 'The entry that first recorded the alert; absent until it is recorded',
    }),
  ),
  acknowledged: Type.Optional(
    Type.Object({ by: Type.String(), comment: Type.Optional(Type.String()), time: Time }),
  ),
})

export type RuleView = Static<typeof RuleView>
export const RuleView = Type.Object({
  name: Type.String(),
  watches: Type.String(),
  unit: Type.String(),
  threshold: Type.Number(),
  severity: Type.Enum([...SEVERITIES]),
  on: Type.Boolean(),
})

export type SourceView = Static<typeof SourceView>
export const SourceView = Type.Object({
  source: Type.String(),
  type: Type.Optional(Type.String()),
  maxSilence: Type.String({ description: 'Such as 12h' }),
  since: Type.Union([Time], { description: 'Since when it must report' }),
  lastEvent: Type.Optional(
    Type.Union([Time], { description: 'When it last reported since then; may be a minute out of date' }),
  ),
  silent: Type.Optional(
    Type.Boolean({ description: 'Whether it is over its limit; absent until the node has looked it up' }),
  ),
})

const Sources = Type.Optional(Type.Array(SourceView, { description: 'The sources that must report' }))

export type AlertList = Static<typeof AlertList>
export const AlertList = Type.Object({
  open: Type.Array(AlertView, { description: 'Most severe first' }),
  past: Type.Array(AlertView, { description: 'Newest first' }),
  rules: Type.Array(RuleView),
  sources: Sources,
})

export function alertMethods(watch: AlertWatch, webhooks: () => readonly Webhook[]): readonly Method[] {
  const { alerts } = watch
  const rules = () =>
    (Object.keys(BUILT_IN) as RuleName[]).map((name) => {
      const { watches, unit } = BUILT_IN[name]
      return { name, watches, unit, ...alerts.rules[name] }
    })
  return [
    method({
      name: 'alerts.list',
      summary: 'Lists the open alerts, the most recent resolved ones, and the rules.',
      params: s.params({}),
      result: AlertList,
      needs: 'read-all',
      errors: [],
      handle() {
        const rank = ({ severity }: AlertView) => SEVERITIES.indexOf(severity)
        const open = [...watch.late, ...alerts.open.values()].sort((a, b) => rank(b) - rank(a))
        return { open, past: alerts.past, rules: rules(), sources: watch.sources.list() }
      },
    }),
    method({
      name: 'alerts.acknowledge',
      summary: 'Acknowledges an alert.',
      params: s.params({ id: Id, comment: Type.Optional(Type.String()) }),
      result: AlertView,
      needs: 'operate',
      errors: ['not-found', 'malformed', 'unavailable'],
      waits: true,
      handle({ id, comment }, { principal }) {
        const { name } = principal()
        if (comment !== undefined) text(comment, '"comment"', COMMENT_BYTES_MAX)
        return watch.acknowledge(id, name, comment)
      },
    }),
    method({
      name: 'alerts.setRules',
      summary: 'Records new alert rules, which replace the active ones.',
      params: s.params({
        rules: Type.Unsafe<JsonObject>({
          type: 'object',
          description:
            'Threshold, severity and "on" for each rule, by name. Omitted values get their defaults. ' +
            '"sources" lists the required sources, which stay as they are if it is omitted',
        }),
      }),
      result: Type.Object({ rules: Type.Array(RuleView), sources: Sources }),
      needs: 'manage',
      errors: ['malformed', 'unavailable'],
      waits: true,
      async handle(given, { principal }) {
        const { name } = principal()
        await watch.setRules(ruleChangeFromJson(given.rules), name)
        return { rules: rules(), sources: watch.sources.list() }
      },
    }),
    method({
      name: 'alerts.sendTest',
      summary: 'Sends a test alert to the webhooks of this node.',
      params: s.params({}),
      result: Type.Object({
        webhooks: Type.Array(
          Type.Object({
            host: Type.String(),
            shape: Type.Enum([...SHAPES]),
            problem: Type.Optional(Type.String()),
          }),
        ),
      }),
      needs: 'manage',
      errors: [],
      waits: true,
      async handle() {
        const sent = webhooks().map(async (webhook) => {
          const problem = await sendTest(webhook, watch.place)
          return { host: webhook.host, shape: webhook.shape, ...(problem !== undefined && { problem }) }
        })
        return { webhooks: await Promise.all(sent) }
      },
    }),
  ]
}
