/** A real API server of Kubernetes with its database, for tests that have both programs. */
import { type ChildProcess, spawn } from 'node:child_process'
import { generateKeyPairSync } from 'node:crypto'
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { request } from 'node:https'
import type { Json } from '../../src/json.ts'
import { until } from './cluster.ts'
import { findProgram } from './find-program.ts'
import { freePorts } from './free-ports.ts'

export interface ApiServer {
  readonly url: string
  /** The file with which programs reach it. */
  readonly kubeconfig: string
  call(method: string, place: string, body?: unknown): Promise<Reply>
  close(): Promise<void>
}

export interface Reply {
  readonly status: number
  readonly body: Json
  /** What kubectl would print as warnings. */
  readonly warning: string | undefined
}

const TOKEN = 'a-token-of-the-cluster'
const READY_MS = 120_000

/** Undefined if a program is missing. `path` makes paths in a folder of the test. The user is "ada". */
export async function startApiServer(
  path: (...names: string[]) => string,
  options: Readonly<Record<string, string>> = {},
): Promise<ApiServer | undefined> {
  const [etcd, apiServer] = [await findProgram('etcd'), await findProgram('kube-apiserver')]
  if (etcd === undefined || apiServer === undefined) return undefined
  const running: ChildProcess[] = []
  const start = (program: string, settings: Readonly<Record<string, string>>) => {
    const args = Object.entries(settings).map(([name, value]) => `--${name}=${value}`)
    running.push(spawn(program, args, { stdio: 'ignore' }))
  }
  await writeFile(path('tokens.csv'), `${TOKEN},ada,1,system:masters\n`)
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 })
  await writeFile(path('accounts.pem'), privateKey.export({ type: 'pkcs1', format: 'pem' }))
  const ports = await freePorts(3)
  const port = ports[2]!
  const [clients, peers] = ports.map((number) => `http://127.0.0.1:${number}`)
  start(etcd.path, {
    'data-dir': path('etcd'),
    'listen-client-urls': clients!,
    'advertise-client-urls': clients!,
    'listen-peer-urls': peers!,
    'initial-advertise-peer-urls': peers!,
    'initial-cluster': `default=${peers}`,
  })
  start(apiServer.path, {
    'etcd-servers': clients!,
    'bind-address': '127.0.0.1',
    'secure-port': String(port),
    'cert-dir': path('certificates'),
    'endpoint-reconciler-type': 'none',
    'service-cluster-ip-range': '10.0.0.0/24',
    'service-account-issuer': 'https://k8s.example',
    'service-account-key-file': path('accounts.pem'),
    'service-account-signing-key-file': path('accounts.pem'),
    'token-auth-file': path('tokens.csv'),
    'authorization-mode': 'AlwaysAllow',
    ...options,
  })
  const call = (method: string, place: string, body?: unknown) =>
    new Promise<Reply>((resolve, reject) => {
      const headers = { authorization: `Bearer ${TOKEN}`, 'content-type': 'application/json' }
      request(
        { host: '127.0.0.1', port, method, path: place, headers, rejectUnauthorized: false },
        (answer) => {
          let text = ''
          answer.setEncoding('utf8').on('data', (part) => (text += part))
          answer.once('end', () =>
            resolve({
              status: answer.statusCode!,
              body: text.startsWith('{') ? JSON.parse(text) : text,
              warning: answer.headers.warning,
            }),
          )
        },
      )
        .once('error', reject)
        .end(body === undefined ? undefined : JSON.stringify(body))
    })
  const close = async () => {
    for (const child of running.reverse()) {
      if (child.exitCode !== null) continue
      child.kill('SIGKILL')
      await once(child, 'close')
    }
  }
  const isReady = async () => (await call('GET', '/readyz').catch(() => undefined))?.status === 200
  try {
    await until(isReady, READY_MS)
  } catch (error) {
    await close()
    throw error
  }
  const [url, kubeconfig] = [`https://127.0.0.1:${port}`, path('kubeconfig')]
  const access = {
    clusters: [{ name: 'test', cluster: { server: url, 'insecure-skip-tls-verify': true } }],
    users: [{ name: 'ada', user: { token: TOKEN } }],
    contexts: [{ name: 'test', context: { cluster: 'test', user: 'ada' } }],
    'current-context': 'test',
  }
  await writeFile(kubeconfig, JSON.stringify(access), { mode: 0o600 })
  return { url, kubeconfig, call, close }
}
