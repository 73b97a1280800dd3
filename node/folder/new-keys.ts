/**
 * Makes new keys for a node beside its present ones. `qat node rotate`, `qat node restore`, `qat node fsck --repair` and a node whose
 * store has forgotten signatures all use this. The private keys stay in the node's folder; an admin on another machine
 * needs only the record.
 */
import { existsSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { keyId } from '../../src/crypto/keys.ts'
import { encodeMember, type NodeMember, type Submitter } from '../../src/ledger/member.ts'
import type { KeyRing } from '../ledger/membership/recovery.ts'
import { readEd25519Key } from './identity.ts'
import {
  holdsGatewayKey,
  keyFilesOf,
  keysIn,
  makeNextGatewayKey,
  makeNextIdentity,
  NEXT,
  nodeSignerOf,
} from './keys-folder.ts'
import { FILES } from './layout.ts'
import { foundingRecord } from './node-record.ts'

export interface NewKeys {
  /** The record that names the new keys, and the file that holds it. */
  readonly record: NodeMember
  readonly path: string
}

/**
 * Makes keys in `next/`, or reuses those already there that are not among `spent`. Writes the record that names them.
 * Throws KeyFileError.
 * @param before the present record of the node
 * @param spent ids of keys that must not be used any more
 */
export async function prepareNewKeys(
  dir: string,
  before: NodeMember,
  passphrase?: string,
  spent: readonly string[] = [],
): Promise<NewKeys> {
  const identity = await makeNextIdentity(dir, passphrase, spent)
  const ed25519 = before.ed25519Key && (await readEd25519Key(join(dir, NEXT), passphrase))
  const record: NodeMember = { ...before, ...identity, ...ed25519 }
  const path = join(dir, NEXT, FILES.member)
  await writeFile(path, encodeMember(record))
  return { record, path }
}

/** Makes a new key for the node's gateway in `next/`, and the record that names it. Throws KeyFileError. */
export async function prepareGatewayKey(dir: string, before: Submitter, passphrase?: string) {
  const record: Submitter = { ...before, key: await makeNextGatewayKey(dir, passphrase) }
  const path = join(dir, NEXT, FILES.gateway)
  await writeFile(path, encodeMember(record))
  return { record, path }
}

/** The records in `next/`. The node deletes each when its keys come into force. */
export function pendingRecords(dir: string): string[] {
  return [FILES.member, FILES.gateway].map((file) => join(dir, NEXT, file)).filter((path) => existsSync(path))
}

/** What `commandsFor` cannot know: a stopped or restored node has no current list of members. */
export const FURTHER_OPTIONS =
  'Name a running node with --rpc. If several admins must sign, give --out FILE instead of --admin-key.'

export const WITHOUT_ADMINS =
  'If too few admin keys are left, see "An admin key is lost" in docs/operations/recovery.md.'

/**
 * Commands that put the new keys in force: on the node's machine (`here`), and on an admin's machine that has a copy of
 * the record (`elsewhere`).
 */
export function commandsFor(dir: string): { readonly here: string; readonly elsewhere: string } {
  const record = join(dir, NEXT, FILES.member)
  return {
    here: `qat node rotate --dir ${dir} --admin-key KEY`,
    elsewhere: `qat ledger member replace ${record} --admin-key KEY`,
  }
}

/** The key ring of the node folder `dir`, for a node whose store has forgotten what it signed. */
export function keyRingOf(dir: string, passphrase?: string): KeyRing {
  return {
    ids: async () => ({
      inPlace: (await keysIn(dir, passphrase)).map(keyId),
      next: (await keysIn(join(dir, NEXT), passphrase)).map(keyId),
    }),
    prepare: async (spent, record) => {
      await prepareNewKeys(dir, record ?? (await foundingRecord(dir)), passphrase, spent)
      const { here, elsewhere } = commandsFor(dir)
      return `Next, with an admin's key: ${here} (or, on the admin's machine, with a copy of that file: ${elsewhere}). ${FURTHER_OPTIONS} ${WITHOUT_ADMINS}`
    },
    nodeSigner: (key) => nodeSignerOf(dir, key, passphrase),
    holds: async (record) => (await keyFilesOf(dir, record, passphrase)) !== undefined,
    holdsGateway: (key) => holdsGatewayKey(dir, key, passphrase),
  }
}
