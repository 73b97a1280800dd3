/** What the parts of this feature share. They use no disk or socket of their own, so the simulator can run them. */
import type { Kernel } from '../../kernel/kernel.ts'
import type { Directory } from './directory.ts'

export const NAME = 'completeness'

export interface Ports
  extends Pick<Kernel, 'name' | 'ledger' | 'clock' | 'logger' | 'outbox' | 'epochs' | 'askPeer' | 'sources'> {
  readonly reader: Pick<Kernel['reader'], 'view' | 'query' | 'block'>
  readonly directory: Directory
}
