/** The badge, and the dialog in which the reader confirms the trust policy of the ledger. */

import { signal } from '@preact/signals'
import { useEffect, useRef, useState } from 'preact/hooks'
import { utf8 } from '../../../../src/bytes.ts'
import { aged, asOfSentence } from '../../../../src/light/view-age.ts'
import { fileHashOf, inGroups } from '../../../../src/notes/fingerprint.ts'
import { cleanPolicy } from '../../../platform/policy-file.ts'
import { Dialog, Icon, Notice, Problem } from '../components/index.ts'
import { useLoaded } from '../components/use-loaded.ts'
import { save } from '../ledger/save.ts'
import { count, visible } from '../parts/format.ts'
import { route } from '../parts/route.ts'
import {
  ask,
  badge,
  earlierLedger,
  forgetTrust,
  isBehind,
  offered,
  refuted,
  trusted,
  trustPolicy,
  verifiedAge,
  verifiedSize,
} from '../verifier/trust.ts'

const isOpen = signal(false)
const close = () => {
  isOpen.value = false
}

export function Badge() {
  const { state, text } = badge.value
  const tone = state === 'verified' ? state : state === 'false' ? 'bad' : 'pending'
  return (
    <button
      type="button"
      class="badge"
      data-state={state}
      data-tone={tone}
      onClick={() => (isOpen.value = true)}
    >
      <Icon name={tone} />
      {text}
    </button>
  )
}

export function TrustDialog() {
  useEffect(close, [route.value])
  if (!isOpen.value) return null
  return refuted.value ? <Refuted /> : trusted.value ? <Trusting /> : <Choosing />
}

function Choosing() {
  const [problem, setProblem] = useState<string>()
  const file = useRef<HTMLInputElement>(null)
  const trust = (policy: string | Promise<string>) =>
    Promise.resolve(policy)
      .then(trustPolicy)
      .then(close, (error) => setProblem(error.message))
  return (
    <Dialog title="Verify this ledger in your browser" onClose={close}>
      {earlierLedger.value !== undefined && (
        <Problem>
          This node serves a different ledger than before. At this address you trusted{' '}
          {visible(earlierLedger.value)}. Ask an administrator why before you trust this one.
        </Problem>
      )}
      <p>
        So far, these pages show what the node claims. Confirm the ledger's trust policy once, and this
        browser checks the validators' signatures and the entries itself.
      </p>
      {offered.value && <Fingerprint key={offered.value} policy={offered.value} />}
      <p>
        Compare all of it with the fingerprint from an administrator of the ledger, or with the one that was
        printed when you created it. Anyone can create a ledger with the same name.
      </p>
      {problem && <Problem>{problem}</Problem>}
      <p class="actions">
        <button
          type="button"
          class="main"
          disabled={offered.value === undefined}
          onClick={() => offered.value !== undefined && trust(offered.value)}
        >
          It is the same fingerprint
        </button>
        <button type="button" onClick={() => file.current!.click()}>
          Choose a policy file
        </button>
        <input
          ref={file}
          type="file"
          hidden
          onChange={({ currentTarget }) =>
            trust(currentTarget.files![0]!.arrayBuffer().then((saved) => cleanPolicy(new Uint8Array(saved))))
          }
        />
      </p>
    </Dialog>
  )
}

function Fingerprint({ policy }: { readonly policy: string }) {
  const { value } = useLoaded(() => ask({ kind: 'fingerprint', policy }).then(inGroups), [policy])
  const fileHash = fileHashOf(utf8(policy))
  return (
    <>
      <p class="muted">Fingerprint of the ledger, as this node shows it:</p>
      <p class="fingerprint">{value ?? '…'}</p>
      {value && value !== fileHash && (
        <p class="muted">SHA-256 of the policy file, with any witnesses: {fileHash}</p>
      )}
    </>
  )
}

function Trusting() {
  if (verifiedSize.value === 0 && !isBehind.value) {
    return (
      <Dialog title="Verifying" onClose={close}>
        <p>This browser has a trust policy, and is waiting for a checkpoint from the node.</p>
        <p class="actions">
          <Forget />
        </p>
      </Dialog>
    )
  }
  const age = verifiedAge.value && aged(verifiedAge.value, Date.now())
  return (
    <Dialog title="Verified by this browser" onClose={close}>
      <Notice tone={isBehind.value ? 'pending' : 'verified'}>
        This browser has verified a checkpoint of {count(verifiedSize.value, 'record')}: a quorum of
        validators signed it, and it extends every checkpoint that this browser saw before.{' '}
        {age && asOfSentence(age)}
      </Notice>
      {isBehind.value && (
        <Problem>
          The node proves fewer records than it should have. It is catching up, or it withholds the newest
          ones. Compare it with another node.
        </Problem>
      )}
      <p>
        A green mark beside an entry means that the entry is in that checkpoint. Counts, alerts and the state
        of the network are reported by the node, and are never green.
      </p>
      <Fingerprint policy={trusted.value!.policy} />
      <p class="actions">
        <Forget />
      </p>
    </Dialog>
  )
}

function Refuted() {
  const { reason, evidence } = refuted.value!
  const saveAll = () => {
    for (const [i, text] of evidence.entries()) save(`split-view-${i + 1}.json`, 'application/json', text)
  }
  return (
    <Dialog title="Verification failed" onClose={close}>
      <Problem>{reason}</Problem>
      <p>Do not rely on what this node shows. Compare it with another node, and tell an administrator.</p>
      <p class="actions">
        {evidence.length > 0 && (
          <button type="button" class="main" onClick={saveAll}>
            Save the equivocation proof against {count(evidence.length, 'validator')}
          </button>
        )}
        <Forget />
      </p>
    </Dialog>
  )
}

function Forget() {
  return (
    <button type="button" onClick={() => void forgetTrust()}>
      Choose another trust policy
    </button>
  )
}
