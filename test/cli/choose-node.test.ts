/** Lists of addresses in QAT_RPC. */
import assert from 'node:assert/strict'
import { nodeAddresses } from '../../node/cli/choose-node.ts'

describe('a list of nodes', () => {
  const parse = nodeAddresses('QAT_RPC')

  it('may have spaces and spare commas, and a comma in a path', () => {
    for (const list of ['https://a:1, https://b:2,', ' ,https://a:1,, https://b:2/ , '])
      assert.equal(parse(list), 'https://a:1,https://b:2')
    assert.equal(parse('https://a/x,y'), 'https://a/x,y')
  })

  it('needs the scheme of each address', () => {
    for (const list of ['https://a:1, b:2', 'https://a,b', 'a:1,b:2'])
      assert.throws(() => parse(list), /Each address in QAT_RPC must begin with http/)
  })
})
