/**
 * One source of writes at a node, such as a connection. Its writes keep their order, but in
 * overload they may pass those of other senders (WaitingWrites.ts).
 */
export class Sender {
  /**
   * Whether it sends only as fast as it is answered. Its writes then wait for as long as the log
   * moves. It must stay true while any write waits.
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

  /**
   * Whether the timeout of a write begins anew when the write is sent. A client with substitutes
   * has its own deadlines, and an unknown outcome would only make it send its whole window again.
   */
  get isTimedFromSending(): boolean {
    return this.isPatient || this.substitute !== undefined
  }
}
