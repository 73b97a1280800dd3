/**
 * What a feature is: a folder, and one line in list.ts. It declares its own configuration, methods, routes,
 * followers and meters beside its code. In a node it uses the ledger, its store and the network through the kernel
 * alone. Its commands are in its directory `commands/`, and have a line in app/programs/commands.ts: a node loads none.
 *
 * Every node loads the file that declares a feature, so that file imports with `import()` what only a configured feature needs.
 */
import type { Static, TObject } from 'typebox'
import type { JsonObject } from '../../src/json.ts'
import type { KeyFact } from '../folder/key-fact.ts'
import type { Follower } from '../kernel/followers.ts'
import type { Kernel } from '../kernel/kernel.ts'
import type { OnShow } from '../rpc/content.ts'
import type { Files } from '../rpc/files.ts'
import type { FeatureRoutes } from '../rpc/http.ts'
import type { Recognize } from '../rpc/issued-tokens.ts'
import type { Method } from '../rpc/method.ts'
import type { OnReader } from '../rpc/readers.ts'

export interface Feature<C extends TObject = TObject> {
  /** The feature's name, and its field in qat.yaml. */
  readonly name: string
  /**
   * The schema of the feature's field in qat.yaml, with a description of each setting. It is checked before `open`.
   * A schema that needs much code is loaded by a function, which a node calls only if its file has the field.
   */
  readonly config?: C | (() => Promise<C>)
  /**
   * Checks what the schema cannot, such as the files that settings name, for "qat node config check". Throws what `open` throws for
   * the same settings: a QatError, which says what is wrong.
   */
  readonly check?: (dir: string, config: Static<C>) => Promise<unknown> | unknown
  /** The keys and certificates that the feature uses in the folder of the node `name`, without their secrets. */
  readonly keys?: (dir: string, config: Static<C> | undefined, name: string) => Promise<readonly KeyFact[]>
  /** The types of the events that the feature records by the outbox, each with its meaning. */
  readonly events?: Readonly<Record<string, string>>
  /**
   * Opens the feature, once for each node that starts. Throws a QatError if the configuration is not usable.
   * @param config the feature's field in qat.yaml, if it has one
   * @param given what `startOptions.read` of its FeatureOptions returned
   */
  open(kernel: Kernel, config: Static<C> | undefined, given: JsonObject | undefined): Promise<OpenFeature<C>>
}

/** Infers the type of the configuration from its schema, then erases it so that all features fit one list. */
export const feature = <C extends TObject>(row: Feature<C>): Feature => row as unknown as Feature

export async function schemaOf({ config }: Feature): Promise<TObject | undefined> {
  return typeof config === 'function' ? config() : config
}

export interface OpenFeature<C extends TObject = TObject> {
  readonly methods?: readonly Method[]
  readonly routes?: FeatureRoutes
  /** Files that the feature makes from the ledger. The server limits and caches them. */
  readonly files?: Files
  /** Recognize bearer tokens that others have issued. */
  readonly recognize?: readonly Recognize[]
  /** Is told which entries callers get, before they get them. Other nodes' copies do not count. */
  readonly onShow?: OnShow
  /** Is told who reads or counts any entries, before they do. */
  readonly onReader?: OnReader
  /** Answers questions of the same feature of another member: see Kernel.askPeer. If it rejects, there is no answer. */
  readonly answerPeer?: (from: string, question: Uint8Array) => Promise<Uint8Array>
  /**
   * Functions that get each item of the log at least once, also across restarts. Called again when the settings have
   * changed: a follower that is absent then ends, and the others go on.
   */
  readonly followers?: () => readonly Follower[]
  /**
   * Starts the feature's own work. Called when the node is open, so all ports of the kernel work. If it throws, the
   * node does not start. `signal` aborts when the node begins to stop.
   */
  readonly start?: (signal: AbortSignal) => Promise<void> | void
  /**
   * Prepares new settings, and returns a function that applies them, or undefined if they need a restart of the node. If it
   * rejects, all settings stay as they are. Also called with the settings in force, because a file that they name may have
   * changed, such as that of a secret. If nothing has, it returns `unchanged`.
   */
  readonly reload?: (config: Static<C> | undefined) => Promise<(() => void) | 'unchanged' | undefined>
  /** Called after the node has closed its ports. */
  readonly close?: () => Promise<void> | void
}
