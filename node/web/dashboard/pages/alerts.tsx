/** What is wrong? Open and resolved alerts, and the rules that raise them. */
import { AlertLists } from '../alerts/list.tsx'
import { Rules } from '../alerts/rules.tsx'
import { RequiredSources } from '../alerts/sources.tsx'
import { Card, Empty, PageHeader, Problem, Tabs } from '../components/index.ts'
import { access, may } from '../ledger/access.ts'
import { alerts, alertsProblem } from '../parts/alert-list.ts'
import { visible } from '../parts/format.ts'
import { linkTo, route } from '../parts/route.ts'

export function Alerts() {
  return (
    <>
      <PageHeader
        title="Alerts"
        note="Problems of the cluster, its sources and the releases, as this node reports them."
      />
      <Content />
    </>
  )
}

function Content() {
  if (access.value && !may('read-all')) {
    return (
      <Card>
        <Empty icon="lock" title="Your token cannot read alerts">
          Alerts concern the whole ledger, and your token is limited to a part of it.
        </Empty>
      </Card>
    )
  }
  const list = alerts.value
  const tab = ['rules', 'sources'].find((each) => each === route.value.query.get('tab'))
  const tabs = [
    { label: 'Alerts', href: linkTo(['alerts']), isCurrent: !tab, count: list?.open.length },
    { label: 'Rules', href: linkTo(['alerts'], { tab: 'rules' }), isCurrent: tab === 'rules' },
    { label: 'Required sources', href: linkTo(['alerts'], { tab: 'sources' }), isCurrent: tab === 'sources' },
  ]
  return (
    <>
      <Tabs name="Alerts" tabs={tabs} />
      {alertsProblem.value && (
        <Problem>The alerts could not be loaded. {visible(alertsProblem.value)}</Problem>
      )}
      {list && !tab && <AlertLists open={list.open} past={list.past} />}
      {list && tab === 'rules' && <Rules rules={list.rules} />}
      {list && tab === 'sources' && <RequiredSources sources={list.sources ?? []} />}
    </>
  )
}
