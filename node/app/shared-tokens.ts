/**
 * Revokes a token on all nodes that share it. The ledger carries the revocation, so it also reaches a node that is down now.
 * Only a node that takes the token knows its hash, so no other can revoke it.
 */
import { randomUUID } from 'node:crypto'
import { errorMessage } from '../../src/errors.ts'
import { formatInstant, type JsonObject } from '../../src/json.ts'
import { QUERY_LIMIT_MAX } from '../api/limits.ts'
import { ownEvent } from '../api/own-event.ts'
import type { Kernel } from '../kernel/kernel.ts'
import type { TokenFile } from '../rpc/token-file.ts'
import type { TokenRecord } from '../rpc/tokens.ts'

/** Its subject is the SHA-256 of the token. */
export const TOKEN_REVOKED = 'dev.quantum-audit-trail.token.revoked.v1'

const CHECK_MS = 1_000
/** So many revoked tokens stay in the file, so that none of them is accepted again. */
const REVOKED_KEPT = 32

type Ports = Pick<Kernel, 'ledger' | 'clock' | 'logger' | 'outbox' | 'reader'>

/**
 * Compares the shared tokens with the ledger whenever either has changed. Returns a function that ends this.
 * @param size the number of leaves in the log
 */
export function followRevocations(file: TokenFile, kernel: Ports, size: () => number): () => Promise<void> {
  /** The size of the log at which a record was compared with it. */
  const checked = new WeakMap<TokenRecord, number>()
  const announced = new Set<string>()
  const revoked = new Set<string>()
  let running: Promise<void> | undefined

  async function check(): Promise<void> {
    for (const record of file.inForce()) {
      const { shared, sha256, name } = record
      if (shared === 'revoked' && revoked.has(sha256)) continue
      const now = size()
      if (shared === undefined || (checked.get(record) ?? -1) >= now) continue
      if (await isRevoked(kernel, sha256)) {
        // First in memory, because the file may be read-only.
        revoked.add(sha256)
        file.tokens.replace(file.inForce().filter((each) => !revoked.has(each.sha256)))
        checked.set(record, Number.POSITIVE_INFINITY)
        await file.change((records) => withRevoked(records, revoked))
        kernel.logger.info({ token: name }, 'a shared token was revoked on all nodes')
        continue
      }
      if (shared === 'revoked' && !announced.has(sha256)) {
        await kernel.outbox.record(revocationOf(record, kernel))
        announced.add(sha256)
      }
      checked.set(record, now)
    }
  }

  const start = () => {
    running ??= check()
      .catch((error: unknown) =>
        kernel.logger.warn(
          { error: errorMessage(error) },
          'the revocations of shared tokens were not applied',
        ),
      )
      .finally(() => {
        running = undefined
      })
  }
  const stop = kernel.clock.every(CHECK_MS, start)
  start()
  return async () => {
    stop()
    await running
  }
}

function withRevoked(records: readonly TokenRecord[], revoked: ReadonlySet<string>): TokenRecord[] {
  const ended = records.filter(({ sha256 }) => revoked.has(sha256))
  return [
    ...records.filter((record) => !ended.includes(record)),
    ...ended.slice(-REVOKED_KEPT).map((record) => ({ ...record, shared: 'revoked' as const })),
  ]
}

/** Whether the ledger holds the revocation of the token with this SHA-256. */
export async function isRevoked({ reader }: Pick<Ports, 'reader'>, subject: string): Promise<boolean> {
  let after: number | undefined
  do {
    const query = {
      subject,
      order: 'asc',
      limit: QUERY_LIMIT_MAX,
      ...(after !== undefined && { after }),
    } as const
    const { entries, next } = await reader.query(query, () => {})
    // Clients can submit events of this type, too.
    if (entries.some((entry) => ownEvent(entry)?.event.type === TOKEN_REVOKED)) return true
    after = next
  } while (after !== undefined)
  return false
}

function revocationOf({ name, sha256 }: TokenRecord, { ledger, clock }: Ports): JsonObject {
  return {
    specversion: '1.0',
    id: randomUUID(),
    source: `//${ledger}/tokens`,
    type: TOKEN_REVOKED,
    subject: sha256,
    time: formatInstant(clock.now()),
    datacontenttype: 'application/json',
    ledger,
    data: { name },
  }
}
