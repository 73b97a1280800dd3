/** Gives up the memory that a long-running process needed only for its startup. */
import { flushCompileCache } from 'node:module'

/**
 * Loading code grows V8's young generation to its limit, and leaves much garbage in the old one. V8 shrinks both by itself
 * only in a process that allocates almost nothing, which heartbeats prevent. This blocks the thread for one full
 * collection. Never rejects.
 */
export async function releaseMemory(): Promise<void> {
  // A process that is killed would never write the entries of its last modules.
  flushCompileCache()
  try {
    // Only the inspector offers a collection that also shrinks the heap. A session within the process opens no port.
    const session = new (await import('node:inspector/promises')).Session()
    session.connect()
    await session.post('HeapProfiler.collectGarbage').finally(() => session.disconnect())
  } catch {
    // Node was built without the inspector, or its permission model forbids it. The process then keeps the memory.
  }
}
