/**
 * A minimal HTTP/1.1 client. It must cost little CPU, because it runs on the machine that it measures. Requests are
 * prepared as bytes. A connection is reused and carries one call at a time. Of an answer's headers it reads only the
 * length. The benches use it for both the nodes and etcd. (node:http takes three times the CPU per call, fetch more.)
 */
import { connect, type Socket } from 'node:net'

const HEAD_END = '\r\n\r\n'

/**
 * Makes the bytes of a POST request with a JSON body.
 * @param headers further ones, each with its line end
 */
export function preparePost(path: string, body: string | Uint8Array, headers = ''): Buffer {
  const bytes = typeof body === 'string' ? Buffer.from(body) : body
  const head = `POST ${path} HTTP/1.1\r\nhost: localhost\r\ncontent-type: application/json\r\n${headers}content-length: ${bytes.length}${HEAD_END}`
  return Buffer.concat([Buffer.from(head), bytes])
}

export function prepareGet(path: string, headers = ''): Buffer {
  return Buffer.from(`GET ${path} HTTP/1.1\r\nhost: localhost\r\n${headers}\r\n`)
}

export interface LeanResponse {
  readonly status: number
  readonly body: Buffer
}

/** One connection. `call` waits for the previous answer, and reconnects after a failure. */
export class LeanConnection {
  readonly #host: string
  readonly #port: number
  #socket: Socket | undefined
  #received: Buffer = Buffer.alloc(0)
  #answer: { resolve: (response: LeanResponse) => void; reject: (error: Error) => void } | undefined

  constructor(url: string) {
    const { hostname, port } = new URL(url)
    this.#host = hostname
    this.#port = Number(port)
  }

  /** Sends a prepared request. Resolves to the body of the answer, for any status. */
  async call(request: Buffer): Promise<string> {
    return (await this.exchange(request)).body.toString()
  }

  exchange(request: Buffer): Promise<LeanResponse> {
    return new Promise((resolve, reject) => {
      this.#answer = { resolve, reject }
      this.#socket ??= this.#connect()
      this.#socket.write(request)
    })
  }

  close(): void {
    this.#socket?.destroy()
  }

  #connect(): Socket {
    const socket = connect({ host: this.#host, port: this.#port, noDelay: true })
    socket.on('data', (chunk) => this.#read(chunk))
    socket.on('error', (error) => this.#fail(error))
    socket.on('close', () => this.#fail(new Error('the connection was closed')))
    this.#received = Buffer.alloc(0)
    return socket
  }

  #read(chunk: Buffer): void {
    this.#received = this.#received.length === 0 ? chunk : Buffer.concat([this.#received, chunk])
    const response = responseOf(this.#received)
    if (response === undefined) return
    if (response instanceof Error) {
      this.#fail(response)
      return
    }
    const answer = this.#answer
    this.#received = Buffer.alloc(0)
    this.#answer = undefined
    answer?.resolve(response)
  }

  #fail(error: Error): void {
    const answer = this.#answer
    this.#socket?.destroy()
    this.#socket = undefined
    this.#answer = undefined
    answer?.reject(error)
  }
}

/** Returns the body of a complete answer; undefined if some of it is missing. */
export function bodyOf(received: Buffer): string | Error | undefined {
  const response = responseOf(received)
  return response === undefined || response instanceof Error ? response : response.body.toString()
}

function responseOf(received: Buffer): LeanResponse | Error | undefined {
  const end = received.indexOf(HEAD_END)
  if (end < 0) return undefined
  const head = received.toString('latin1', 0, end)
  const length = /\r\ncontent-length: *(\d+)/i.exec(head)?.[1]
  // Both servers send a Content-Length for answers of this size.
  if (length === undefined) return new Error(`an answer without its length: ${head.split('\r\n')[0]}`)
  const start = end + HEAD_END.length
  if (received.length < start + Number(length)) return undefined
  return { status: Number(head.split(' ', 2)[1]), body: received.subarray(start, start + Number(length)) }
}

/**
 * A pool with one connection per concurrent call, up to a limit. Further calls wait for a free connection. The servers
 * take turns.
 */
export class LeanPool {
  readonly #urls: readonly string[]
  readonly #max: number
  readonly #idle: LeanConnection[] = []
  readonly #all: LeanConnection[] = []
  readonly #waiting: ((connection: LeanConnection) => void)[] = []

  constructor(urls: readonly string[], max: number) {
    this.#urls = urls
    this.#max = max
  }

  async call(request: Buffer): Promise<string> {
    return (await this.exchange(request)).body.toString()
  }

  async exchange(request: Buffer): Promise<LeanResponse> {
    const connection = await this.#take()
    try {
      return await connection.exchange(request)
    } finally {
      const next = this.#waiting.shift()
      if (next) next(connection)
      else this.#idle.push(connection)
    }
  }

  close(): void {
    for (const connection of this.#all) connection.close()
  }

  #take(): LeanConnection | Promise<LeanConnection> {
    const idle = this.#idle.shift()
    if (idle) return idle
    if (this.#all.length >= this.#max) return new Promise((resolve) => this.#waiting.push(resolve))
    const connection = new LeanConnection(this.#urls[this.#all.length % this.#urls.length]!)
    this.#all.push(connection)
    return connection
  }
}
