/** The keyboard shortcuts of the dashboard, and the dialog that lists them. */
import { signal } from '@preact/signals'
import { useLayoutEffect } from 'preact/hooks'
import { Dialog } from '../components/index.ts'
import { linkTo, route } from '../parts/route.ts'

const KEYS: Readonly<Record<string, readonly [string, () => void]>> = {
  '/': ['search', search],
  j: ['next entry of a list', () => step(1)],
  k: ['previous entry of a list', () => step(-1)],
  v: ['what this browser has verified', () => click('.badge')],
  e: ['download the proof of the entry', () => click('#evidence')],
  '?': ['this list', () => (isOpen.value = true)],
}

const isOpen = signal(false)

/** People who dictate may turn the keys off: a word that the browser hears would press many of them. */
const OFF = 'keys off'
const isOff = signal(localStorage.getItem(OFF) !== null)

function turn(isOn: boolean): void {
  isOff.value = !isOn
  if (isOn) localStorage.removeItem(OFF)
  else localStorage.setItem(OFF, '')
}

function search(): void {
  const focus = () => document.getElementById('search')?.focus()
  focus()
  if (route.value.path[0] === 'explorer') return
  // By then the explorer is drawn.
  addEventListener('hashchange', focus, { once: true })
  location.hash = linkTo(['explorer'])
}

/** Moves the focus among the entries. Enter then opens the focused one, as for any link. */
function step(by: number): void {
  const links = [...document.querySelectorAll<HTMLAnchorElement>('.entries tbody a, .list tbody a')]
  const at = links.indexOf(document.activeElement as HTMLAnchorElement)
  links[at < 0 ? 0 : at + by]?.focus()
}

function click(selector: string): void {
  document.querySelector<HTMLButtonElement>(selector)?.click()
}

function onKey(event: KeyboardEvent): void {
  const { target, key } = event
  const isTyping = target instanceof HTMLElement && target.matches('input, textarea, select')
  if (isOff.value || isTyping || event.ctrlKey || event.metaKey || event.altKey || !Object.hasOwn(KEYS, key))
    return
  event.preventDefault()
  KEYS[key]![1]()
}

export function KeysButton() {
  return (
    <button type="button" class="hint" onClick={() => (isOpen.value = true)}>
      Keyboard shortcuts
    </button>
  )
}

export function Keys() {
  // Before the first paint, so that no key is lost on a page that is visible.
  useLayoutEffect(() => {
    addEventListener('keydown', onKey)
    return () => removeEventListener('keydown', onKey)
  }, [])
  if (!isOpen.value) return null
  return (
    <Dialog title="Keyboard shortcuts" onClose={() => (isOpen.value = false)}>
      <dl>
        {Object.entries(KEYS).map(([key, [words]]) => (
          <>
            <dt>
              <kbd>{key}</kbd>
            </dt>
            <dd>{words}</dd>
          </>
        ))}
        <dt>
          <kbd>Enter</kbd>
        </dt>
        <dd>open the entry</dd>
      </dl>
      <label>
        <input
          type="checkbox"
          checked={!isOff.value}
          onChange={({ currentTarget }) => turn(currentTarget.checked)}
        />{' '}
        Use these keys
      </label>
    </Dialog>
  )
}
