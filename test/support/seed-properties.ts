/**
 * Gives all property tests the same cases in every run, so that a result depends only on the code.
 * `QAT_PROPERTY_SEED` selects other cases. Loaded by .mocharc.json.
 */
import fc from 'fast-check'

const seed = Number(process.env.QAT_PROPERTY_SEED ?? 1)
if (!Number.isInteger(seed)) throw new Error('QAT_PROPERTY_SEED must be an integer')
fc.configureGlobal({ seed })
