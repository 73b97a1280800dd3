/** Makes Node load many modules in less time and memory. It changes nothing about which files are loaded. */
import module from 'node:module'

/** Options with which a user may install module hooks, as tracing agents and Yarn do. */
const PRELOAD = /(^|[\s"])(-r|--require|--import|--(experimental[-_])?loader)([\s="]|$)/

export function tuneModuleLoading() {
  // Such a hook may resolve the same module differently for each importer.
  if (PRELOAD.test([...process.execArgv, process.env.NODE_OPTIONS].join(' '))) return
  // Node resolves a module again for each file that imports it, and parses a package.json each time.
  const resolved = new Map()
  module.registerHooks({
    resolve(specifier, context, next) {
      const key = keyOf(specifier, context)
      if (resolved.has(key)) return resolved.get(key)
      // Node holds every entry of the compile cache in memory until a flush. Freed all at once, they would leave 14 MiB of holes
      // in a node's C heap, which the allocator does not return. This way, the next entry reuses the space.
      module.flushCompileCache()
      const result = next(specifier, context)
      if (key !== undefined) resolved.set(key, { ...result, shortCircuit: true })
      return result
    },
  })
}

/**
 * Returns the same key for imports that must resolve to the same module. Returns undefined for `require`, which has its own
 * cache, and for unusual imports.
 */
function keyOf(specifier, { parentURL = '', conditions, importAttributes = {} }) {
  const isPlain = /^file:[^?#]*$/.test(parentURL) && Object.keys(importAttributes).length === 0
  if (!isPlain || ![...conditions].includes('import')) return undefined
  if (/^\.\.?\//.test(specifier)) return new URL(specifier, parentURL).href
  return `${specifier} from ${parentURL.slice(0, parentURL.lastIndexOf('/'))}`
}
