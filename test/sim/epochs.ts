/** The completeness feature of a simulated node, over a directory in memory. A Byzantine validator also lies about epochs. */
import { Completeness } from '../../node/features/completeness/completeness.ts'
import { type Directory, KINDS } from '../../node/features/completeness/directory.ts'
import type { Ports } from '../../node/features/completeness/ports.ts'
import { decodeQuestion } from '../../node/features/completeness/questions.ts'
import type { LedgerNode } from '../../node/ledger/node.ts'
import type { Random } from '../consensus/sim/random.ts'
import { LEDGER } from './cast.ts'
import type { Life } from './life.ts'

/** The files of a machine, by name. They outlive its processes. */
export type EpochFiles = Map<string, Uint8Array>

export interface EpochHost extends Pick<Ports, 'logger' | 'outbox'> {
  readonly life: Life
  readonly ledger: LedgerNode
  readonly files: EpochFiles
  /** The process may die here. */
  readonly passes: (point: 'hands over a write' | 'write is durable') => void
}

export function startEpochs(host: EpochHost): Completeness {
  const { life, ledger, logger, outbox } = host
  const completeness = new Completeness({
    ...{ name: life.node, ledger: LEDGER, clock: life, logger, outbox, reader: ledger, sources: [] },
    epochs: ledger.epochs,
    askPeer: (...question) => ledger.askFeature(...question),
    directory: directoryOf(host),
  })
  completeness.start()
  return completeness
}

function directoryOf({ life, files, passes }: EpochHost): Directory {
  const numbers = new Map<string, Set<number>>(KINDS.map((kind) => [kind, new Set()]))
  for (const [number, kind] of [...files.keys()].map((name) => name.split('.'))) {
    numbers.get(kind!)!.add(Number(number))
  }
  const slowly = async (change: () => void) => {
    passes('hands over a write')
    await new Promise<void>((resolve) => life.later(2, resolve))
    change()
    passes('write is durable')
    await new Promise<void>((resolve) => life.soon(resolve))
  }
  return {
    numbers: (kind) => numbers.get(kind)!,
    async write(number, kind, bytes = new Uint8Array()) {
      await slowly(() => files.set(`${number}.${kind}`, bytes))
      numbers.get(kind)!.add(number)
    },
    async remove(number, kind) {
      await slowly(() => files.delete(`${number}.${kind}`))
      numbers.get(kind)!.delete(number)
    },
    async read(number, use) {
      const file = files.get(`${number}.rows`)!
      return use((at, length) => file.subarray(at, at + length))
    },
  }
}

/** Responds with nothing, with noise, or with the signature of a false record, which it also submits alone. */
export async function lieAboutEpoch(
  { epochs }: LedgerNode,
  random: Random,
  bytes: Uint8Array,
  truth: Uint8Array,
): Promise<Uint8Array> {
  const { kind, number } = decodeQuestion(bytes)
  const lie = random.pick(['truth', 'nothing', 'noise', 'other record'])
  if (lie === 'truth' || lie === 'nothing') return lie === 'truth' ? truth : new Uint8Array()
  const newest = (await epochs.leaves.newest())?.record
  if (lie === 'noise' || kind === 'rows' || !newest) return truth.map((byte) => byte ^ 1)
  const record = { ...newest, number }
  const signature = await epochs.signatures.sign(record)
  const { names } = epochs.signatures.signers()
  void epochs.signatures.submit(record, new Map(names.map((name) => [name, signature])), 0).catch(() => {})
  return signature
}
