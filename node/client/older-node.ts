/** Adds two functions that Node has only since 20.18 and 22.3. It changes nothing where they exist. */
import { createRequire, isBuiltin } from 'node:module'

export function completeOlderNode(): void {
  URL.parse ??= (url, base) => {
    try {
      return new URL(url, base)
    } catch {
      return null
    }
  }
  process.getBuiltinModule ??= (id: string) =>
    isBuiltin(id) ? createRequire(process.execPath)(id) : undefined
}
