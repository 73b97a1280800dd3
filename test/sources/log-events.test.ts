/** The checks of collected logs read by the same rules as gates and reports. */
import assert from 'node:assert/strict'
import { eventsOfLog } from '../../node/sources/common/log-events.ts'
import { CI, EVENT } from '../ledger/fixture.ts'
import { logOf } from '../support/log-to-read.ts'

const text = (type: string) => JSON.stringify({ ...EVENT, type, data: {} })

async function typesIn(event: string, prefix: string) {
  const wanted = {
    types: [prefix],
    collector: 'collector',
    reporters: [CI.name],
    ignored: new Map(),
    onProgress() {},
  }
  return (await Array.fromAsync((await eventsOfLog(await logOf([event]), wanted)).events)).map(
    ({ type }) => type,
  )
}

describe('the events of a log', () => {
  it('include one whose type is spelled with an escape', async () => {
    const escaped = text('okta.login').replace('okta', '\\u006fkta')
    assert.deepEqual(await typesIn(escaped, 'okta.'), ['okta.login'])
  })

  it('do not include what a submitter has written in the name of a node', async () => {
    const prefix = 'dev.quantum-audit-trail.'
    assert.deepEqual(await typesIn(text(`${prefix}other`), prefix), [`${prefix}other`])
    assert.deepEqual(await typesIn(text(`${prefix}alert.raised`), prefix), [])
  })
})
