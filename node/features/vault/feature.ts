/** Sealed fields as a feature of a node: it keeps their keys, if the admins say so, and destroys those of erased persons. */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { errorMessage } from '../../../src/errors.ts'
import { ERASURE_DECISION } from '../../../src/ledger/vault-decisions.ts'
import { loadSealRules } from '../../client/seal-rules.ts'
import type { Follower } from '../../kernel/followers.ts'
import { VaultConfig } from '../../kernel/seal-config.ts'
import type { FeedItem } from '../../kernel/service.ts'
import { feature } from '../../plugin/feature.ts'
import { Decided } from './decided.ts'
import { ERASED_TYPE } from './erased-event.ts'
import { FEATURE } from './holders.ts'
import { vaultMethods } from './methods.ts'
import { NodeSealer } from './sealer.ts'
import { KEYS_PATH, Vault } from './vault.ts'

/** A holder that was away has all keys again after this time. */
const FILL_MS = 600_000

export const vault = feature({
  name: FEATURE,
  config: VaultConfig,
  check: (dir, { rules }) => loadSealRules(dir, rules),
  events: { [ERASED_TYPE]: 'The node destroyed the keys of an erased person' },
  async keys(dir, _config, owner) {
    if (!existsSync(join(dir, KEYS_PATH))) return []
    const use = { use: 'vault', purpose: 'encrypt the keys of encrypted fields, one for each person' }
    return [{ ...use, owner, algorithm: 'AES-256-GCM', atRest: 'plain' }]
  },
  async open(kernel, config) {
    const decided = new Decided(kernel)
    const keys = new Vault(kernel, decided)
    const sealer = new NodeSealer(keys, decided, kernel)
    sealer.rules = await loadSealRules(kernel.dir, config?.rules)
    kernel.sealBy(sealer)
    const onErasure = (item: FeedItem) => {
      sealer.forget()
      return keys.onErasure(item)
    }
    const follow = { kinds: ['entry'], until: 'final' } as const
    const followers: readonly Follower[] = [
      { ...follow, name: 'erasures', filter: { type: ERASURE_DECISION }, onItem: onErasure },
      { ...follow, name: 'erased', filter: { type: ERASED_TYPE }, onItem: keys.onErased },
    ]
    return {
      methods: vaultMethods(keys, decided, kernel),
      answerPeer: keys.answerPeer,
      followers: () => followers,
      start(signal) {
        const fill = () =>
          keys.fill(signal).catch((error: unknown) => {
            if (signal.aborted) return
            kernel.logger.warn(
              { error: errorMessage(error) },
              'keys of encrypted fields are missing on this node',
            )
          })
        const cancel = kernel.clock.every(FILL_MS, () => void fill())
        signal.addEventListener('abort', cancel, { once: true })
      },
      async reload(next) {
        const rules = await loadSealRules(kernel.dir, next?.rules)
        if (isDeepStrictEqual(rules, sealer.rules)) return 'unchanged'
        return () => {
          sealer.rules = rules
        }
      },
      async close() {
        sealer.forget()
        await keys.close()
      },
    }
  },
})
