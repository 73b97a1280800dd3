/** Real database servers for tests, if this machine has them. They listen on loopback, and their data is removed. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { appendFile, chown, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { MongoClient } from 'mongodb'
import pg from 'pg'
import { findProgram } from './find-program.ts'
import { freePorts } from './free-ports.ts'

const START_MS = 60_000
const DEBIAN_POSTGRES = '/usr/lib/postgresql'

export interface Database {
  readonly url: string
  stop(): Promise<void>
}

/** A server that this process has started. */
export interface LocalDatabase extends Database {
  /** Ends the server without warning. Its data stays. */
  crash(): Promise<void>
  resume(): Promise<void>
}

/** Makes an empty database on the server of `url`. Returns its address. */
export async function emptyDatabase(url: string, name: string): Promise<string> {
  if (url.startsWith('mongodb')) return `${url}/${name}`
  const client = new pg.Client(url)
  await client.connect()
  await client.query(`CREATE DATABASE ${name}`).finally(() => client.end())
  return url.replace(/[^/]*$/, name)
}

/** MongoDB, or the running server that QAT_MONGO_URL names. */
export async function startMongo(): Promise<Database | undefined> {
  const given = process.env.QAT_MONGO_URL
  return given ? { url: given, stop: async () => {} } : startMongod()
}

/** MongoDB's `mongod` from the PATH. */
export async function startMongod(...more: readonly string[]): Promise<LocalDatabase | undefined> {
  const mongod = await findProgram('mongod')
  if (!mongod) return undefined
  const dir = await mkdtemp(join(tmpdir(), 'qat-mongo-'))
  const [port] = await freePorts(1)
  const args = ['--dbpath', dir, '--port', `${port}`, '--bind_ip', '127.0.0.1', '--quiet']
  // Lets tests make commands fail: https://github.com/mongodb/mongo/wiki/The-failCommand-fail-point
  args.push('--setParameter', 'enableTestCommands=1', ...more)
  const run = () => spawn(mongod.path, args, { stdio: 'ignore' })
  return started(run, 'SIGKILL', dir, port!, `mongodb://127.0.0.1:${port}`)
}

/** A `mongos` in front of two shards, of which one also holds the configuration. */
export async function startShardedMongo(): Promise<Database | undefined> {
  const mongos = await findProgram('mongos')
  if (!mongos) return undefined
  const servers: LocalDatabase[] = []
  // A regular shutdown of a replica set waits 15 s for its clients.
  const stop = async () => void (await Promise.all(servers.map((each) => each.crash().then(each.stop))))
  const command = async (url: string, document: object) => {
    const client = new MongoClient(url, { directConnection: true })
    return client
      .db('admin')
      .command(document)
      .finally(() => client.close())
  }
  const replicaSet = async (name: string, role: string) => {
    const server = (await startMongod(role, '--replSet', name, '--wiredTigerCacheSizeGB', '0.25'))!
    servers.push(server)
    const { host } = new URL(server.url)
    const members = [{ _id: 0, host }]
    await command(server.url, { replSetInitiate: { _id: name, configsvr: role === '--configsvr', members } })
    while (!(await command(server.url, { hello: 1 })).isWritablePrimary) await sleep(100)
    return `${name}/${host}`
  }
  try {
    const config = await replicaSet('config', '--configsvr')
    const shard = await replicaSet('second', '--shardsvr')
    const [port] = await freePorts(1)
    const args = ['--configdb', config, '--port', `${port}`, '--bind_ip', '127.0.0.1', '--quiet']
    const run = () => spawn(mongos.path, args, { stdio: 'ignore' })
    const url = `mongodb://127.0.0.1:${port}`
    servers.push(await started(run, 'SIGKILL', await mkdtemp(join(tmpdir(), 'qat-mongos-')), port!, url))
    await command(url, { transitionFromDedicatedConfigServer: 1 })
    await command(url, { addShard: shard })
    return { url, stop }
  } catch (error) {
    await stop()
    throw error
  }
}

export interface Pooler extends Database {
  readonly postgres: LocalDatabase
}

