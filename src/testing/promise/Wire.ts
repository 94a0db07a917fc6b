/** One end of a simulated TCP connection. Texts have one character for each byte. */

export interface Wire {
  /** Calls `taken` when there is room for more. */
  readonly write: (text: string, taken: () => void) => void
  readonly end: () => void
  readonly close: (isReset: boolean) => void
  /** While this end does not read, the other one runs out of room. */
  readonly setPaused?: (isPaused: boolean) => void
}

/** Each is called in a turn of the process. `failed` gets the code of a system error. */
export interface WireHandlers {
  readonly connected: () => void
  readonly received: (text: string) => void
  readonly ended: () => void
  readonly failed: (call: string, code: string) => void
}

export type Open = (handlers: WireHandlers) => Wire

export const NO_WIRE: Wire = { write: () => {}, end: () => {}, close: () => {} }
