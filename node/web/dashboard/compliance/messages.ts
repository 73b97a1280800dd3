/** What the Compliance page and the worker that makes the report tell each other. */

import type { Trusted } from '../../../../src/light/client.ts'
import type { AsOf } from '../../../../src/light/view-age.ts'
import type { Framework } from '../../../features/reports/controls/control-maps.ts'
import type { Exported } from '../../../features/reports/page/population-files.ts'
import type { Sampling } from '../../../features/reports/populations/sampling.ts'
import type { Answer } from '../../../features/reports/questions/answer.ts'
import type { AnsweredControl } from '../../../features/reports/questions/answer-all.ts'
import type { Unclassified } from '../../../features/reports/questions/unclassified.ts'

export interface Order {
  readonly framework: Framework
  readonly fromMs: number
  /** The first moment after the period. */
  readonly toMs: number
  readonly sampling: Sampling | undefined
  readonly trusted: Trusted
}

export interface ShownAnswer extends Omit<Answer, 'plots' | 'population'> {
  readonly question: string
  /** `cited` holds only the first of these events. */
  readonly citedCount: number
  readonly population: Exported
  readonly sample: Exported | undefined
}

export interface ShownControl extends Omit<AnsweredControl, 'answers'> {
  readonly answers: readonly ShownAnswer[]
}

export interface ShownReport {
  readonly controls: readonly ShownControl[]
  readonly unclassified: readonly Unclassified[]
  /** The number of records in the ledger when it was read. */
  readonly size: number
  readonly madeMs: number
  /** Why the report is incomplete. */
  readonly incomplete: string | undefined
  /** Qualifies evidence if the period ends after the newest block. */
  readonly until: string
  readonly asOf: AsOf
  readonly uncovered: string | undefined
  /** The ids of the entries in the evidence, by their indexes. */
  readonly proven: ReadonlyMap<number, string>
  /** The number of entries that the answers cite. One proof may not hold all. */
  readonly cited: number
  /** The files of `qat report`, as a ZIP archive. */
  readonly archive: Blob
}

export type Update =
  | { readonly state: 'running'; readonly step: string; readonly share?: number }
  | { readonly state: 'done'; readonly report: ShownReport }
  /** `isFalse`: the node sent something invalid. */
  | { readonly state: 'failed'; readonly problem: string; readonly isFalse: boolean }
