/** The phases of a client connection (Connection.ts). Only an `Open` one accepts requests. */

export type Phase =
  | "Open"
  /** The connection closes once all accepted requests are answered. */
  | "Draining"
  /** New requests are left unanswered, for the client to send elsewhere. */
  | "Dismissed"
  /** Dismissed and draining: the connection closes only its own side. */
  | "DismissedAndDraining"
  | "Closed"

export const drain = (phase: Phase): Phase =>
  phase === "Open" ? "Draining" : phase === "Dismissed" ? "DismissedAndDraining" : phase

export const dismiss = (phase: Phase): Phase =>
  phase === "Open" ? "Dismissed" : phase === "Draining" ? "DismissedAndDraining" : phase

export const isDismissed = (phase: Phase): boolean =>
  phase === "Dismissed" || phase === "DismissedAndDraining"

export const isDraining = (phase: Phase): boolean =>
  phase === "Draining" || phase === "DismissedAndDraining"
