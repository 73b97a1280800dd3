/** Encodes a consensus message once for all its recipients. They then share one copy of a block in their send queues. */
import type { Message } from '../../../consensus/messages.ts'
import { encodeMessage } from '../../../consensus/wire.ts'

/** Like `encodeMessage`, but returns the same bytes if a message is repeated. They must not be changed. */
export function broadcastEncoder(): (message: Message) => Uint8Array {
  let last: { readonly message: Message; readonly bytes: Uint8Array } | undefined
  return (message) => {
    if (!last || !isRepeated(last.message, message)) last = { message, bytes: encodeMessage(message) }
    return last.bytes
  }
}

/** The leader makes an append for each follower. Other broadcasts are one object. */
function isRepeated(a: Message, b: Message): boolean {
  if (a.kind !== 'append' || b.kind !== 'append') return a === b
  return (
    a.term === b.term &&
    a.prev.hash === b.prev.hash &&
    a.blocks.length === b.blocks.length &&
    a.blocks.every((block, i) => block === b.blocks[i])
  )
}
