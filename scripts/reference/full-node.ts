/**
 * What a node with all its features offers: its methods and its metrics. A real node is asked, since features declare both
 * when it starts.
 */
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { rootCertificates } from 'node:tls'
import type { Registry } from 'prom-client'
import { startNode } from '../../node/app/start.ts'
import { createClient } from '../../node/client/transport.ts'
import { opensslSuite } from '../../node/crypto/openssl.ts'
import { FEATURES } from '../../node/features/list.ts'
import { planQkd } from '../../node/features/qkd/commands/new-ledger.ts'
import { initCluster } from '../../node/folder/init.ts'
import { feature } from '../../node/plugin/feature.ts'
import type { Need } from '../../node/rpc/roles.ts'
import { COSIGNATURE_TYPE, noteKeyId, printVkey } from '../../src/notes/vkey.ts'
import { changeSettings } from '../support/settings.ts'

export interface DescribedMethod {
  readonly name: string
  readonly summary: string
  readonly 'x-needs': Need
  readonly 'x-idempotent'?: true
  readonly tags: readonly { readonly name: string }[]
  readonly params: readonly { readonly name: string; readonly required: boolean; readonly schema: Schema }[]
  readonly result: { readonly schema: Schema }
}

/** As much of JSON Schema as decides a TypeScript type. */
export interface Schema {
  readonly type?: string | string[]
  readonly description?: string
  readonly const?: unknown
  readonly enum?: readonly unknown[]
  readonly anyOf?: readonly Schema[]
  readonly items?: Schema
  readonly properties?: Readonly<Record<string, Schema>>
  readonly patternProperties?: Readonly<Record<string, Schema>>
  readonly required?: readonly string[]
}

export interface Offer {
  readonly methods: readonly DescribedMethod[]
  /** The right that each path of the server needs. */
  readonly paths: Readonly<Record<string, Need>>
  readonly metrics: readonly DescribedMetric[]
}

/** What prom-client keeps of a metric. Its types do not say so. */
export interface DescribedMetric {
  readonly name: string
  readonly help: string
  readonly type: string
  readonly labelNames: readonly string[]
}

const LOOPBACK = '127.0.0.1'
/** Nothing listens here. The node tries again later, and goes on. */
const NOBODY = `${LOOPBACK}:9`
const ROOTS_FILE = 'tsa-roots.pem'

/** Some features offer something only if they have settings. */
function settings() {
  const name = 'witness.example'
  const { bytes } = opensslSuite.signer('ML-DSA-44', new Uint8Array(32)).publicKey
  const key = printVkey({ name, type: COSIGNATURE_TYPE, id: noteKeyId(name, COSIGNATURE_TYPE, bytes), bytes })
  return {
    archive: { to: 'archive' },
    webhooks: { hooks: [] },
    witness: { witnesses: [{ key, url: `http://${NOBODY}` }] },
    timestamps: { authorities: [{ url: `http://${NOBODY}`, roots: ROOTS_FILE }] },
    mirrors: { to: [`nats://${NOBODY}/events`] },
    login: {
      issuer: `http://${NOBODY}`,
      clientId: 'audit',
      roles: [{ claim: 'email', value: '*', role: 'reader' }],
    },
    tracing: { url: `http://${NOBODY}/v1/traces` },
  }
}

export async function askFullNode(): Promise<Offer> {
  const dir = await mkdtemp(join(tmpdir(), 'qat-reference-'))
  try {
    const ports = { rpcPort: 0, peerPort: 0 }
    const place = { host: LOOPBACK, rpcHost: LOOPBACK, ...ports }
    const { nodes } = await initCluster({
      dir,
      ledger: 'reference.example',
      nodes: [{ name: 'alpha', team: 'a', ...place }],
      features: [planQkd({ mode: 'prefer', ports: () => ({ api: 0, links: 0 }) })],
    })
    await writeFile(join(nodes[0]!.dir, ROOTS_FILE), rootCertificates[0]!)
    await changeSettings(nodes[0]!.dir, settings())
    let registry: Registry | undefined
    const listener = feature({
      name: 'reference',
      async open({ meters }) {
        registry = meters.registry
        return {}
      },
    })
    const node = await startNode(nodes[0]!.dir, { logLevel: 'error', features: [...FEATURES, listener] })
    try {
      const document = (await createClient(node.rpcUrl).call('rpc.discover')) as {
        readonly methods: readonly DescribedMethod[]
        readonly 'x-paths': Offer['paths']
      }
      const metrics = registry!.getMetricsAsArray() as unknown as readonly DescribedMetric[]
      return { methods: document.methods, paths: document['x-paths'], metrics }
    } finally {
      await node.stop()
    }
  } finally {
    await rm(dir, { recursive: true, force: true })
  }
}
