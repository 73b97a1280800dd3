/** The one step that only the reader can take: to say which ledger to trust. */
import { useState } from 'preact/hooks'
import { utf8 } from '../../../src/bytes.ts'
import { Card } from '../dashboard/components/card.tsx'
import { FileButton } from './file-button.tsx'
import { type Check, isVerified, type ProofSummary, type Request } from './messages.ts'

interface Props {
  readonly proof: ProofSummary
  readonly check: Check | undefined
  readonly send: (request: Request) => void
}

export function TrustStep({ proof, check, send }: Props) {
  const [pasted, setPasted] = useState<string>()
  const isDecided = check?.state === 'running' ? check.by !== 'enclosed' : isVerified(check)
  const isInvalid = check?.state === 'failed'
  const mayConfirm = proof.fingerprint !== undefined && !isDecided && !isInvalid
  const paste = (event: Event) => {
    event.preventDefault()
    send({ kind: 'policy', policy: utf8(pasted!) })
  }
  const choose = async ([file]: File[]) =>
    send({ kind: 'policy', policy: new Uint8Array(await file!.arrayBuffer()) })
  return (
    <Card
      title={mayConfirm ? "Confirm the ledger's fingerprint" : 'Trust policy'}
      class={isDecided || isInvalid ? '' : 'next'}
    >
      {mayConfirm && (
        <>
          <p>
            Ask an operator whom you trust, not the sender of this file, for the fingerprint.{' '}
            <code>qat status</code> prints it. Compare all of it. If it differs, ask for the policy file
            instead: the proof may be from a time with other validators.
          </p>
          <Fingerprint id="fingerprint" of={proof.fingerprint} />
          {proof.fileHash && (
            <p class="muted">SHA-256 of the policy file, with any witnesses: {proof.fileHash}</p>
          )}
          <p class="actions">
            <button
              id="policy-embedded"
              type="button"
              class="main"
              onClick={() => send({ kind: 'confirm', proof: proof.number })}
            >
              The fingerprint matches
            </button>
          </p>
        </>
      )}
      {isVerified(check) && (
        <>
          <p>The proof was verified with the trust policy that has this SHA-256:</p>
          <Fingerprint id="used-policy" of={check.policyHash} />
        </>
      )}
      {isDecided && !isVerified(check) && <p>The result appears when all entries are checked.</p>}
      {!mayConfirm && !isDecided && (
        <p>
          The trust policy lists the ledger's validators. Get it from an operator whom you trust, not from the
          sender of this file.
        </p>
      )}
      <p class="actions">
        {mayConfirm && <span class="muted">Or:</span>}
        <FileButton
          id="policy-file"
          label={isDecided ? 'Choose another policy file' : 'Choose a policy file'}
          onFiles={choose}
        />
        <button id="policy-paste" type="button" class="hint" onClick={() => setPasted(pasted ?? '')}>
          Paste a policy
        </button>
      </p>
      {pasted !== undefined && (
        <form id="paste-form" onSubmit={paste}>
          <textarea
            id="policy-text"
            aria-label="Text of your trust policy"
            rows={5}
            spellcheck={false}
            value={pasted}
            onInput={({ currentTarget }) => setPasted(currentTarget.value)}
          />
          <button type="submit">Verify with this policy</button>
        </form>
      )}
    </Card>
  )
}

function Fingerprint({ id, of }: { readonly id: string; readonly of: string }) {
  return (
    <p id={id} class="fingerprint">
      {of}
    </p>
  )
}
