/** Says what to do for a node whose store may lack some of its signatures. */
import { commandsFor, FURTHER_OPTIONS, WITHOUT_ADMINS } from '../../folder/new-keys.ts'

export function newKeysText(dir: string): string {
  const { here, elsewhere } = commandsFor(dir)
  return `The store may lack some of the node's signatures,
so its old keys must not sign again. New keys are in its directory. Next:
  1. Start the node:            qat start --dir ${dir}
  2. Admit its new keys:        ${here}
     or on the admin's machine, with a copy of that file:
                                ${elsewhere}
     ${FURTHER_OPTIONS}
     Give a token of that node with --token. The second command also needs --policy FILE, unless the policy is pinned.
The node votes and cosigns again, with the new keys, when that change is final.
If too few other validators run for that, its "qat status" says what to do.
${WITHOUT_ADMINS}`
}

/** For a node that goes on with its keys. `asked` are the validators that it must hear first. */
export function sameKeysText(dir: string, asked: readonly string[]): string {
  const how =
    asked.length > 0
      ? `The node keeps its keys. It takes part again when it has caught up and has heard from ${asked.join(', ')}.`
      : `The node keeps its keys, and asks no other validator. It continues from this
store: entries that were recorded later are lost, and their checkpoints will
contradict the new ones. If a newer backup or another node exists, restore from
that.`
  return `${how}\nNext: qat start --dir ${dir}`
}
