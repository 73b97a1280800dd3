/** The alerts of the ledger, as the node lists them. */
import { signal } from '@preact/signals'
import type { AlertList } from '../../../features/alerts/methods.ts'
import { tick } from '../ledger/live.ts'
import { call } from '../ledger/rpc.ts'

/** Undefined until the node has answered. */
export const alerts = signal<AlertList | undefined>(undefined)
/** Why the node does not list them. */
export const alertsProblem = signal<string | undefined>(undefined)

export async function loadAlerts(): Promise<void> {
  alerts.value = await call('alerts.list')
  alertsProblem.value = undefined
}

/** Loads them now and with each refresh, even if the ledger has not grown: a stall is an alert, too. */
export function watchAlerts(): void {
  tick.subscribe(() => {
    loadAlerts().catch((error: Error) => {
      alertsProblem.value = error.message
    })
  })
}
