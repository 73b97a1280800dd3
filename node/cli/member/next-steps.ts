/** The commands that admins run next, with the options that they need to work as printed. */

import type { Asked } from '../../client/membership/api.ts'
import { pinnedPolicyOf } from '../../client/pinned-policies.ts'
import { counted, shellWord } from '../../platform/text.ts'

/** The options with which another command reaches the same node and verifies its members. It never has the token itself. */
export async function nodeFlags({ rpc, token, policy, trustNode }: Asked, ledger: string): Promise<string> {
  const flags = [`--rpc ${shellWord(rpc)}`]
  if (token !== undefined && token !== process.env.QAT_TOKEN) flags.push('--token TOKEN')
  if (trustNode) flags.push('--trust-node')
  else if (policy !== undefined) flags.push(`--policy ${shellWord(policy)}`)
  else if (!(await pinnedPolicyOf(ledger).catch(() => undefined))) flags.push('--policy POLICY')
  return flags.join(' ')
}

/** Says what the words in capitals stand for. */
export function withLegend(steps: string): string {
  const legend = [
    [/--admin-key KEY\b/, "KEY is the file with the admin's private key."],
    [
      /--policy POLICY\b/,
      "POLICY is the file with the ledger's trust policy. If it is pinned, leave the option out.",
    ],
    [/--token TOKEN\b/, 'TOKEN is a token of that node.'],
    [/--rpc URL\b/, 'URL is the address of a running node.'],
  ] as const
  return [steps, ...legend.filter(([used]) => used.test(steps)).map(([, meaning]) => meaning)].join('\n')
}

/**
 * The command that makes a change. If one key is not enough, it prepares a file instead.
 * @param words the subcommand of `qat ledger member` and its arguments
 */
export function changeCommand(
  words: readonly string[],
  adminQuorum: number,
  flags: string,
  out: string,
): string {
  const how = adminQuorum > 1 ? `--out ${shellWord(out)}` : '--admin-key KEY'
  return `qat ledger member ${words.map(shellWord).join(' ')} ${how} ${flags}`
}

/** What remains to be done with a file that lacks `missing` signatures. */
export function fileSteps(file: string, missing: number, flags: string): string {
  const submit = `  qat ledger member submit ${shellWord(file)} ${flags}`
  if (missing === 0) return withLegend(`It has enough signatures. Next:\n${submit}`)
  return withLegend(`${counted(missing, 'more admin')} must sign it, for which they need no network:
  qat ledger member sign ${shellWord(file)} --admin-key KEY
Then submit it. If the admins have signed separate copies, name all of them:
${submit}`)
}
