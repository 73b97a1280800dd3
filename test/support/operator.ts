/**
 * Somebody who gets an alert, and does what docs/operations/runbooks.md says about it. The commands are those of the page: one that
 * is not there fails the test.
 */
import assert from 'node:assert/strict'
import { chmod, mkdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { RuleName } from '../../node/features/alerts/rules.ts'
import { type Ended, QAT, run } from '../cli/run-qat.ts'
import { until } from './cluster.ts'

/** What the suites `links` and `sources` of test/runbooks/ cause. The suite `cluster` causes all others. */
export const LINK_ALERTS = ['qkd-errors', 'qkd-keys'] as const
export const MIRROR_ALERTS = ['mirror-behind', 'mirror-differs'] as const
export const SOURCE_ALERTS = [
  'cloud-log',
  'log-rewritten',
  'source-stalled',
  'source-silent',
  'unusual-rate',
  'unusual-hour',
  'unusual-actor',
] as const

/** Nodes judge every three seconds. */
const LOOK_MS = 3_000

const operations = await readFile(new URL('../../docs/operations/runbooks.md', import.meta.url), 'utf8')

const anchorOf = (title: string) =>
  title
    .toLowerCase()
    .replace(/[^\w -]/g, '')
    .replaceAll(' ', '-')

async function chapterOf(file: string | undefined, anchor: string | undefined): Promise<string> {
  const page = file
    ? await readFile(new URL(`../../docs/operations/${file}`, import.meta.url), 'utf8')
    : operations
  if (anchor === undefined) return page
  const chapter = page.split(/^##+ /m).find((text) => anchorOf(text.split('\n')[0]!) === anchor)
  assert.ok(chapter, `There is no chapter ${anchor}`)
  return chapter
}

/** What the guide says about an alert: its row in a table, and the chapters to which this links. */
export async function runbookOf(alert: string): Promise<string> {
  const row = operations.split('\n').find((line) => line.startsWith('|') && line.includes(`\`${alert}\``))
  assert.ok(row, `docs/operations/runbooks.md has no row for ${alert}`)
  const linked = [...row.matchAll(/\]\(([\w./-]+\.md)?(?:#([\w-]+))?\)/g)].map(([, file, anchor]) =>
    chapterOf(file, anchor),
  )
  return [row, ...(await Promise.all(linked))].join('\n')
}

type Texts = Readonly<Record<string, string>>

interface Reading {
  /** What the page only has an example or a word in capitals for, and what that is here. */
  readonly here?: Texts
  readonly env?: Texts
  /** The exit code. */
  readonly code?: number
}

export class Operator {
  readonly #folder: string
  readonly #env: () => Texts

  private constructor(folder: string, env: () => Texts) {
    this.#folder = folder
    this.#env = env
  }

  /** @param folder in which the commands run. It gets a folder `bin` with `qat` */
  static async at(folder: string, env: () => Texts): Promise<Operator> {
    const program = join(folder, 'bin', 'qat')
    await mkdir(join(folder, 'bin'))
    await writeFile(program, `#!/bin/sh\nexec '${process.execPath}' '${QAT}' "$@"\n`)
    await chmod(program, 0o755)
    return new Operator(folder, env)
  }

  shell(line: string, env: Texts = {}): Promise<Ended> {
    const PATH = `${join(this.#folder, 'bin')}:${process.env.PATH}`
    return run(['-c', line], { node: 'bash', cwd: this.#folder, env: { PATH, ...this.#env(), ...env } })
  }

  /** Returns what it prints. */
  async succeed(line: string, env?: Texts): Promise<string> {
    return this.#expect(0, line, env)
  }

  /** Runs a command of the alert's runbook, and returns what it prints. */
  async follow(alert: string, line: string, reading?: Reading): Promise<string> {
    assert.ok((await runbookOf(alert)).includes(line), `The runbook of ${alert} does not say: ${line}`)
    return this.#read(line, reading)
  }

  /** Runs a command of a chapter in docs/operations, such as `recovery.md#a-disk-is-lost`, and returns what it prints. */
  async followChapter(link: string, line: string, reading?: Reading): Promise<string> {
    const [file, anchor] = link.split('#')
    assert.ok((await chapterOf(file, anchor)).includes(line), `${link} does not say: ${line}`)
    return this.#read(line, reading)
  }

  /** Waits until `qat alerts` lists all of these rules, or none of them any more. */
  async untilListed(rules: readonly RuleName[], expected: boolean, timeoutMs: number): Promise<void> {
    let wrong = rules
    const check = async () => {
      const { code, json } = await this.shell('qat alerts --json')
      const open = code === 0 ? json().map(({ rule }) => rule) : undefined
      wrong = rules.filter((rule) => open?.includes(rule) !== expected)
      if (wrong.length > 0) await sleep(LOOK_MS)
      return wrong.length === 0
    }
    await until(check, timeoutMs).catch(() =>
      assert.fail(`${expected ? 'Not open' : 'Still open'}: ${wrong.join(', ')}`),
    )
  }

  /** The id of the open alert of a rule. */
  async alertOf(rule: RuleName): Promise<string> {
    const open = (await this.shell('qat alerts --json')).json()
    return String(open.find((alert) => alert.rule === rule)?.id)
  }

  #read(line: string, { here = {}, env, code = 0 }: Reading = {}): Promise<string> {
    const own = Object.entries(here).reduce((text, [there, value]) => text.replace(there, value), line)
    return this.#expect(code, own, env)
  }

  async #expect(expected: number, line: string, env?: Texts): Promise<string> {
    const { code, stdout, stderr } = await this.shell(line, env)
    // 7: "qat status" has found that entries do not become final.
    const isExpected = code === expected || (code === 7 && line.startsWith('qat status'))
    assert.ok(isExpected, `${line}\nended with ${code}\n${stdout}${stderr}`)
    return stdout
  }
}
