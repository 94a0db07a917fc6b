/** The commands by which a cluster is checked and corrected. Since `Levels.CHECKS`. */
import * as Layout from "../base/bytes/Layout.ts"

/** Changes nothing. Each node digests its replica at this entry (node/checks/Comparisons.ts). */
export interface Compare {
  readonly _tag: "Compare"
}

/** Sets the log's clock back to `millis`. The reply says by how much; 0 if it was not later. */
export interface ResetTime {
  readonly _tag: "ResetTime"
  readonly millis: number
}

export type OperatorCommand = Compare | ResetTime

const COMPARE = 24
const RESET_TIME = 25

export const { decode, encode } = Layout.kinds<OperatorCommand>({
  Compare: [COMPARE, {}],
  ResetTime: [RESET_TIME, { millis: Layout.number }]
})

export const isCompare = (encoded: Uint8Array): boolean => encoded[0] === COMPARE
