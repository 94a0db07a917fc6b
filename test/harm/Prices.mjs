const AS_WITHOUT_FAULT = {
  figure: "entries per call",
  reason: "calls no longer pile up or fail in the pause, so they cost as much as without a fault"
}

/**
 * The prices that were accepted since the last release. `npm run harm` prints them, and does not
 * count them as worse. Each is `{ rows, figure, upTo, reason }`: a pattern of the rows' names, the
 * name of a figure, the highest mean that is accepted for it, and what users get in return.
 */
export const PRICES = [
  { rows: /disk pauses 4 s.*BullMQ/, upTo: 12.5, ...AS_WITHOUT_FAULT },
  { rows: /disk pauses 35 s.*connect: script$/, upTo: 2.8, ...AS_WITHOUT_FAULT }
]
