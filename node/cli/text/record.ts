/** Describes the ledger's own records: changes of membership, member records, seals and genesis. */

import { formatInstant } from '../../../src/json.ts'
import { decodeChange } from '../../../src/ledger/change.ts'
import type { Envelope } from '../../../src/ledger/dsse.ts'
import { decodeEpochPayload } from '../../../src/ledger/epoch-record.ts'
import { readParameters } from '../../../src/ledger/genesis.ts'
import { decodeGroupStatement } from '../../../src/ledger/group-statement.ts'
import { decodeMember } from '../../../src/ledger/member.ts'
import { PAYLOAD_TYPES } from '../../../src/ledger/payload-types.ts'
import { decodeSeal } from '../../../src/ledger/seal.ts'
import { counted } from '../../platform/text.ts'
import { bareQuorumFacts, changeDeed, described, type Fact, recordFacts, rulesDeed } from './change.ts'

export interface RecordText {
  /** A summary in one line. */
  readonly line: string
  /** Further details. */
  readonly facts: readonly Fact[]
}

/** Returns undefined for entries of submitters. Throws FormatError for an invalid record. */
export function recordText(envelope: Envelope): RecordText | undefined {
  const { payload, payloadType } = envelope
  switch (payloadType) {
    case PAYLOAD_TYPES.change: {
      const change = decodeChange(payload)
      const { sequence, what, rules } = change
      const facts = [...('put' in what ? recordFacts(what.put) : []), ...bareQuorumFacts(change)]
      const deed = rules === undefined ? changeDeed(what) : rulesDeed(rules)
      return { line: `membership change ${sequence}: ${deed}`, facts }
    }
    case PAYLOAD_TYPES.member: {
      const member = decodeMember(payload)
      return { line: `genesis member ${member.name}, ${described(member)}`, facts: recordFacts(member) }
    }
    case PAYLOAD_TYPES.seal: {
      const { height, proposer, term, count, time } = decodeSeal(payload)
      const before = height === 0 ? counted(count, 'record') : counted(count, 'entry', 'entries')
      const by = height === 0 ? '' : `, by ${proposer} in term ${term}`
      return { line: `seal of block ${height}${by}: ${before} at ${formatInstant(time)}`, facts: [] }
    }
    case PAYLOAD_TYPES.epoch: {
      const { number, first, end, after } = decodeEpochPayload(payload).record
      return {
        line: `record of epoch ${number}: leaves ${first} to ${end - 1}, up to ${formatInstant(after)}`,
        facts: [],
      }
    }
    case PAYLOAD_TYPES.group:
      return { line: `signature of the ${decodeGroupStatement(payload).size} events before it`, facts: [] }
    case PAYLOAD_TYPES.genesis: {
      const { parameters, members } = readParameters(envelope)
      const line = `genesis of ${parameters.ledger} with ${counted(members.length, 'member record')}`
      return { line, facts: bareQuorumFacts(parameters) }
    }
    default:
      return undefined
  }
}
