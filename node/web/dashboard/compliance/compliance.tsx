/** Compliance: choose a framework and a period, and get the report of `qat report`, made in this browser. */
import { useEffect, useState } from 'preact/hooks'
import { builtInMap, CONTROL_MAPS, type Framework } from '../../../features/reports/controls/control-maps.ts'
import { SAMPLE_SIZE, SAMPLE_SIZE_MAX } from '../../../features/reports/populations/sampling.ts'
import { Card, Notice, PageHeader, Problem } from '../components/index.ts'
import { access, may } from '../ledger/access.ts'
import { visible } from '../parts/format.ts'
import { linkTo, route } from '../parts/route.ts'
import { isBehind, refuted, trusted, verifiedSize } from '../verifier/trust.ts'
import { type Choice, defaultChoice, normalized, rangeOf, readChoice, samplingOf } from './choice.ts'
import { Controls } from './controls.tsx'
import { cancelJob, type Job, job, startJob } from './job.ts'
import { Results } from './results.tsx'

export function Compliance() {
  const { query } = route.value
  const read = readChoice(query, Date.now())
  const isValid = typeof read !== 'string'
  const choice = isValid ? read : defaultChoice(Date.now())
  const address = linkTo(['compliance'], choice)
  const [draft, setDraft] = useState(choice)
  useEffect(() => setDraft(choice), [address])

  const isAllowed = may('read-all') && !refuted.value
  const isReady = isAllowed && verifiedSize.value > 0 && !isBehind.value
  const start = () =>
    startJob(address, {
      framework: choice.framework,
      ...rangeOf(choice),
      sampling: samplingOf(choice),
      trusted: trusted.value!,
    })
  // Reading the whole period is costly and may be recorded, so only an address that names a report starts one.
  const isAsked = isValid && query.has('framework')
  const current = isValid && job.value?.key === address ? job.value : undefined
  useEffect(() => {
    if (isAsked && isReady && !current) start()
  }, [address, isAsked, isReady])

  const submit = (event: SubmitEvent) => {
    event.preventDefault()
    const next = linkTo(['compliance'], normalized(draft))
    location.hash = next
    if (next === address && isReady) start()
  }
  const set = (name: keyof Choice) => (event: Event) => {
    const { value } = event.currentTarget as HTMLInputElement
    setDraft((before) => ({ ...before, [name]: value }))
  }
  const report = current?.state === 'done' ? current.report : undefined
  return (
    <>
      <PageHeader
        title="Compliance"
        note="What the ledger shows for each control, and what to give the auditor."
      />
      <form class="report-form" onSubmit={submit}>
        <label>
          Framework
          <select name="framework" value={draft.framework} onInput={set('framework')}>
            {(Object.keys(CONTROL_MAPS) as Framework[]).map((name) => (
              <option key={name} value={name}>
                {builtInMap(name).framework}
              </option>
            ))}
          </select>
        </label>
        <label>
          First day (UTC)
          <input name="from" type="date" required value={draft.from} onInput={set('from')} />
        </label>
        <label>
          Last day (UTC)
          <input name="to" type="date" required min={draft.from} value={draft.to} onInput={set('to')} />
        </label>
        <label>
          Auditor's seed
          <input name="seed" placeholder="No sample" value={draft.seed ?? ''} onInput={set('seed')} />
        </label>
        {draft.seed && (
          <label>
            Sample size
            <input
              name="sample"
              type="number"
              min={1}
              max={SAMPLE_SIZE_MAX}
              placeholder={String(SAMPLE_SIZE)}
              value={draft.sample ?? ''}
              onInput={set('sample')}
            />
          </label>
        )}
        <button type="submit" class={report ? undefined : 'main'} disabled={!isAllowed}>
          Make report
        </button>
      </form>
      {isValid ? <State job={current} /> : <Problem>{read}</Problem>}
      {report ? <Results report={report} choice={choice} /> : <Controls choice={draft} />}
    </>
  )
}

/** Why there is no report, or how far it is. */
function State({ job }: { readonly job: Job | undefined }) {
  if (!may('read-all')) {
    return (
      <Notice tone="warn">
        <strong>You cannot make a report.</strong>{' '}
        {access.value
          ? 'Your token reads only a part of the ledger, so a report could miss exceptions. Sign in as an auditor, or with a token that is not limited to some sources or types.'
          : 'The node has not said what you may read. Reload the page.'}
      </Notice>
    )
  }
  if (refuted.value)
    return <Problem>There is no report, because what this node sent is not valid. Use another node.</Problem>
  if (!trusted.value) {
    return (
      <Notice tone="info">
        A report counts only entries that this browser has verified, so it needs the ledger's trust policy.{' '}
        <button type="button" onClick={() => document.querySelector<HTMLElement>('.badge')?.click()}>
          Confirm the trust policy
        </button>
      </Notice>
    )
  }
  if (isBehind.value)
    return (
      <Problem>
        This node is behind, so a report could miss the newest entries. Wait, or use another node.
      </Problem>
    )
  switch (job?.state) {
    case 'running':
      return (
        <Card class="report-progress">
          <span role="status">{job.step} …</span>
          {/* The key makes a new element, because a progress bar cannot return to having no value. */}
          <progress key={job.step} aria-label={job.step} value={job.share} />
          <button type="button" onClick={() => cancelJob(job.key)}>
            Cancel
          </button>
        </Card>
      )
    case 'failed':
      return (
        <Problem>
          <strong>The report could not be made.</strong> {visible(job.problem)} No control was evaluated. Try
          again, or use another node.
        </Problem>
      )
    case 'cancelled':
      return (
        <Notice tone="neutral" role="status">
          The report was cancelled. No control was evaluated.
        </Notice>
      )
    default:
      return verifiedSize.value > 0 ? null : (
        <Notice tone="pending">Waiting for the ledger to be verified …</Notice>
      )
  }
}
