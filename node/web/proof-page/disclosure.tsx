/** Takes the disclosure of a proof's encrypted values, and the id of the person whom its pseudonyms should name. */
import { useState } from 'preact/hooks'
import { pseudonymOf } from '../../../src/ledger/pseudonym.ts'
import { Card } from '../dashboard/components/card.tsx'
import { count, visible } from '../dashboard/parts/format.ts'
import type { Encrypted } from './event-rows.ts'
import { FileButton } from './file-button.tsx'
import type { ProofSummary, Request } from './messages.ts'

interface Props {
  readonly encrypted: Encrypted
  /** Only of a verified list with events: an invented pseudonym has an empty list, too. */
  readonly inquiry: ProofSummary['inquiry']
  readonly send: (request: Request) => void
}

export function DisclosureCard({ encrypted: { values, disclosed, salts }, inquiry, send }: Props) {
  const onFiles = (files: File[]) => send({ kind: 'disclosure', file: files[0]! })
  return (
    <Card
      title="Encrypted values"
      actions={<FileButton id="disclosure-file" label="Choose the disclosure" onFiles={onFiles} />}
    >
      <p id="disclosed">
        The events have {count(values, 'encrypted value')}.{' '}
        {disclosed === 0
          ? 'To read them, choose the disclosure that came with this proof. It stays in this browser. After an erasure, nobody can make a new one.'
          : `The disclosure shows ${disclosed === values ? 'all' : `only ${disclosed.toLocaleString()}`} of them, and each matches its event.`}
      </p>
      {inquiry && salts.length > 0 && (
        <Person salts={salts} subjects={inquiry.questions.map(({ subject }) => subject)} />
      )}
    </Card>
  )
}

interface PersonProps {
  readonly salts: readonly string[]
  readonly subjects: readonly (string | undefined)[]
}

function Person({ salts, subjects }: PersonProps) {
  const [id, setId] = useState('')
  const own = salts.map((salt) => pseudonymOf(salt, id))
  const isTheirs =
    own.every((each) => subjects.includes(each)) && subjects.every((each = '') => own.includes(each))
  return (
    <p>
      <label>
        The person's id{' '}
        <input
          id="person"
          autocomplete="off"
          onInput={({ currentTarget: { value } }) => setId(value.trim().toWellFormed())}
        />
      </label>{' '}
      <span id="whose" role="status" data-state={id !== '' && !isTheirs ? 'bad' : undefined}>
        {id === ''
          ? 'Enter it to check whose list this is.'
          : `This is ${isTheirs ? '' : 'not '}the list for “${visible(id)}”.`}
      </span>
    </p>
  )
}
