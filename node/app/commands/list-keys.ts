import { verifyGenesis } from '../../../src/ledger/genesis.ts'
import { gatewayName } from '../../api/own-event.ts'
import { foundingKeys, type LedgerKey, ledgerKeys } from '../../cli/ledger-keys.ts'
import { DEFAULT_RPC, type GlobalOptions } from '../../cli/options.ts'
import { printWarning } from '../../cli/output.ts'
import { genesisOf } from '../../cli/same-ledger.ts'
import { ClientError } from '../../client/client-error.ts'
import { readReply } from '../../client/replies.ts'
import { ask, type Target } from '../../client/rpc.ts'
import { opensslSuite } from '../../crypto/openssl.ts'
import { FEATURES } from '../../features/list.ts'
import type { KeyFact, ListedKey } from '../../folder/key-fact.ts'
import { readNodeFolder } from '../../folder/layout.ts'
import { urlOf } from '../../folder/node-record.ts'
import { endingOf } from '../../platform/expiry.ts'
import { type OwnKeys, ownKeys, readOwnKeys } from '../own-keys.ts'

export interface KeysOptions extends GlobalOptions {
  /** By default the node of `dir`. */
  readonly rpc?: string
  readonly token?: string
  readonly dir?: string
  /** Also list keys that the ledger does not accept any more. */
  readonly past?: true
}

/** The keys of the node come first. */
export async function listKeys({ dir, past, rpc, token }: KeysOptions) {
  const withToken = (rpc: string): Target => ({ rpc, ...(token !== undefined && { token }) })
  const { own, genesis, url } =
    dir === undefined ? await askNode(withToken(rpc ?? DEFAULT_RPC)) : await readFolder(dir)
  const target = withToken(rpc ?? url)
  const all = await ledgerKeys(target, genesis).catch((error: unknown) => {
    if (dir === undefined || !(error instanceof ClientError)) throw error
    printWarning(`No node responds, so the list shows only the genesis members. ${error.message}`)
    return foundingKeys(genesis)
  })
  const ledger = all.filter(({ ends }) => ends === undefined)
  const former = past ? all.filter(({ ends }) => ends !== undefined) : []
  const isOwn = ({ owner }: LedgerKey) => owner === own.node || owner === gatewayName(own.node)
  const keys: ListedKey[] = [
    ...ledger.filter(isOwn).map((key) => ownKey(key, own, dir)),
    ...own.keys.map((key) => withWarning(key, own.keys)),
    ...[...ledger.filter((key) => !isOwn(key)), ...former].map(
      (key): KeyFact => ({ ...key, atRest: 'none' }),
    ),
  ]
  return { ledger: genesis.parameters.ledger, node: own.node, keys }
}

async function readFolder(dir: string) {
  const { config, genesis } = await readNodeFolder(dir)
  const { host, port, tls } = config.rpc
  const url = urlOf(host, port, tls !== undefined)
  return { own: await ownKeys(dir, config, FEATURES), genesis, url }
}

async function askNode(target: Target) {
  const own = readReply(await ask(target, 'keys.list'), readOwnKeys)
  const genesis = await genesisOf(target)
  await verifyGenesis(opensslSuite, genesis)
  return { own, genesis, url: target.rpc }
}

/** Ed25519 keys derive from the seeds in the files of the ML-DSA keys, also if another program has those keys. */
function ownKey(key: LedgerKey, { atRest }: OwnKeys, dir = 'DIR'): KeyFact {
  const found = atRest[key.use === 'peer' ? 'node' : (key.use as keyof OwnKeys['atRest'])]
  const place = found === 'outside' && key.algorithm === 'Ed25519' ? 'plain' : found
  return { ...key, atRest: place, ...(key.replace && { replace: key.replace.replace('DIR', dir) }) }
}

function withWarning(key: KeyFact, all: readonly KeyFact[]): ListedKey {
  const { use, owner, since, ends, replace } = key
  if (since === undefined || ends === undefined) return key
  // An authority that was replaced stays for a while.
  if (all.some((other) => other.use === use && other.ends !== undefined && other.ends > ends)) return key
  const expiring = { use, what: `the certificate of ${owner} (${use})`, remedy: `Replace it: ${replace}` }
  const ending = endingOf(expiring, { from: Date.parse(since), until: Date.parse(ends) }, Date.now())
  return ending ? { ...key, warning: ending.text } : key
}
