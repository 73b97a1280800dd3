/** Failover for commands: QAT_RPC or --rpc may list several nodes, and a command uses the first one that is ready. */
import { setTimeout as sleep } from 'node:timers/promises'
import { type Command, Option } from 'commander'
import { nodeAddress } from '../client/connection.ts'
import { httpRequest } from '../platform/http-request.ts'
import { OperationError } from '../platform/operation-error.ts'

/** The path of an address may have commas, too. */
const SEPARATOR = /\s*,[\s,]*(?=https?:\/\/)/i
const COMMA_BEFORE_PATH = /^(?:https?:\/\/)?[^/]*,/i
const PROBE_MS = 2_000
/** A node that drops packets delays the command only so long after another one has answered. */
const GRACE_MS = 250

/** By the list of addresses. */
const chosen = new Map<string, string>()

/** Returns a parser of one address or several. */
export function nodeAddresses(option: string): (value: string) => string {
  return (value) => {
    // A script that joins addresses often leaves a comma at one end.
    const addresses = value.replace(/^[\s,]+|[\s,]+$/g, '').split(SEPARATOR)
    if (addresses.some((address) => COMMA_BEFORE_PATH.test(address)))
      throw new OperationError('usage', `Each address in ${option} must begin with http:// or https://.`)
    return addresses.map(nodeAddress(option)).join(',')
  }
}

/** The node of a list from `nodeAddresses` that `chooseNode` has found, or else the first. */
export const chosenNode = (list: string): string => chosen.get(list) ?? list.split(SEPARATOR)[0]!

/** `--rpc` of a command that rarely needs a node, and that an unusable QAT_RPC must not stop. It calls `readyNode` itself. */
export class RpcOnUseOption extends Option {
  constructor() {
    super('--rpc <url>', 'JSON-RPC address of a node; optional')
    this.env('QAT_RPC')
  }
}

/** Parses one address or several, and returns the one to use. */
export async function readyNode(value: string): Promise<string> {
  const list = nodeAddresses('--rpc or QAT_RPC')(value)
  if (SEPARATOR.test(list) && !chosen.has(list)) chosen.set(list, await firstReady(list.split(SEPARATOR)))
  return chosenNode(list)
}

/** Replaces a list of nodes in the options of the command by one of them. */
export async function chooseNode(command: Command): Promise<void> {
  const option = command.options.find((each) => each.attributeName() === 'rpc')
  if (!option || option instanceof RpcOnUseOption) return
  const { rpc = process.env.QAT_RPC } = command.optsWithGlobals<{ readonly rpc?: unknown }>()
  if (typeof rpc !== 'string' || !SEPARATOR.test(rpc)) return
  const node = await readyNode(rpc)
  for (let each: Command | null = command; each; each = each.parent)
    if (each.getOptionValue('rpc') === rpc)
      each.setOptionValueWithSource('rpc', node, each.getOptionValueSource('rpc')!)
}

/** If none is ready, the first one that answers, whose errors then say why. */
async function firstReady(nodes: readonly string[]): Promise<string> {
  const stop = new AbortController()
  const { signal } = stop
  const statuses: (number | undefined)[] = []
  const probes: Promise<void>[] = nodes.map(async (node, i) => {
    const how = { method: 'HEAD', timeoutMs: PROBE_MS, bytesMax: 0, signal }
    statuses[i] = (await httpRequest(`${node}/readyz`, how).catch(() => undefined))?.status
    if (statuses[i] !== 200) throw new Error('The node is not ready.')
    await Promise.race([Promise.allSettled(probes.slice(0, i)), sleep(GRACE_MS, undefined, { signal })])
  })
  await Promise.any(probes).catch(() => undefined)
  stop.abort()
  return nodes[statuses.indexOf(200)] ?? nodes[statuses.findIndex(Boolean)] ?? nodes[0]!
}
