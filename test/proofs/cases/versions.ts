/** Leaves and ledgers of a later protocol version (FORMATS.md, step 6 of section 9). */
import { type Case, edited, editedJson, invalid, undecided, valid, withFiles } from '../case.ts'
import {
  ada,
  bob,
  ci,
  ENTRY,
  entry,
  event,
  Ledger,
  RECORDS,
  UPDATES,
  updatesFile,
  validatorRecord,
} from '../ledger.ts'
import { broken, envelope, TYPES } from '../signing.ts'

const KNOWN = 3

const foundedUnder = (rules: number) =>
  new Ledger({
    parameters: { limits: { blockBytes: 2_097_152 + rules, blockEntries: 4_096, clockSkewMs: 10_000 } },
  })

export function* versions(): Generator<Case> {
  const unreadable = entry({ specversion: '2.0' })
  for (const rules of [KNOWN, KNOWN + 1]) {
    const [verdict, code] = rules > KNOWN ? [undecided, 'unknown-rules'] : [invalid]
    const ledger = foundedUnder(rules)
    const [plain, strange, own, foreign] = ledger.block([
      entry(),
      unreadable,
      envelope(TYPES.own('later'), {}, ci),
      envelope('application/json', event(), ci),
    ])
    const tree = ledger.tree()
    const under = `under version ${rules}`
    yield valid(`known leaf ${under}`, tree.bundle(plain!))
    yield verdict(`unreadable payload ${under}`, tree.bundle(strange!), code)
    yield undecided(`unknown record ${under}`, tree.bundle(own!), 'unknown-rules')
    yield undecided(`unknown record in a set ${under}`, tree.set([plain!, own!]), 'unknown-rules')
    yield undecided(`unknown entry ${under}`, tree.bundle(foreign!), 'unknown-rules')
    yield invalid(
      `altered type ${under}`,
      edited(tree.bundle(plain!), ENTRY, TYPES.event, TYPES.own('later')),
      'bad-inclusion',
    )
    yield invalid(
      `altered records ${under}`,
      editedJson(tree.bundle(own!), RECORDS, ({ seal }) => seal.path.reverse()),
      'bad-inclusion',
    )
    yield invalid(
      `altered certificate ${under}`,
      tree.bundle(own!, [tree.log(ada), tree.cosign(ada), broken(tree.cosign(bob))]),
      'bad-signature',
    )
    const leaf = JSON.parse(`${foundedUnder(rules + 1).leaves[0]}`)
    yield invalid(
      `altered version ${under}`,
      editedJson(tree.bundle(strange!), RECORDS, ({ genesis }) => Object.assign(genesis, { leaf })),
      'bad-inclusion',
    )

    const changed = foundedUnder(rules - 1)
    const change = changed.change({ sequence: 1, put: validatorRecord(ada), rules })
    const updates = updatesFile(changed.tree().update(change))
    const after = changed.add(unreadable)
    yield verdict(
      `unreadable payload after the change to ${rules}`,
      withFiles(changed.tree().bundle(after), { [UPDATES]: updates }),
      code,
    )
  }
}
