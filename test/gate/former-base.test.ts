/** A reviewer can change the base of a request, have the forge merge that branch into it, and change the base back. */
import assert from 'node:assert/strict'
import type { RecordedEvent } from '../../node/history/recorded-event.ts'
import { Product } from './world/ask.ts'
import type { Act, History } from './world/history.ts'
import { subjectOf } from './world/jobs.ts'
import { Ledger, render } from './world/record.ts'
import { World } from './world/repository.ts'

/** Why the gate refuses a request of carol's, which bob has updated from develop and then approved for main. */
async function refusal(inDevelop: readonly Act[], distort = (event: RecordedEvent) => event) {
  const history: History = {
    forge: 'github',
    acts: [
      { do: 'push', by: 'carol', branch: 'topic' },
      { do: 'open', by: 'carol', branch: 'topic', base: 'main' },
      ...inDevelop,
      { do: 'retarget', by: 'bob', branch: 'topic', base: 'develop' },
      { do: 'update', by: 'bob', branch: 'topic' },
      { do: 'retarget', by: 'bob', branch: 'topic', base: 'main' },
      { do: 'review', by: 'bob', branch: 'topic', state: 'approved' },
      { do: 'merge', by: 'bob', branch: 'topic', style: 'squash' },
    ],
  }
  const [world, ledger] = [new World(history), new Ledger(history)]
  for (const act of history.acts)
    for (const [repository, step] of world.apply(act))
      ledger.send(step, await render(repository, step), world.clock.ms)
  ledger.settle(world.clock.ms)
  const commit = world.repositories[0]!.tips.get('main')!.at(-1)!
  assert.ok(commit.writers.includes('bob'))
  const product = new Product(history, ledger.events.map(distort), world.clock.ms)
  return product.gate('one approval', { subject: subjectOf('web', commit), commit: commit.hash })
}

describe("an update that brings the reviewer's own code from a former base", () => {
  const BY_AUTHOR = /by bob, who also made the edit/
  const opened: Act[] = [
    { do: 'push', by: 'bob', branch: 'other', from: 'develop' },
    { do: 'open', by: 'bob', branch: 'other', base: 'develop' },
  ]

  for (const style of ['merge', 'squash', 'rebase'] as const) {
    it(`makes them an author if it came there by an unapproved ${style}`, async () => {
      const merged: Act = { do: 'merge', by: 'bob', branch: 'other', style }
      assert.match(String(await refusal([...opened, merged])), BY_AUTHOR)
    })
  }

  it('makes them no author if somebody else has approved it there', async () => {
    const approved: Act = { do: 'review', by: 'ada', branch: 'other', state: 'approved' }
    const merged: Act = { do: 'merge', by: 'bob', branch: 'other', style: 'squash' }
    assert.equal(await refusal([...opened, approved, merged]), undefined)
  })

  it('makes them an author if the push does not list its commits', async () => {
    const unlisted = (event: RecordedEvent) => {
      const { facts } = event
      return facts?.push
        ? { ...event, facts: { ...facts, push: { ...facts.push, commits: undefined } } }
        : event
    }
    assert.match(String(await refusal([{ do: 'push', by: 'bob', branch: 'develop' }], unlisted)), BY_AUTHOR)
  })
})
