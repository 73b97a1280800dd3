/** Fetches the committed blocks that a hostile member has missed, as honest nodes do. */
import { encodeRequest } from '../../../node/ledger/wire/requests.ts'
import { toRaftBlock } from '../../../node/store/chain/raft-log.ts'
import { decodeBlock } from '../../../src/ledger/block.ts'
import { decodeSyncAnswer, encodeCovering } from '../../../src/light/sync.ts'
import type { Follower } from './follower.ts'
import { until } from './wait.ts'
import type { Wire } from './wire.ts'

/** Limit for applying the blocks of one answer. */
const APPLY_MS = 500

/** Asks each peer in turn, until the blocks up to `height` are committed here. */
export async function catchUp({ driver, chain }: Follower, wire: Wire, height: number): Promise<void> {
  for (const peer of wire.peers) {
    while (driver.raft.commit < height) {
      const before = driver.raft.commit
      const question = encodeRequest({ kind: 'blocks', from: before + 1, certified: 0 })
      const { blocks, certificate, path } = decodeSyncAnswer(await wire.ask(peer, question))
      const read = blocks.map((bytes) => chain.read(toRaftBlock(decodeBlock(bytes))))
      const seal = read.at(-1)?.proposal?.seal
      if (seal) driver.install(read, encodeCovering({ certificate, seal, path }))
      if (!(await until(() => driver.raft.commit > before, APPLY_MS))) break
    }
  }
}
