/**
 * The prices that were accepted since the last release. `npm run harm` prints them, and does not
 * count them as worse. Each is `{ rows, figure, upTo, reason }`: a pattern of the rows' names, the
 * name of a figure, the highest mean that is accepted for it, and what users get in return.
 */
export const PRICES = [
  { rows: /^all: disk pauses 7 s.*nested page$/, figure: "slowest call s", upTo: 0.6 },
  { rows: /^all: fsyncs of 900 ms.*nested page$/, figure: "slowest call s", upTo: 1.6 },
  { rows: /^all: fsyncs of 900 ms.*nested page$/, figure: "loads", upTo: 9 }
].map((price) => ({
  ...price,
  reason: "a page whose row has changed is no longer a hit, and a miss waits for the slow disks"
}))
