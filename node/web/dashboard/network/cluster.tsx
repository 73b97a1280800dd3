/** The nodes of the ledger, its leader, and how fast entries become final. */
import { useEffect, useRef } from 'preact/hooks'
import type { ClusterStatus } from '../../../api/results.ts'
import {
  Card,
  type Column,
  DataTable,
  LineChart,
  Notice,
  Pill,
  Problem,
  Tile,
  useLoaded,
} from '../components/index.ts'
import { tick } from '../ledger/live.ts'
import { call } from '../ledger/rpc.ts'
import { clusterProblems } from '../overview/problems.ts'
import { count, duration, visible } from '../parts/format.ts'
import { linkTo } from '../parts/route.ts'
import { Blocks } from './blocks.tsx'
import { loadLinks, Simulated } from './links.tsx'
import { chosenRange, everyStep, Ranges } from './ranges.tsx'
import { Topology } from './topology.tsx'

/** A node that is this long behind has a problem. What this page knows of the others is some seconds old. */
const BEHIND_MS = 10_000

export function Cluster() {
  const { value: cluster, problem } = useLoaded(
    (signal) => call('cluster.status', {}, { signal }),
    [tick.value],
  )
  const links = useLoaded(loadLinks, [tick.value])
  // Once there is a status, it stays, and the frame says since when there is no connection.
  if (!cluster) return problem ? <Problem>{visible(problem)}</Problem> : null
  return (
    <>
      {clusterProblems(cluster).map(({ tone, title, detail = '' }) => (
        <Notice key={title} tone={tone}>
          <strong>{visible(title)}</strong> {visible(detail)}
        </Notice>
      ))}
      <Tiles cluster={cluster} />
      <div class="columns">
        <Nodes cluster={cluster} />
        <Card
          title="Topology"
          note={<>Links of this node {links.value?.some(({ simulated }) => simulated) && <Simulated />}</>}
        >
          <Topology cluster={cluster} links={links.value ?? []} />
        </Card>
      </div>
      <Performance tick={tick.value} />
      <Blocks />
    </>
  )
}

function Tiles({ cluster: { nodes, leader, term, cosigners, ready } }: { readonly cluster: ClusterStatus }) {
  const top = (of: 'size' | 'finalSize' | 'height') => Math.max(...nodes.map((node) => node[of]))
  const online = nodes.filter((node) => node.online).length
  const waiting = top('size') - top('finalSize')
  return (
    <div class="tiles">
      <Tile
        label="Nodes online"
        value={`${online} of ${nodes.length}`}
        note={`Quorum: ${count(cosigners, 'validator')}`}
        href={linkTo(['network'], { tab: 'members' })}
        tone={online < nodes.length ? 'warn' : undefined}
      />
      <Tile label="Leader" value={leader ?? 'None'} note={`Term ${term}`} tone={leader ? undefined : 'bad'} />
      <Tile
        label="Final records"
        value={top('finalSize')}
        note={waiting === 0 ? 'None waiting' : `${waiting.toLocaleString()} waiting`}
        href={linkTo(['explorer'])}
        tone={ready.final ? undefined : 'bad'}
      />
      <Tile
        label="Blocks"
        value={top('height') + 1}
        note={`Height ${top('height').toLocaleString()}`}
        href={linkTo(['block', top('height')])}
      />
    </div>
  )
}

function Nodes({ cluster }: { readonly cluster: ClusterStatus }) {
  const expected = useEarlierTop(cluster)
  const columns: Column<ClusterStatus['nodes'][number]>[] = [
    { title: 'Name', cell: ({ name }) => name },
    {
      title: 'State',
      cell: ({ online, height }) => {
        if (!online) return <Pill tone="bad">Offline</Pill>
        if (height < expected) return <Pill tone="warn">{count(expected - height, 'block')} behind</Pill>
        return <Pill tone="ok">Online</Pill>
      },
    },
    { title: 'Role', cell: ({ kind, role, online }) => (kind === 'learner' ? kind : online ? role : '–') },
    { title: 'Version', class: 'wide', cell: ({ release }) => visible(release?.version ?? '–') },
    { title: 'Height', class: 'number', cell: ({ height }) => height.toLocaleString() },
    { title: 'Pending', class: 'number wide', cell: ({ pending }) => pending.toLocaleString() },
  ]
  return (
    <Card title="Nodes" isFlush>
      <DataTable name="Nodes" columns={columns} rows={cluster.nodes} keyOf={({ name }) => name} />
    </Card>
  )
}

/** The height that the ledger had some seconds ago; 0 if this page does not know it. */
function useEarlierTop(cluster: ClusterStatus): number {
  const tops = useRef<{ atMs: number; top: number }[]>([])
  const now = Date.now()
  const isOld = ({ atMs }: { atMs: number }) => atMs <= now - BEHIND_MS
  useEffect(() => {
    const top = Math.max(...cluster.nodes.map(({ height }) => height))
    // The newest of the old ones is enough.
    tops.current = [...tops.current.slice(Math.max(0, tops.current.findLastIndex(isOld))), { atMs: now, top }]
  }, [cluster])
  return tops.current.findLast(isOld)?.top ?? 0
}

function Performance({ tick }: { readonly tick: number }) {
  const range = chosenRange()
  const { value: history } = useLoaded((signal) => call('node.history', { range }, { signal }), [tick, range])
  if (!history) return null
  const { stepMs, entries, p50, p99 } = history
  const timesMs = everyStep(history, entries)
  return (
    <Card title="Finality" actions={<Ranges />}>
      <div class="plots">
        <LineChart
          title="Entries per second"
          timesMs={timesMs}
          lines={[{ label: '', values: entries.map((value) => value && (1_000 * value) / stepMs) }]}
          unit={(value) => value.toLocaleString(undefined, { maximumSignificantDigits: 3 })}
        />
        <LineChart
          title="Time to finality"
          timesMs={timesMs}
          lines={[
            { label: 'p50', values: p50 },
            { label: 'p99', values: p99 },
          ]}
          unit={duration}
        />
      </div>
    </Card>
  )
}
