/** A real S3 server, where SeaweedFS is installed (conda-forge: seaweedfs). It checks signatures. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { CreateBucketCommand, DeleteObjectCommand, PutObjectCommand, S3Client } from '@aws-sdk/client-s3'
import { until } from './cluster.ts'
import { findProgram } from './find-program.ts'
import { freePorts } from './free-ports.ts'

export interface Seaweedfs {
  readonly port: number
  /** For processes that use it in the place of AWS. */
  readonly env: Readonly<Record<string, string>>
  readonly client: S3Client
  /** Ends the server as a crash does, and keeps its data. */
  kill(): Promise<void>
  /** Does not wait until it responds. */
  restart(): void
  stop(): Promise<void>
}

const PORTS = ['s3', 'master', 'volume', 'filer'].flatMap((part) => [`${part}.port`, `${part}.port.grpc`])
const credentials = { accessKeyId: 'test-key', secretAccessKey: 'test-secret' }
const region = 'us-east-1'

/** Resolves when the bucket takes objects. */
export async function startSeaweedfs(Bucket: string): Promise<Seaweedfs | undefined> {
  const program = await findProgram('weed')
  if (!program) return undefined
  const dir = await mkdtemp(join(tmpdir(), 'qat-seaweedfs-'))
  const ports = await freePorts(PORTS.length)
  const keys = [{ accessKey: credentials.accessKeyId, secretKey: credentials.secretAccessKey }]
  const identities = [{ name: 'test', credentials: keys, actions: ['Admin', 'Read', 'List', 'Write'] }]
  await writeFile(join(dir, 's3.json'), JSON.stringify({ identities }))
  const args = [
    // By default it listens on the machine's outer address, and serves Iceberg on a fixed port.
    ...['-ip=127.0.0.1', '-ip.bind=127.0.0.1', '-s3.port.iceberg=0', '-master.telemetry=false'],
    ...PORTS.map((name, i) => `-${name}=${ports[i]}`),
    ...[
      '-s3',
      '-s3.config=s3.json',
      `-dir=${dir}`,
      '-filer.localSocket=filer.sock',
      '-s3.localSocket=s3.sock',
    ],
    ...['-master.volumeSizeLimitMB=64', '-volume.max=32', '-volume.minFreeSpace=10MiB'],
  ]
  const start = () => spawn(program.path, ['server', ...args], { cwd: dir, stdio: 'ignore' })
  let server = start()
  const restart = () => {
    server = start()
  }
  const endpoint = `http://127.0.0.1:${ports[0]}`
  const client = new S3Client({ endpoint, region, credentials, forcePathStyle: true })
  const kill = async () => {
    if (server.exitCode !== null || server.signalCode !== null) return
    server.kill('SIGKILL')
    await once(server, 'exit')
  }
  const stop = async () => {
    client.destroy()
    await kill()
    await rm(dir, { recursive: true, force: true })
  }
  const succeeds = (work: () => Promise<unknown>) => until(() => work().then(Boolean, () => false), 90_000)
  try {
    await succeeds(() => client.send(new CreateBucketCommand({ Bucket })))
    await succeeds(() => client.send(new PutObjectCommand({ Bucket, Key: 'ready', Body: 'x'.repeat(4_096) })))
    await client.send(new DeleteObjectCommand({ Bucket, Key: 'ready' }))
  } catch (error) {
    await stop()
    throw error
  }
  const env = {
    AWS_ENDPOINT_URL: endpoint,
    AWS_REGION: region,
    AWS_ACCESS_KEY_ID: credentials.accessKeyId,
    AWS_SECRET_ACCESS_KEY: credentials.secretAccessKey,
  }
  return { port: ports[0]!, env, client, kill, restart, stop }
}
