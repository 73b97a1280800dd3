/** Metrics of ordering, finality and submissions. */
import type { StepListener } from '../../kernel/steps.ts'
import type { Meters } from '../../platform/metrics.ts'
import { CertificateWait } from './certificate-wait.ts'

export type LedgerMeters = ReturnType<typeof ledgerMeters>

/** @param steps is told about the steps of entries, if somebody traces them */
export function ledgerMeters({ counter, gauge, seconds }: Meters, steps?: StepListener) {
  const certifySeconds = seconds('certify', 'Time from applying a block to its checkpoint certificate')
  return {
    steps,
    certificateWait: new CertificateWait((waited) => certifySeconds.observe(waited)),
    height: gauge('height', 'Height of the newest applied block'),
    treeSize: gauge('tree_size', 'Leaves in the tree'),
    finalSize: gauge('final_size', 'Tree size of the newest certificate'),
    term: gauge('term', 'Current consensus term'),
    isLeader: gauge('is_leader', '1 while this node is the leader'),
    pending: gauge('pending_entries', 'Admitted entries that are not yet in a block'),
    peers: gauge('connected_peers', 'Connected members'),
    entriesApplied: counter('entries_applied_total', 'Entries applied'),
    blocksApplied: counter('blocks_applied_total', 'Blocks applied'),
    submissions: counter('submissions_total', 'Submissions by outcome: ok or an error code', ['outcome']),
    gossip: counter('gossip_messages_total', 'Gossip messages by topic and verdict', ['topic', 'verdict']),
    cosignatures: counter('cosignatures_total', 'Cosignatures made by this node'),
    certificates: counter('certificates_total', 'Certificates assembled or received'),
    syncedWrites: counter('synced_writes_total', "Synced writes of the ledger's store"),
    persistSeconds: seconds('persist', 'Duration of one synced write of the consensus log'),
    applySeconds: seconds('apply', 'Duration of one synced application of committed blocks'),
    orderSeconds: seconds('order', 'Time from admission to applied block, if the sender waits for it'),
    finalSeconds: seconds(
      'final',
      'Time from admission to checkpoint certificate, if the sender waits for it',
    ),
  }
}
