/** Outside witnesses as a feature of a node, and the witness program itself. */
import type { Static } from 'typebox'
import { fromHex } from '../../../src/bytes.ts'
import { errorMessage } from '../../../src/errors.ts'
import { HASH_BYTES } from '../../../src/limits.ts'
import { COSIGNATURE_TYPE, parseVkey } from '../../../src/notes/vkey.ts'
import type { KeyFact } from '../../folder/key-fact.ts'
import { FILES, FolderError } from '../../folder/layout.ts'
import { boundedLog } from '../../platform/bounded-log.ts'
import { feature } from '../../plugin/feature.ts'
import { readWitnesses, WitnessesConfig } from './config.ts'

export const witness = feature({
  name: 'witness',
  config: WitnessesConfig,
  check: usable,
  async keys(_dir, config) {
    return (config?.witnesses ?? []).map(({ key }): KeyFact => {
      const { name, type, id } = parseVkey(key)
      const algorithm = type === COSIGNATURE_TYPE ? 'ML-DSA-44' : 'Ed25519'
      const replace = 'the new key in qat.yaml, as its operator gives it'
      const use = { use: 'outside witness', purpose: 'cosigns checkpoints from outside' }
      return { ...use, owner: name, algorithm, fingerprint: id, atRest: 'none', replace }
    })
  },
  async open(kernel, config) {
    if (!config) return {}
    const [{ WitnessClient }, { WitnessRounds }] = await Promise.all([
      import('./client.ts'),
      import('./rounds.ts'),
    ])
    const { dir, clock, meters } = kernel
    const growth = async (from: number, to: number) =>
      (await kernel.reader.consistency(from, to)).map((hash) => fromHex(hash, HASH_BYTES))
    const rounds = new WitnessRounds({
      ...usable(dir, config),
      clientOf: (each) => new WitnessClient(each, { growth }),
      clock,
      logger: boundedLog(kernel.logger, clock.elapsed),
      meters,
    })
    kernel.witnessBy(rounds)
    return { close: () => rounds.stop() }
  },
})

/** Throws FolderError, which names the file, if the configuration is not usable. */
function usable(dir: string, config: Static<typeof WitnessesConfig>): ReturnType<typeof readWitnesses> {
  try {
    return readWitnesses(config)
  } catch (cause) {
    const path = `${dir}/${FILES.config}`
    const message = `${path} is not usable: "witness": ${errorMessage(cause)}`
    throw new FolderError('folder-damaged', message, { path }, { cause })
  }
}
