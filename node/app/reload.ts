/** Applies a changed qat.yaml to a running node. */
import { resolve } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { Type } from 'typebox'
import { QatError } from '../../src/errors.ts'
import type { JsonObject } from '../../src/json.ts'
import { rpcError } from '../api/errors.ts'
import { type ConfigFile, type NodeSettings, nodeSettings } from '../folder/config-file.ts'
import { checkConfig, readConfigFile } from '../folder/layout.ts'
import { wrongName } from '../folder/own-name.ts'
import { readIdentity } from '../platform/tls-files.ts'
import { type Method, method } from '../rpc/method.ts'
import { params } from '../rpc/schemas.ts'
import type { NamedFeature } from './open-features.ts'
import type { SettingsCheck } from './settings.ts'

interface Reloaded {
  /** Names of the settings that are now in force. */
  readonly changed: string[]
  /** Names of changed settings that the node reads only when it starts. */
  readonly needRestart: string[]
}

interface ReloadTask {
  readonly dir: string
  readonly checkSettings: SettingsCheck
  /** The file with which the node started. */
  readonly file: ConfigFile
  readonly features: readonly NamedFeature[]
  /** Absent if an option goes before the file. */
  readonly setLogLevel?: (level: NodeSettings['logLevel']) => void
}

/**
 * Returns a function that reads the file again. It throws a QatError if the new settings cannot be used. All earlier
 * ones then stay in force.
 */
export function openReload({
  dir,
  checkSettings,
  file,
  features,
  setLogLevel,
}: ReloadTask): () => Promise<Reloaded> {
  /** What is in force, by its name. */
  let current: JsonObject = file.value
  const ownName = nodeSettings(file).name
  return async () => {
    const next = await readConfigFile(dir)
    const { name: named, logLevel, rpc } = checkConfig(dir, () => nodeSettings(next))
    await checkSettings(next)
    // The node reads them only at its next start, which must not fail then.
    if (named !== ownName) throw wrongName(dir, named, ownName)
    if (rpc.tls) await readIdentity({ cert: resolve(dir, rpc.tls.cert), key: resolve(dir, rpc.tls.key) })
    const changes = new Map<string, () => void>()
    const needRestart: string[] = []
    for (const name of new Set([...Object.keys(current), ...Object.keys(next.value)])) {
      const value = next.value[name]
      const reload = features.find((each) => each.name === name)?.reload
      if (!reload && isDeepStrictEqual(current[name], value)) continue
      if (name === 'logLevel') {
        if (setLogLevel) changes.set(name, () => setLogLevel(logLevel))
        continue
      }
      const change = await reload?.(value as JsonObject | undefined)
      if (change === undefined) needRestart.push(name)
      else if (change !== 'unchanged') changes.set(name, change)
    }
    for (const change of changes.values()) change()
    // What needs a restart stays different, so that every call names it.
    const isKept = (name: string) => needRestart.includes(name)
    current = Object.fromEntries([
      ...Object.entries(current).filter(([name]) => isKept(name)),
      ...Object.entries(next.value).filter(([name]) => !isKept(name)),
    ])
    return { changed: [...changes.keys()], needRestart }
  }
}

/**
 * For what the node also reads again by itself, such as its certificate. Returns a function that names what differs from its last
 * call, or from the start. So the operator hears of a new file, even if the node has found it a moment before.
 */
export function noticeChanges(inForce: () => Readonly<Record<string, unknown>>): () => string[] {
  let known = inForce()
  return () => {
    const before = known
    known = inForce()
    return Object.keys(known).filter((name) => !isDeepStrictEqual(before[name], known[name]))
  }
}

export function reloadMethod(reload: () => Promise<Reloaded>): Method {
  const Names = (description: string) => Type.Array(Type.String(), { description })
  return method({
    name: 'node.reload',
    summary: 'Reloads the settings, the tokens and the TLS certificate of the node.',
    params: params({}),
    result: Type.Object({
      changed: Names('Changed settings that are now in effect; may include "tokens" and "TLS certificate"'),
      needRestart: Names('Changed settings that take effect after a restart'),
    }),
    errors: ['refused'],
    needs: 'manage',
    async handle() {
      try {
        return await reload()
      } catch (error) {
        if (error instanceof QatError && error.kind !== 'internal') throw rpcError('refused', error.message)
        throw error
      }
    },
  })
}
