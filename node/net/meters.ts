/** Metrics of the connections between members. */
import type { Meters } from '../platform/metrics.ts'

export function networkMeters({ counter }: Meters) {
  return {
    refusedPeers: counter('refused_peers_total', 'Connections refused because the peer is not a member'),
    halfOpenClosed: counter(
      'half_open_closed_total',
      'Inbound connections closed before the peer authenticated: silent, slow or too many',
    ),
    misbehaviour: counter('peer_misbehaviour_total', 'Protocol violations by member and code', [
      'peer',
      'code',
    ]),
    sentFrames: counter(
      'sent_frames_total',
      'Frames sent to members: consensus messages, entries and cosignatures',
    ),
    droppedFrames: counter(
      'dropped_frames_total',
      'Frames not sent because the peer was absent or its queue was full',
      ['peer'],
    ),
  }
}
