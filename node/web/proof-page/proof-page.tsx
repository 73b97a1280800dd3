/** The frame of the proof page: the badge, the checks, the remaining step, the events, and what they prove. */

import { useEffect, useState } from 'preact/hooks'
import { Card, PageHeader } from '../dashboard/components/card.tsx'
import { Icon } from '../dashboard/components/icon.tsx'
import { Notice, Pill, Problem, type Tone } from '../dashboard/components/status.tsx'
import { count, utcTime, visible } from '../dashboard/parts/format.ts'
import { Checks } from './checks.tsx'
import { DisclosureCard } from './disclosure.tsx'
import { Events } from './events.tsx'
import { FileButton } from './file-button.tsx'
import { type Check, isVerified, PAGE_ROWS, type ProofSummary, type Request, type View } from './messages.ts'
import { QuestionCard } from './question.tsx'
import { TrustStep } from './trust-step.tsx'

interface Props {
  readonly view: View
  readonly send: (request: Request) => void
}

export function ProofPage({ view, send }: Props) {
  const { isReading, problem, proof, check, listing, encrypted } = view
  const [state, tone, label] = badgeOf(check)
  const onFiles = (files: File[]) => send({ kind: 'files', files })
  const print = usePrinting({ view, send })
  return (
    <>
      <header>
        <span class="brand">Quantum Audit Trail</span>
        {location.protocol.startsWith('http') && <a href="/">Dashboard</a>}
        <span id="badge" role="status" data-state={state}>
          <Pill tone={tone}>{label}</Pill>
        </span>
      </header>
      <main class="stack">
        <PageHeader
          title={
            !proof
              ? 'Verify a proof'
              : proof.inquiry
                ? 'Proof of completeness'
                : `Proof of ${count(proof.events, 'event')}`
          }
          note={proof && `from the ledger ${visible(proof.origin)}`}
        >
          {isVerified(check) && (
            <button id="print" type="button" onClick={print}>
              Print this verification
            </button>
          )}
          {proof && <FileButton id="proof-file" label="Open another proof" isMultiple onFiles={onFiles} />}
        </PageHeader>
        {problem && <Problem>{visible(problem)}</Problem>}
        {check?.state === 'passed' &&
          check.warnings.map(({ message }) => (
            <Notice key={message} tone="warn" role="status">
              {visible(message)}
            </Notice>
          ))}
        {isReading && <progress aria-label="Reading the proof" />}
        {!proof && !isReading && <Choose onFiles={onFiles} />}
        {proof?.inquiry && <QuestionCard inquiry={proof.inquiry} check={check} />}
        {(proof || check) && (
          <div class={proof ? 'pair' : undefined}>
            <Checks check={check} proof={proof} />
            {proof && <TrustStep key={proof.number} proof={proof} check={check} send={send} />}
          </div>
        )}
        {proof && encrypted && (
          <DisclosureCard
            key={`disclosure ${proof.number}`}
            encrypted={encrypted}
            inquiry={isVerified(check) && check.answer?.events ? proof.inquiry : undefined}
            send={send}
          />
        )}
        {proof && listing && proof.events > 0 && (
          <Events key={proof.number} listing={listing} isVerified={isVerified(check)} send={send} />
        )}
        {proof && isVerified(check) && <Meaning proof={proof} />}
      </main>
      <footer>
        This page works without a network and sends nothing. Its sender could have changed it: if you do not
        trust the sender, verify this file with your own copy of <code>qat verify</code>.
        {isVerified(check) && ` Verified at ${utcTime(check.atMs)} by the clock of this computer.`}
      </footer>
    </>
  )
}

function badgeOf(check: Check | undefined): [state: string, tone: Tone, label: string] {
  if (isVerified(check)) {
    const hidden = check.answer?.notShown
    if (hidden) return ['partial', 'warn', `Verified; ${count(hidden, 'entry', 'entries')} not shown`]
    if (check.warnings.some(({ code }) => code !== 'time-stamp-not-checked'))
      return ['partial', 'warn', 'Verified, with a warning']
    return ['verified', 'verified', 'Verified in this browser']
  }
  switch (check?.state) {
    case 'running':
      return ['open', 'pending', 'Verifying …']
    case 'passed':
      return ['open', 'warn', 'One step left']
    case 'failed':
      return ['false', 'bad', 'Invalid proof']
    default:
      return ['open', 'neutral', 'Not verified']
  }
}

/** Paper has no pager, so all events that match the search are listed while the page is printed. */
function usePrinting({ view: { listing }, send }: Props): () => void {
  const [isWanted, setWanted] = useState(false)
  const list = (limit: number) => send({ kind: 'list', search: listing?.search ?? '', offset: 0, limit })
  useEffect(() => {
    if (!isWanted || !listing || listing.rows.length < listing.total) return
    setWanted(false)
    addEventListener('afterprint', () => list(PAGE_ROWS), { once: true })
    window.print()
  }, [isWanted, listing])
  return () => {
    setWanted(true)
    list(Math.max(PAGE_ROWS, listing?.total ?? 0))
  }
}

function Choose({ onFiles }: { readonly onFiles: (files: File[]) => void }) {
  return (
    <Card>
      <div class="empty">
        <Icon name="shield" />
        <strong>Drop a proof anywhere on this page</strong>
        <p>
          It takes an .html or .zip file of <code>qat prove</code>, or all files of a proof's directory. The
          proof is verified in this browser, and is not uploaded.
        </p>
        <FileButton id="proof-file" label="Choose a proof" isMain isMultiple onFiles={onFiles} />
      </div>
    </Card>
  )
}

function Meaning({ proof: { range, inquiry, lacksRecords } }: { readonly proof: ProofSummary }) {
  return (
    <div id="meaning" class="pair">
      <Card title="What this proves">
        <ul>
          <li>
            The ledger has exactly these entries at these positions. Nothing before them can be changed
            unnoticed.
          </li>
          <li>
            A quorum of the validators in your trust policy signed this with ML-DSA (FIPS 204), a post-quantum
            signature.
          </li>
          {!lacksRecords && <li>The submitters named above signed these entries.</li>}
          {inquiry && <li>In this period, the ledger recorded no other entry that answers the question.</li>}
        </ul>
      </Card>
      <Card title="What it does not prove">
        <ul>
          <li>That the events are true. It proves what was reported, by whom, and when it was recorded.</li>
          <li>
            That the names and teams of the submitters were their latest ones. The sender chose the records.
          </li>
          <li>
            {inquiry
              ? 'That every event was reported to the ledger. An event that was recorded late belongs to the later period.'
              : range
                ? `That there are no entries before index ${range[0]} or after ${range[1]}. Between them, none is missing.`
                : 'That there are no other entries. The sender chose which ones to prove.'}
          </li>
        </ul>
      </Card>
    </div>
  )
}
