/** Verifies the files of the features' stores. Their records cannot be derived again, so corruption is only reported. */
import { errorCode, errorMessage } from '../../../src/errors.ts'
import type { Logger } from '../../platform/logger.ts'
import type { Paced } from '../../platform/paced.ts'
import type { Kv } from '../../store/records/api.ts'

/** The open stores, by their directory. */
export type FeatureStores = ReadonlyMap<string, Pick<Kv, 'verifyFiles'>>

/** Returns the directories of the corrupt stores. */
export async function scrubFeatureStores(
  stores: FeatureStores,
  paced: Paced,
  logger: Logger,
): Promise<string[]> {
  const corrupt: string[] = []
  for (const [directory, kv] of [...stores]) {
    const steps = kv.verifyFiles?.()[Symbol.asyncIterator]()
    try {
      while (steps && !(await paced(() => steps.next())).done) {}
    } catch (error) {
      // A feature may close or delete its store meanwhile.
      if (stores.get(directory) !== kv) continue
      if (errorCode(error) !== 'store-damaged') throw error
      corrupt.push(directory)
      logger.error({ directory, error: errorMessage(error) }, 'the store of a feature is corrupt')
    }
  }
  return corrupt
}
