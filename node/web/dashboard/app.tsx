/** The frame of the dashboard: navigation, the badge, and the page for the present address. */
import { signal } from '@preact/signals'
import { render } from 'preact'
import { useLayoutEffect } from 'preact/hooks'
import { NoPage, Notice, Problem } from './components/index.ts'
import { Keys, KeysButton } from './frame/keys.tsx'
import { Navigation } from './frame/navigation.tsx'
import { usePlace } from './frame/place.ts'
import { Limits, SignedIn, SignIn } from './frame/sign-in.tsx'
import { Badge, TrustDialog } from './frame/trust.tsx'
import { access, loadAccess } from './ledger/access.ts'
import { connect, lostSince, pauseMs, progress, refreshedMs } from './ledger/live.ts'
import { onMixedWithheld } from './ledger/rpc.ts'
import { alerts, watchAlerts } from './parts/alert-list.ts'
import { count, localTime, timeZone } from './parts/format.ts'
import { route } from './parts/route.ts'
import { PAGES } from './routes.tsx'
import { MixedNotice } from './search/mixed.tsx'
import { follow, ledgerName, loadTrust, refuted } from './verifier/trust.ts'

/** These pages say themselves how many events of mixed batches they leave out. */
const COUNT_MIXED = ['', 'explorer']

/** Since the present page was opened. */
const isMixedWithheld = signal(false)
onMixedWithheld(() => {
  isMixedWithheld.value = true
})

function App() {
  const [page = '', name = ''] = route.value.path
  const path = route.value.path.join('/')
  const open = alerts.value?.open.length ?? 0
  const shown = Object.hasOwn(PAGES, page) ? PAGES[page] : undefined
  usePlace(path, name === '' ? shown?.link?.title : undefined)
  useLayoutEffect(() => {
    isMixedWithheld.value = false
  }, [path])
  return (
    <div class="frame">
      <Navigation pages={PAGES} current={shown?.under ?? page}>
        <KeysButton />
      </Navigation>
      <header class="top">
        <strong>{ledgerName.value}</strong>
        <span class="zone">Times in {timeZone()}</span>
        <span class="unseen" role="status">
          {open > 0 && `${count(open, 'alert is', 'alerts are')} open`}
        </span>
        <SignedIn />
        <Badge />
      </header>
      <aside class="banners" aria-label="Notices">
        <Limits />
        {isMixedWithheld.value && !COUNT_MIXED.includes(page) && (
          <MixedNotice>This page may leave out events</MixedNotice>
        )}
        {lostSince.value !== undefined && (
          <Notice tone="warn" role="status">
            No connection to the node since {localTime(lostSince.value)}. What you see is not current. This
            page reconnects by itself.
          </Notice>
        )}
        {pauseMs.value > 0 && (
          <Notice tone="info">
            The node is busy, so this page refreshes only about every {pauseMs.value / 1_000} seconds. The
            last refresh was at {localTime(refreshedMs.value)}.
          </Notice>
        )}
        {refuted.value && <Problem>{refuted.value.reason} Do not rely on what you see here.</Problem>}
      </aside>
      {/* With the key, nothing of one entry stays on the page of the next. */}
      <main key={path}>{shown?.show(name) ?? <NoPage />}</main>
      <TrustDialog />
      <Keys />
    </div>
  )
}

async function start(): Promise<void> {
  // Without an answer, the pages say that there is no connection.
  await loadAccess().catch(() => undefined)
  if (access.value?.rights.includes('read') === false) {
    render(
      <main>
        <SignIn />
      </main>,
      document.body,
    )
    return
  }
  render(<App />, document.body)
  connect()
  watchAlerts()
  void loadTrust().catch(() => undefined)
  progress.subscribe((said) => void follow(said?.finalSize))
}

void start()
// So that proofs can be verified without a network. Browsers allow it only on HTTPS and on this machine.
void navigator.serviceWorker?.register('/offline.js')
