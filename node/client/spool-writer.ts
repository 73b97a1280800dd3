/** Writes contents to a spool, chained to the events before them. From then on they cannot be lost. */
import { randomBytes } from 'node:crypto'
import { mkdtemp } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { keyId } from '../../src/crypto/keys.ts'
import type { Signer } from '../../src/crypto/suite.ts'
import { formatInstant } from '../../src/json.ts'
import { chainEvents, type Link } from '../../src/ledger/spool-chain.ts'
import { OperationError } from '../platform/operation-error.ts'
import { isSystemError } from '../platform/system-code.ts'
import { sentence } from '../platform/text.ts'
import type { Written } from '../spool/queue.ts'
import type { Waiting } from '../spool/record.ts'
import { type Appended, type Route, Spool } from '../spool/spool.ts'
import { SpoolError } from '../spool/spool-error.ts'
import type { Content } from './content.ts'
import { notify } from './notice.ts'
import type { Target } from './rpc.ts'
import { signAll, signStatement, submittable } from './sign-input.ts'

export interface Keeping {
  readonly target: Target
  readonly signer?: Signer | undefined
  /** For whom the node will sign, if there is no signer. */
  readonly holder?: string | undefined
  /** The name of the ledger. By default the one that the spool remembers. */
  readonly ledger?: string | undefined
  /** Undefined if that is unknown. */
  readonly hasGroups?: boolean | undefined
  /** Whether a new temporary directory may replace a spool that cannot be written. */
  readonly mayUseTemporarySpool?: boolean | undefined
}

/** A file in a spool, and what it holds. */
export interface KeptFile extends Appended {
  readonly parcel: Waiting
}

/** Returns one file for each content, and the spool that has them. */
export async function keepInSpool(
  contents: readonly Content[],
  spool: Spool,
  keeping: Keeping,
): Promise<{ readonly spool: Spool; readonly files: readonly KeptFile[] }> {
  try {
    return { spool, files: await appendAll(contents, spool, keeping) }
  } catch (error) {
    if (!keeping.mayUseTemporarySpool || (!(error instanceof SpoolError) && !isSystemError(error)))
      throw error
    const other = await mkdtemp(join(tmpdir(), 'qat-spool-')).catch(() => {
      throw error
    })
    const message = `${sentence(error)} Events are kept in ${other} instead: see "qat agent spool status --spool ${other}".`
    notify(keeping.target, { code: 'temporary-spool', level: 'warning', message })
    return keepInSpool(contents, new Spool(other), { ...keeping, mayUseTemporarySpool: false })
  }
}

async function appendAll(contents: readonly Content[], spool: Spool, keeping: Keeping): Promise<KeptFile[]> {
  const { target, signer, holder } = keeping
  const { rpc } = target
  const sender = signer ? { key: keyId(signer.publicKey) } : { ...(holder !== undefined && { holder }) }
  const ledger = keeping.ledger ?? (signer && (await spool.ledgerAt(rpc)))
  const hasGroups = keeping.hasGroups ?? ((await spool.ledgerWithGroupsAt(rpc)) ? true : undefined)
  const files: KeptFile[] = []
  for (const content of contents) {
    const route: Route = { rpc, ...sender, ...('statement' in content && { statements: true }) }
    let written!: Written
    const file = await spool.append(route, async (last, id) => {
      written = await fileFor(content, last, id, { ...keeping, ledger, hasGroups })
      return written
    })
    files.push({ ...file, parcel: written.waiting })
  }
  return files
}

/** Signs at once if the name of the ledger is known. */
async function fileFor(
  content: Content,
  before: Link,
  chain: string,
  { ledger, signer, hasGroups }: Keeping,
): Promise<Written> {
  if ('statement' in content) {
    if (!signer) throw new OperationError('usage', 'A statement needs --key, because its author signs it.')
    const signed = [submittable(await signStatement(content.statement, signer))]
    return { last: { number: before.number + 1 }, waiting: { signed } }
  }
  const random = hasGroups ? randomBytes : undefined
  const { events, last } = chainEvents(content.events, chain, before, formatInstant(Date.now()), random)
  const keys = content.keys && { keys: content.keys }
  if (signer && ledger !== undefined) {
    const signed = (await signAll(events, ledger, signer, hasGroups)).map(submittable)
    return { last, waiting: { signed, ...keys } }
  }
  return { last, waiting: { events: events.length === 1 ? events[0]! : events, ...keys } }
}
