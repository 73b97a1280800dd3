/** The QKD links of this node, and the measurements of their fibres. */
import { RpcError } from '../../../api/errors.ts'
import type { LinkHistoryView } from '../../../features/qkd/link-history.ts'
import type { LinkView } from '../../../features/qkd/link-view.ts'
import {
  Card,
  type Column,
  DataTable,
  Empty,
  LineChart,
  Pill,
  Problem,
  useLoaded,
} from '../components/index.ts'
import { tick } from '../ledger/live.ts'
import { call } from '../ledger/rpc.ts'
import { duration, visible } from '../parts/format.ts'
import { FibreButtons } from './fibre.tsx'
import { chosenRange, everyStep, Ranges } from './ranges.tsx'
import { isKeyedByQkd, KEY_STATES } from './topology.tsx'

const TONES = { FRESH: 'ok', AGED: 'warn', NONE: 'bad' } as const
const percent = (share: number) => `${(100 * share).toFixed(1)} %`

const COLUMNS: readonly Column<LinkView>[] = [
  { title: 'Link', cell: ({ link }) => link },
  {
    title: 'State',
    cell: ({ state, problem }) => (
      <>
        <Pill tone={TONES[state]}>{KEY_STATES[state]}</Pill>
        {problem && <div class="muted small">{visible(problem)}</div>}
      </>
    ),
  },
  { title: 'Fibre', class: 'wide', cell: ({ fibre }) => visible(fibre) },
  { title: 'Error rate', class: 'number', cell: ({ qber }) => (qber === undefined ? '–' : percent(qber)) },
  {
    title: 'Key age',
    class: 'number wide',
    cell: ({ keyAgeSeconds }) => (keyAgeSeconds === undefined ? '–' : duration(1_000 * keyAgeSeconds)),
  },
  { title: 'Keys stored', class: 'number wide', cell: ({ keysStored }) => keysStored.toLocaleString() },
]

/** Empty if the node has no QKD. */
export async function loadLinks(signal: AbortSignal): Promise<readonly LinkView[]> {
  try {
    return (await call('qkd.status', {}, { signal })).links
  } catch (error) {
    if (error instanceof RpcError) return []
    throw error
  }
}

export function Links() {
  const range = chosenRange()
  const { value: links, problem } = useLoaded(loadLinks, [tick.value])
  const { value: history } = useLoaded(
    (signal) => call('qkd.history', { range }, { signal }),
    [tick.value, range],
  )
  if (!links) return problem ? <Problem>{visible(problem)}</Problem> : null
  if (!links.some(isKeyedByQkd)) {
    return (
      <Card>
        <Empty icon="network" title="No link of this node uses QKD" command="qat qkd status">
          Links between nodes are keyed by ML-KEM-768.
        </Empty>
      </Card>
    )
  }
  const isSimulated = (name: string) => links.some(({ link, simulated }) => link === name && simulated)
  return (
    <>
      <Card
        title="Links of this node"
        note={links.some(({ simulated }) => simulated) && <Simulated />}
        isFlush
      >
        <DataTable name="Links" columns={COLUMNS} rows={links} keyOf={({ link }) => link} />
      </Card>
      {links.some(({ simulated }) => simulated) && (
        <details class="simulated muted">
          <summary>What does “simulated” mean?</summary>
          <p>
            The fibres and their keys are computed by a simulator, so they protect nothing. The links are
            protected by ML-KEM-768. QKD adds protection only with a real device.
          </p>
        </details>
      )}
      {history && history.links.length > 0 && (
        <div>
          <Ranges />
        </div>
      )}
      {history?.links.map((link) => (
        <Fibre key={link.link} link={link} history={history} isSimulated={isSimulated(link.link)} />
      ))}
    </>
  )
}

export function Simulated() {
  return (
    <Pill tone="info" title="A simulated fibre protects nothing.">
      Simulated QKD
    </Pill>
  )
}

interface FibreProps {
  readonly link: LinkHistoryView['links'][number]
  readonly history: LinkHistoryView
  readonly isSimulated: boolean
}

function Fibre({ link: { link, qber, secretKeyRate, keysStored }, history, isSimulated }: FibreProps) {
  const timesMs = everyStep(history, qber)
  const charts = [
    ['Error rate (QBER)', qber, percent],
    ['Secret key rate', secretKeyRate, (value: number) => `${(value / 1_000).toFixed(1)} kbit/s`],
    ['Keys stored', keysStored, (value: number) => value.toLocaleString()],
  ] as const
  return (
    <Card title={`Fibre ${link}`} note={isSimulated && <Simulated />}>
      <div class="plots">
        {charts.map(([title, values, unit]) => (
          <LineChart
            key={title}
            title={title}
            timesMs={timesMs}
            lines={[{ label: '', values }]}
            unit={unit}
          />
        ))}
      </div>
      {isSimulated && <FibreButtons link={link} />}
    </Card>
  )
}
