/** Writes CSV (RFC 4180) whose text a spreadsheet neither runs nor converts. */

export type CsvCell = string | number | undefined

/** Without it, Excel reads the file in the system's code page. */
const BYTE_ORDER_MARK = '\ufeff'
/** Excel's limit. It continues a longer cell in a new row. */
const CELL_LENGTH_MAX = 32_767

/** Where the list separator is a semicolon, Excel also begins a cell after one, and after a line break. */
const FORMULA = /(^|[;\r\n])(?=[^\S\r\n]*"*[=+\-@＝＋－＠])/g
/** Excel shows longer ones with an exponent. */
const PLAIN_INTEGER = /^(?:0|[1-9]\d{0,10})$/
/** The words in dates and times, such as the ticket DEC-12. */
const DATE_WORDS =
  /jan(?:uary)?|feb(?:ruary)?|mar(?:ch)?|apr(?:il)?|may|june?|july?|aug(?:ust)?|sep(?:t(?:ember)?)?|oct(?:ober)?|nov(?:ember)?|dec(?:ember)?|[ap]m$| [ap]$/gi
/** Such as 007, 1.10, 12e4567, 3-4, $5 or (5). */
const NUMERIC = /^[\s\p{Sc}(.,/-]*\p{Nd}[\p{Nd}\p{Sc}().,:/eET%+\-\s]*$/u
const CONSTANT = /^\s*(?:true|false|#n\/a|#[a-z/0]+[!?])\s*$/i

/** @param advice where the whole text is if a cell cannot hold it */
export function csvText(rows: readonly (readonly CsvCell[])[], advice: string): string {
  const truncated = `… [truncated: ${advice}]`
  const lines = rows.map((row) => `${row.map((value) => cell(value, truncated)).join(',')}\r\n`)
  return BYTE_ORDER_MARK + lines.join('')
}

/** An apostrophe keeps a spreadsheet from running or converting a text. */
function cell(value: CsvCell, truncated: string): string {
  if (typeof value !== 'string') return `"${value ?? ''}"`
  const safe = (isConverted(value) ? `'${value}` : value).replace(FORMULA, "$1'")
  const fitted =
    safe.length > CELL_LENGTH_MAX ? safe.slice(0, CELL_LENGTH_MAX - truncated.length) + truncated : safe
  return `"${fitted.replaceAll('"', '""')}"`
}

function isConverted(text: string): boolean {
  return !PLAIN_INTEGER.test(text) && (CONSTANT.test(text) || NUMERIC.test(text.replace(DATE_WORDS, ' ')))
}
