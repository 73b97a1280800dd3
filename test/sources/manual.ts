/** The examples in the page about mappings, which the tests use as they are. */
import { readFileSync } from 'node:fs'

const PAGE = readFileSync(new URL('../../docs/integrations/json-records.md', import.meta.url), 'utf8')

export const recipe = (name: string): URL => new URL(`../../integrations/mappings/${name}`, import.meta.url)

/** The first block in this language after a heading. */
export function example(heading: string, language: string): string {
  return PAGE.split(`# ${heading}\n`)[1]!.split(`\`\`\`${language}\n`)[1]!.split('```')[0]!
}
