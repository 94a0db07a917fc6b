/**
 * One source of writes at a node, such as a connection. Its writes keep their order, but in overload
 * they may pass those of other senders (WaitingWrites.ts).
 */
export class Sender {
  /**
   * Whether it sends only as fast as it is answered. Its writes then wait for as long as the log
   * moves, and their timeout begins when they are sent. It must stay true while any write waits.
   */
  isPatient: boolean
  /** Returns what to log in place of a late write, or undefined to refuse that write. */
  substitute: ((command: Uint8Array) => Uint8Array | undefined) | undefined
  /** The node counts its writes that are not applied, and those among them that are in line. */
  pending = 0
  inLine = 0
  /** Set by the node: whether the node's queue was half full at the last write of this sender. */
  isCrowded = false

  constructor({ isPatient = false } = {}) {
    this.isPatient = isPatient
  }
}
