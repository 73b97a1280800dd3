/** A retired build agent that still signs with a key which the ledger does not know. The node raises a real alert about it. */
import { errorCode } from '../../../src/errors.ts'
import { object } from '../../../src/json.ts'
import { envelopeJson, signEvents } from '../../client/sign-input.ts'
import { createClient } from '../../client/transport.ts'
import { generateSeed } from '../../crypto/keyfile.ts'
import { opensslSuite } from '../../crypto/openssl.ts'
import { DEFAULT_RULES } from '../../features/alerts/rules.ts'
import { JENKINS } from './company.ts'
import type { Target } from './senders.ts'

export const RETIRED_AGENT_RULE = 'refused-signatures'

/** Submits enough entries for the alert. The ledger refuses them all. */
export async function submitWithUnknownKey({ rpc }: Target): Promise<void> {
  const client = createClient(rpc, {})
  const { ledger } = object(await client.call('node.status', {}), 'The status')
  const event = {
    specversion: '1.0',
    id: '1',
    source: `${JENKINS}/job/legacy`,
    type: 'build',
    subject: 'legacy',
    datacontenttype: 'application/json',
    data: {},
  }
  const entry = await signEvents([event], String(ledger), opensslSuite.signer('ML-DSA-65', generateSeed()))
  for (let i = 0; i < DEFAULT_RULES[RETIRED_AGENT_RULE].threshold + 4; i++) {
    await client.call('entry.submit', { entry: envelopeJson(entry) }).catch((error: unknown) => {
      if (errorCode(error) !== 'unknown-key') throw error
    })
  }
}