/** PgBouncer in transaction mode, in front of a PostgreSQL. All clients of a database share one connection. */
export async function startPgBouncer(): Promise<Pooler | undefined> {
  const pgbouncer = await findProgram('pgbouncer')
  const postgres = pgbouncer && (await startPostgres())
  if (!pgbouncer || !postgres) return undefined
  // After a login that fails because PostgreSQL is still starting, it refuses clients for a while.
  while (!(await emptyDatabase(postgres.url, 'ready').catch(() => undefined))) await sleep(100)
  const dir = await mkdtemp(join(tmpdir(), 'qat-pgbouncer-'))
  const [port] = await freePorts(1)
  const settings = [
    '[databases]',
    `* = host=127.0.0.1 port=${new URL(postgres.url).port} user=qat`,
    '[pgbouncer]',
    'listen_addr = 127.0.0.1',
    `listen_port = ${port}`,
    'unix_socket_dir =',
    'auth_type = any',
    'pool_mode = transaction',
    'default_pool_size = 1',
    'server_login_retry = 1',
  ]
  await writeFile(join(dir, 'pgbouncer.ini'), `${settings.join('\n')}\n`)
  await ownerOf(dir)
  // It does not run as root.
  const args = [...(process.getuid?.() === 0 ? ['--user', 'postgres'] : []), join(dir, 'pgbouncer.ini')]
  const run = () => spawn(pgbouncer.path, args, { stdio: 'ignore' })
  const pooler = await started(run, 'SIGKILL', dir, port!, `postgres://qat@127.0.0.1:${port}/postgres`)
  return { url: pooler.url, postgres, stop: () => pooler.crash().then(pooler.stop).then(postgres.stop) }
}

/** NATS with JetStream from the PATH. */
export async function startNats(...more: readonly string[]): Promise<LocalDatabase | undefined> {
  const server = await findProgram('nats-server')
  if (!server) return undefined
  const dir = await mkdtemp(join(tmpdir(), 'qat-nats-'))
  const [port] = await freePorts(1)
  const args = ['--jetstream', '--store_dir', dir, '--addr', '127.0.0.1', '--port', `${port}`, ...more]
  const run = () => spawn(server.path, args, { stdio: 'ignore' })
  return started(run, 'SIGKILL', dir, port!, `nats://127.0.0.1:${port}`)
}

export interface KafkaLogin {
  readonly user: string
  readonly password: string
  /** Certificate and key of the server, as PEM. */
  readonly identity: string
}

/**
 * Kafka with one broker. `kafka-java` from the PATH starts Java with Kafka's classes.
 * @param login for a second address, `safe`, with TLS and SASL
 */
export async function startKafka(
  login?: KafkaLogin,
): Promise<(LocalDatabase & { safe: string }) | undefined> {
  const java = await findProgram('kafka-java')
  if (!java) return undefined
  const dir = await mkdtemp(join(tmpdir(), 'qat-kafka-'))
  const [port, safe, controller] = (await freePorts(3)) as [number, number, number]
  const config = join(dir, 'server.properties')
  const lines = [
    'process.roles=broker,controller',
    'node.id=1',
    `controller.quorum.voters=1@127.0.0.1:${controller}`,
    `listeners=OPEN://127.0.0.1:${port},CONTROLLER://127.0.0.1:${controller}`,
    'controller.listener.names=CONTROLLER',
    'inter.broker.listener.name=OPEN',
    'listener.security.protocol.map=OPEN:PLAINTEXT,CONTROLLER:PLAINTEXT,SAFE:SASL_SSL',
    `log.dirs=${join(dir, 'data')}`,
    'auto.create.topics.enable=false',
    'group.initial.rebalance.delay.ms=0',
    'offsets.topic.replication.factor=1',
    'offsets.topic.num.partitions=1',
    'transaction.state.log.replication.factor=1',
    'transaction.state.log.num.partitions=1',
    'transaction.state.log.min.isr=1',
  ]
  if (login) {
    const keys = join(dir, 'keys.pem')
    await writeFile(keys, login.identity)
    const plain = 'org.apache.kafka.common.security.plain.PlainLoginModule required'
    lines.push(
      // The last one counts.
      `listeners=OPEN://127.0.0.1:${port},SAFE://127.0.0.1:${safe},CONTROLLER://127.0.0.1:${controller}`,
      'ssl.keystore.type=PEM',
      `ssl.keystore.location=${keys}`,
      'sasl.enabled.mechanisms=PLAIN',
      `listener.name.safe.plain.sasl.jaas.config=${plain} user_${login.user}="${login.password}";`,
    )
  }
  await writeFile(config, lines.join('\n'))
  const memory = ['-Xmx300m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1']
  const format = ['kafka.tools.StorageTool', 'format', '-t', 'cWF0LXRlc3QtY2x1c3Rlcg', '-c', config]
  const { code, output } = await java.run([...memory, ...format])
  if (code !== 0) throw new Error(`Kafka's data could not be prepared: ${output}`)
  const run = () => spawn(java.path, [...memory, 'kafka.Kafka', config], { stdio: 'ignore' })
  const server = await started(run, 'SIGKILL', dir, port, `kafka://127.0.0.1:${port}`)
  return { ...server, safe: `127.0.0.1:${safe}` }
}

