/** Usage: node node/bin/run.js test/proofs/write.ts DIRECTORY [SEED [MUTATIONS]]. Writes the set; see README.md. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Case, ListedCase } from './case.ts'
import { certificates } from './cases/certificates.ts'
import { checkpoints } from './cases/checkpoints.ts'
import { completeness } from './cases/completeness.ts'
import { containers } from './cases/containers.ts'
import { groups as signedGroups } from './cases/groups.ts'
import { leaves } from './cases/leaves.ts'
import { mutations } from './cases/mutations.ts'
import { hybrids, policies, witnesses } from './cases/policies.ts'
import { questions } from './cases/questions.ts'
import { records } from './cases/records.ts'
import { sets } from './cases/sets.ts'
import { updates } from './cases/updates.ts'
import { versions } from './cases/versions.ts'
import { warnings } from './cases/warnings.ts'
import { NOW } from './ledger.ts'
import { hex, sha256 } from './signing.ts'

/** @param count the number of mutations of each kind of file */
export function writeSet(directory: string, seed = '1', count = 60): ListedCase[] {
  const groups = {
    certificates,
    policies,
    witnesses,
    hybrids,
    leaves,
    records,
    groups: signedGroups,
    versions,
    updates,
    sets,
    containers,
    checkpoints,
    completeness,
    warnings,
    questions,
    mutations: () => mutations(seed, count),
  }
  mkdirSync(join(directory, 'trusted'), { recursive: true })
  const cases = Object.entries(groups).flatMap(([group, make]) => {
    mkdirSync(join(directory, group))
    return Array.from(make(), (made) => writeCase(directory, group, made))
  })
  writeFileSync(join(directory, 'manifest.json'), JSON.stringify({ cases }, null, 1))
  return cases
}

function writeCase(
  directory: string,
  group: string,
  { content, policy, checkpoint, keys, now = NOW, ...expected }: Case,
): ListedCase {
  const name = `${group}/${expected.name.toLowerCase().replace(/[^a-z0-9]+/g, '-')}`
  const trusted = (text: Uint8Array | string | undefined) => {
    if (text === undefined) return undefined
    const path = `trusted/${hex(sha256(text)).slice(0, 16)}`
    writeFileSync(join(directory, path), text)
    return path
  }
  let proof = name
  if (content instanceof Uint8Array) {
    proof += expected.name.startsWith('archive') || content[0] === 0x50 ? '.zip' : '.html'
    writeFileSync(join(directory, proof), content, { flag: 'wx' })
  } else {
    mkdirSync(join(directory, proof))
    for (const [file, bytes] of Object.entries(content))
      if (bytes !== undefined) writeFileSync(join(directory, proof, file), bytes)
  }
  return {
    ...expected,
    name,
    proof,
    policy: trusted(policy),
    checkpoint: trusted(checkpoint),
    keys: trusted(keys && JSON.stringify(keys)),
    now,
  }
}

if (process.argv[1] === import.meta.filename) {
  const [directory, seed, count] = process.argv.slice(2)
  console.log(
    `Wrote ${writeSet(directory!, seed, count === undefined ? undefined : Number(count)).length} cases.`,
  )
}
