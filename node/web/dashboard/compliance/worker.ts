/** Makes the report of `qat report` in a thread of its own, from the files of the log, which it verifies. */
import { fromUtf8 } from '../../../../src/bytes.ts'
import { errorCode, errorMessage, isSendersFault } from '../../../../src/errors.ts'
import { stepLightClient } from '../../../../src/light/client.ts'
import { withPolicyHistory } from '../../../../src/light/policy-history.ts'
import { withProofs } from '../../../../src/light/proof-page.ts'
import { TileSource } from '../../../../src/light/tile-source.ts'
import { fetchRequest } from '../../../client/fetch-request.ts'
import { nodeCall } from '../../../client/node-call.ts'
import { serverFiles } from '../../../client/server-files.ts'
import { builtInMap } from '../../../features/reports/controls/control-maps.ts'
import { makeReport } from '../../../features/reports/make-report.ts'
import { allFiles } from '../../../features/reports/page/population-files.ts'
import { uncoveredPart, untilText, whyIncomplete } from '../../../features/reports/questions/coverage.ts'
import { REPORT_FILES, renderReport } from '../../../features/reports/render-report.ts'
import { closeEpochBefore } from '../../../history/close-epoch.ts'
import { atOneCheckpoint, MARGIN_MS } from '../../../history/read-period.ts'
import { pageSuite } from '../../page-suite.ts'
import { archiveOf } from './archive.ts'
import type { Order, ShownReport, Update } from './messages.ts'

const CITED_SHOWN = 100
const READING = 'Reading and verifying the ledger'

const send = (update: Update) => self.postMessage(update)

async function make({ framework, fromMs, toMs, sampling, trusted }: Order): Promise<ShownReport> {
  const suite = pageSuite()
  const call = nodeCall({ rpc: location.origin }, fetchRequest)
  await closeEpochBefore(call, toMs + MARGIN_MS)
  const read = atOneCheckpoint(serverFiles({ rpc: location.origin }, fetchRequest))
  const textOf = async (path: string) => {
    const bytes = await read(path)
    if (!bytes) throw new Error(`The node does not serve /${path}.`)
    return fromUtf8(bytes)
  }
  // The policy alone would also accept an older state, which lacks the newest exceptions.
  const { outcome } = await stepLightClient(suite, trusted, new TileSource(read), Date.now())
  if (outcome !== 'advanced' && outcome !== 'same')
    throw new Error('The node does not show the ledger that this browser has already verified.')

  const { policy } = trusted
  let [percent, step] = [-1, READING]
  const onProgress = (done: number, total: number) => {
    const reached = Math.floor((100 * done) / total)
    if (reached !== percent) send({ state: 'running', step, share: reached / 100 })
    percent = reached
  }
  const log = { read, policy, suite, now: Date.now }
  const onSlow = (notice: string) => {
    step = notice.replace(/\.$/, '')
  }
  const made = await makeReport(log, builtInMap(framework), { fromMs, toMs, sampling }, onProgress, {
    call,
    onSlow,
  })

  send({ state: 'running', step: 'Verifying the evidence' })
  const [styles, proofPage] = await Promise.all([textOf('assets/report.css'), textOf('verify')])
  const { page, evidence } = await renderReport(made, {
    ...{ policy, suite, styles },
    fill: async (data) => withProofs(proofPage, await withPolicyHistory(data, call)),
  })
  const { controls, unclassified, period, populations, state, madeMs } = made.report
  const files = {
    [REPORT_FILES.page]: page,
    ...(evidence && { [REPORT_FILES.evidence]: evidence }),
    ...Object.fromEntries(allFiles(populations).map(({ path, bytes }) => [path, bytes])),
  }
  return {
    controls: controls.map(({ answers, ...control }) => ({
      ...control,
      answers: answers.map((whole) => {
        const { plots: _, cited, ...answer } = whole
        const { sample, ...population } = populations.get(whole)!
        const events = [...new Set(cited)]
        return {
          ...answer,
          population,
          sample,
          cited: events.slice(0, CITED_SHOWN),
          citedCount: events.length,
        }
      }),
    })),
    ...{ unclassified, size: state.size, madeMs },
    incomplete: whyIncomplete(period),
    until: untilText(period),
    asOf: period.asOf,
    uncovered: uncoveredPart(period),
    proven: made.evidence?.entries ?? new Map(),
    cited: made.evidence?.cited ?? 0,
    archive: await archiveOf(files),
  }
}

self.onmessage = ({ data }: MessageEvent<Order>) =>
  make(data).then(
    (report) => send({ state: 'done', report }),
    (error) => {
      const code = errorCode(error)
      const problem =
        code === 'pruned-block'
          ? 'The node lacks entries of this period, or of the 30 days around it. If they were pruned, choose a later period.'
          : errorMessage(error)
      // A missing file proves nothing against the node.
      const isFalse = isSendersFault(error) && code !== 'pruned-block' && code !== 'truncated'
      send({ state: 'failed', problem, isFalse })
    },
  )
