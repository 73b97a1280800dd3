/** The files of populations and samples. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdir, writeFile } from 'node:fs/promises'
import { allFiles, populationFiles } from '../../../node/features/reports/page/population-files.ts'
import { sampleCommand } from '../../../node/features/reports/populations/sample.ts'
import { whyBadSeed } from '../../../node/features/reports/populations/sampling.ts'
import type { JsonObject } from '../../../src/json.ts'
import { scratch } from '../../cli/run-qat.ts'
import { ask, type Happened, periodOf, rowsIn } from './period.ts'

const TESTED = {
  ask: 'each',
  events: 'deployment',
  needs: 'successful test',
  link: 'subject',
  environment: 'production',
}
const deployed = (subject: string, environment = 'production'): Happened => [
  2,
  'deploy',
  { subject, data: { environment } },
]
const filesOf = (answer, proved?, rowsMax?: number) =>
  populationFiles([{ number: 'CC8.1', answers: [answer] }], proved, rowsMax).get(answer)!

describe('the population of a question', () => {
  const { path } = scratch()
  const period = periodOf(
    [1, 'test.passed', { subject: '1.10' }],
    ...['1.10', '=1+1', 'Größe\n"entry-0","exception"'].map((subject) => deployed(subject)),
    ...Array.from({ length: 40 }, (_, i) => deployed(`web@${i}`, i % 4 ? 'production' : 'staging')),
    [300, 'deploy'],
  )

  it('has every item of the period, with its result and with what the evidence proves of it', () => {
    const proved = { entries: new Map([0, 1].map((index) => [index, ''])), listed: new Set([1, 2]) }
    const { files, items, shown } = filesOf(ask(TESTED, period), proved)
    const rows = rowsIn(files[0]!.bytes)
    assert.deepEqual([files[0]!.path, rows.length, items, shown], ['populations/cc8-1-q1.csv', 43, 33, 1])
    assert.deepEqual(
      rows.slice(0, 4).map((row) => [row.item, row.result, row.subject, row.evidence_entry, row.proof]),
      [
        ['entry-1', 'no exception', "'1.10", '0', 'shown'],
        ['entry-2', 'exception', "'=1+1", '', 'listed'],
        ['entry-3', 'exception', 'Größe\\u000a"entry-0","exception"', '', 'none'],
        ['entry-4', 'not counted', 'web@0', '', 'none'],
      ],
    )
    proved.entries.delete(0)
    assert.equal(filesOf(ask(TESTED, period), proved).shown, 0)
  })

  it('gives the sample that sha256sum gives, also from several files', async () => {
    const sampling = { seed: `Zoë's $HOME "%s" \\n`, size: 12 }
    const { files, sample } = filesOf(ask(TESTED, period, { sampling }), undefined, 20)
    assert.equal(files.length, 3)
    await mkdir(path('populations'))
    for (const file of files) await writeFile(path(file.path), file.bytes)
    const command = sampleCommand(
      files.map((file) => file.path),
      sampling,
    ).join('\n')
    assert.equal(
      execFileSync('sh', ['-c', command], { cwd: path('.'), encoding: 'utf8' }),
      rowsIn(sample!.files[0]!.bytes)
        .map((row) => `${row.sample_hash}  - ${row.item}\n`)
        .join(''),
    )
    assert.equal(sample!.items, 12)
  })

  it('has a row for each event that is no item, so that it can be compared with the proved list', () => {
    const cases: [JsonObject, ...Happened[]][] = [
      [TESTED, [1, 'deploy', { data: { outcome: 'skipped' } }]],
      [{ ask: 'exceptions' }, [1, 'exception.granted'], [2, 'exception.withdrawn']],
      [{ ask: 'emergencies' }, [1, 'emergency.approved']],
      [{ ask: 'running' }, [1, 'snapshot.taken']],
      [{ ask: 'unreported' }, [1, 'reconciliation.unreported'], [2, 'reconciliation.finished']],
    ]
    for (const [question, ...happened] of cases) {
      const { files } = filesOf(ask(question, periodOf(...happened, [3, 'noise'], [300, happened[0]![1]])))
      assert.deepEqual(
        rowsIn(files[0]!.bytes).map(({ type, result }) => [type, result]),
        happened.map(([, type]) => [type, 'not counted']),
      )
    }
  })

  it('names the events of one entry apart', () => {
    const events = period.events.slice(1, 4).map((event) => ({ ...event, index: 7 }))
    const { sample } = ask(
      { ask: 'list', events: 'deployment', by: 'type' },
      { ...period, events },
      { sampling: { seed: '1', size: 9 } },
    )
    assert.deepEqual(sample!.map(({ name }) => name).sort(), ['entry-7', 'entry-7-2', 'entry-7-3'])
  })

  it('has a file of its own, whatever its control is called', () => {
    const controls = ['../A 1', 'a.1', '監査'].map((number) => ({
      number,
      answers: [ask({ ask: 'log' }, periodOf())],
    }))
    assert.deepEqual(
      allFiles(populationFiles(controls, undefined)).map((file) => file.path),
      ['a-1-q1', 'a-1-q1-2', 'control-q1'].map((name) => `populations/${name}.csv`),
    )
  })

  it('takes no seed that a printed report would show differently', () => {
    for (const seed of ['', ' a', 'a\r', 'a  b', 'a\u200b', 'a\u00a0b', 'a'.repeat(201)])
      assert.ok(whyBadSeed(seed), seed)
    assert.equal(whyBadSeed('Prüfung 007'), undefined)
  })
})