/**
 * PostgreSQL from the PATH, or where Debian installs it.
 * @param settings lines for postgresql.conf
 */
export async function startPostgres(settings = ''): Promise<LocalDatabase | undefined> {
  const versions = await readdir(DEBIAN_POSTGRES).catch(() => [])
  const folders = versions.map((version) => join(DEBIAN_POSTGRES, version, 'bin'))
  const bin = (await findProgram('initdb'))?.path.replace(/\/initdb$/, '') ?? folders.at(-1)
  if (bin === undefined) return undefined
  const dir = await mkdtemp(join(tmpdir(), 'qat-postgres-'))
  const [port] = await freePorts(1)
  const user = await ownerOf(dir)
  const options = { stdio: 'ignore' as const, cwd: dir, ...user }
  const [code] = await once(
    spawn(join(bin, 'initdb'), ['-A', 'trust', '-U', 'qat', '-D', dir], options),
    'exit',
  )
  if (code !== 0) throw new Error(`initdb ended with ${code}.`)
  await appendFile(join(dir, 'postgresql.conf'), settings)
  const args = ['-D', dir, '-p', `${port}`, '-k', dir, '-c', 'listen_addresses=127.0.0.1']
  const run = () => spawn(join(bin, 'postgres'), args, options)
  // After SIGKILL its other processes would still hold the data for a moment.
  return started(run, 'SIGQUIT', dir, port!, `postgres://qat@127.0.0.1:${port}/postgres`)
}

/** PostgreSQL does not run as root. Debian's package has a user for it. */
async function ownerOf(dir: string): Promise<{ uid?: number; gid?: number }> {
  if (process.getuid?.() !== 0) return {}
  const idOf = async (flag: string) =>
    Number((await (await findProgram('id'))!.run([flag, 'postgres'])).output)
  const [uid, gid] = [await idOf('-u'), await idOf('-g')]
  await chown(dir, uid, gid)
  return { uid, gid }
}

async function started(
  run: () => ChildProcess,
  crashSignal: NodeJS.Signals,
  dir: string,
  port: number,
  url: string,
): Promise<LocalDatabase> {
  let child: ChildProcess
  const resume = async () => {
    child = run()
    const endMs = performance.now() + START_MS
    while (!(await answers(port))) {
      if (child.exitCode !== null || performance.now() > endMs) throw new Error(`${url} did not start.`)
      await sleep(100)
    }
  }
  const end = async (signal: NodeJS.Signals) => {
    if (child.exitCode !== null || child.signalCode !== null) return
    const ended = once(child, 'exit')
    child.kill(signal)
    await ended
  }
  await resume()
  return {
    url,
    resume,
    crash: () => end(crashSignal),
    async stop() {
      await end('SIGINT')
      await rm(dir, { recursive: true, force: true })
    },
  }
}

async function answers(port: number): Promise<boolean> {
  const socket = connect(port, '127.0.0.1')
  const found = await Promise.race([
    once(socket, 'connect').then(() => true),
    once(socket, 'error').then(() => false),
  ]).catch(() => false)
  socket.destroy()
  return found
}
