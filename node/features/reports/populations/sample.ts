/** Draws a sample by a method that anybody can repeat with sha256sum. docs/guides/auditor.md promises it. */
import { toHex, utf8 } from '../../../../src/bytes.ts'
import { sha256 } from '../../../../src/crypto/hash.ts'
import { shellWord } from '../../../platform/text.ts'
import { isCounted, type NamedItem, namedItems, type Population } from './population.ts'
import type { Sampling } from './sampling.ts'

export interface SampledItem extends NamedItem {
  /** The SHA-256 of `SEED:NAME`, in hex. */
  readonly hash: string
}

/** The items with the lowest hashes, in that order. A larger sample therefore begins with the smaller one. */
export function drawSample(population: Population, { seed, size }: Sampling): SampledItem[] {
  return namedItems(population)
    .filter(isCounted)
    .map((item) => ({ ...item, hash: toHex(sha256(utf8(`${seed}:${item.name}`))) }))
    .sort((a, b) => (a.hash < b.hash ? -1 : 1))
    .slice(0, size)
}

/** The same as a shell command, for the files of one population. */
export function sampleCommand(files: readonly string[], { seed, size }: Sampling): string[] {
  return [
    `awk -F'"' 'FNR > 1 && $4 != "not counted" { print $2 }' ${files.join(' ')} |`,
    `  while read -r item; do echo "$(printf %s:%s ${shellWord(seed)} "$item" | sha256sum) $item"; done |`,
    `  LC_ALL=C sort | head -n ${size}`,
  ]
}
