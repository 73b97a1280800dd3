/**
 * Makes the folder of a node that joins a ledger: genesis, new keys, the addresses of the present nodes, and the
 * records that an admin submits to admit it. Its store holds only block 0, so the node catches up when it starts.
 */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { keyId } from '../../src/crypto/keys.ts'
import { RefusedError } from '../../src/errors.ts'
import { readGenesis, verifyGenesis } from '../../src/ledger/genesis.ts'
import { encodeMember, type Learner, type Member, type Submitter } from '../../src/ledger/member.ts'
import type { Membership } from '../../src/ledger/membership.ts'
import { opensslSuite } from '../crypto/openssl.ts'
import { createStore } from '../store/open-store.ts'
import type { ClusterNode } from './founder.ts'
import { makeGatewayKey, makeIdentity, readEd25519Key } from './identity.ts'
import { FILES, fillFolder, writeGenesis, writeNodeConfig } from './layout.ts'
import { gatewayRecord, learnerRecord, multiaddrOf } from './node-record.ts'

export interface JoinOptions {
  /** Must be empty or absent. */
  readonly dir: string
  readonly node: ClusterNode
  /** Block 0 from any node, and its id from a source that the operator trusts. */
  readonly genesis: Uint8Array
  readonly genesisId: string
  /** The present members, as a node reported them. They tell where the peers are and which names are taken. */
  readonly membership: Membership
  /** Encrypts the private keys. */
  readonly passphrase?: string
}

export interface Joined {
  readonly ledger: string
  /** The records of the node and its gateway, and the files that hold them. */
  readonly learner: Learner
  readonly learnerPath: string
  readonly gateway: Submitter
  readonly gatewayPath: string
}

/**
 * Makes the folder. Throws RefusedError `wrong-ledger` for another genesis, `bad-signature` for a forged one,
 * `bad-change` if the name is taken, and FolderError `folder-not-empty`; it has then made no key. After a failure the
 * folder is as it was before.
 */
export async function joinLedger(options: JoinOptions): Promise<Joined> {
  const { dir, node, membership, passphrase } = options
  const genesis = readGenesis(options.genesis)
  if (genesis.block.id !== options.genesisId) {
    throw new RefusedError(
      'wrong-ledger',
      `The node's genesis is ${genesis.block.id}, not ${options.genesisId}. Ask a node of the right ledger.`,
      { genesis: genesis.block.id },
    )
  }
  await verifyGenesis(opensslSuite, genesis)
  if (membership.members.some(({ name }) => name === node.name)) {
    throw new RefusedError(
      'bad-change',
      `A member is already named ${node.name}. Choose another name for the node.`,
    )
  }
  return fillFolder(dir, async () => {
    const identity = await makeIdentity(dir, passphrase)
    // The ledger is hybrid, or becomes so as soon as all validators have such a key.
    const hybrid = membership.validators.some(({ ed25519Key }) => ed25519Key)
    const ed25519 = hybrid ? await readEd25519Key(dir, passphrase) : {}
    const learner = { ...learnerRecord(node, identity, node), ...ed25519 }
    const gateway = gatewayRecord(node, await makeGatewayKey(dir, passphrase))
    const config = {
      name: node.name,
      listen: [multiaddrOf(node.bind ?? node.rpcHost, node.peerPort)],
      rpc: { host: node.rpcHost, port: node.rpcPort },
      peers: [...membership.nodeByName.values()].map(({ name, peerId, addresses }) => {
        return { name, peerId, addresses: [...addresses] }
      }),
      features: {},
    }
    const learnerPath = await writeRecord(join(dir, FILES.member), learner)
    const gatewayPath = await writeRecord(join(dir, FILES.gateway), gateway)
    const owner = { name: learner.name, keys: [keyId(learner.nodeKey), keyId(learner.cosignerKey)] }
    await createStore(join(dir, FILES.store), options.genesis, owner)
    await writeNodeConfig(dir, config)
    await writeGenesis(dir, options.genesis, [])
    return { ledger: genesis.parameters.ledger, learner, learnerPath, gateway, gatewayPath }
  })
}

async function writeRecord(path: string, member: Member): Promise<string> {
  await writeFile(path, encodeMember(member), { flag: 'wx' })
  return path
}
