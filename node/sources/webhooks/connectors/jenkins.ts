/** Builds of Jenkins, by its notification plugin: https://plugins.jenkins.io/notification/. It signs nothing. */

import type { JsonObject } from '../../../../src/json.ts'
import { addressIn, at, textAt } from '../../../capture/members.ts'
import { contentOf, eventOf, type Happening, outcomeOf } from '../../common/event.ts'
import { pick, readObject, timeOf, withoutScheme, wordAt } from '../../common/fields.ts'
import type { Connector } from '../delivery/connector.ts'
import { ofProject } from '../delivery/project.ts'
import { jenkinsEvidence, RESULTS } from './jenkins.evidence.ts'

const FIELDS = {
  '': ['name', 'display_name', 'url'],
  build: ['full_url', 'number', 'queue_id', 'timestamp', 'duration', 'phase', 'status', 'url'],
  'build.scm': ['url', 'branch', 'commit'],
  'build.test_summary': ['total', 'failed', 'skipped', 'passed'],
} satisfies Record<string, readonly string[]>

export const jenkins: Connector = {
  title: 'Jenkins (notification plugin)',
  verify: [
    { kind: 'shared-secret', in: 'authorization' },
    { kind: 'shared-secret', in: 'query' },
  ],
  evidence: jenkinsEvidence,
  map(delivery) {
    const body = readObject(delivery.body)
    const phase = (wordAt(body, 'build.phase') ?? 'unknown').toLowerCase()
    const build = addressIn(at(body, 'build.full_url'))?.replace(/\/$/, '')
    const event = eventOf(delivery, {
      // The address of the job.
      source: build?.replace(/\/\d+$/, '') ?? delivery.source,
      type: `io.jenkins.build.${phase}`,
      subject: (build && withoutScheme(build)) ?? textAt(body, 'name') ?? 'unknown',
      // The time of the phase: for `completed` the plugin has already added the duration.
      time: timeOf(at(body, 'build.timestamp')),
      cdevent: cdeventOf(phase, body),
      data: {
        ...pick(body, FIELDS),
        ...contentOf({ commit: textAt(body, 'build.scm.commit'), outcome: textAt(body, 'build.status') }),
      },
    })
    return [ofProject(build ?? textAt(body, 'name'), jenkins, event)]
  },
}

/** `finalized` comes after `completed`, when the steps after the build are over. */
function cdeventOf(phase: string, body: JsonObject): Happening['cdevent'] {
  const run = { pipelineName: textAt(body, 'name'), uri: textAt(body, 'build.full_url') }
  if (phase === 'queued') return { kind: 'pipelinerun.queued', content: contentOf(run) }
  if (phase === 'started') {
    return {
      kind: 'pipelinerun.started',
      content: { pipelineName: run.pipelineName ?? '', uri: run.uri ?? '' },
    }
  }
  const outcome = outcomeOf(textAt(body, 'build.status'), RESULTS)
  return phase === 'completed'
    ? { kind: 'pipelinerun.finished', content: contentOf({ ...run, outcome }) }
    : undefined
}
