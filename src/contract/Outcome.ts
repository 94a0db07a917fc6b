/**
 * The reply to a `Once` (ClientCommand.ts). It is encoded as a bulk (replies/EncodedReply.ts),
 * and snapshots contain it, so the order of the cases in `layout` must never change.
 */
import * as Layout from "../base/bytes/Layout.js"
import { BULK } from "./replies/EncodedReply.js"

/** The command was applied, by this entry or by an earlier one. */
export interface Applied {
  readonly _tag: "Applied"
  /** Index of the entry that applied it. */
  readonly index: number
  /** The revision of the first watched key if the condition of a transaction failed, else 0. */
  readonly revision: number
  /** Its encoded reply. Undefined if that was too long to keep: the command has still run. */
  readonly reply: Uint8Array | undefined
}

export type Outcome =
  | Applied
  /** The sequence number was given up. Its command was not applied, and never will be. */
  | { readonly _tag: "Skipped" }
  /** The sequence number has been used, but the table does not know any more to what effect. */
  | { readonly _tag: "Forgotten" }
  /** Not applied, because an earlier sequence number is missing. Send both again, in order. */
  | { readonly _tag: "Gap" }
  /**
   * The row has ended, or the secret is wrong. This entry applied nothing, and no later one will.
   * An earlier copy of the write may have been applied.
   */
  | { readonly _tag: "UnknownClient" }

/** An encoded reply is never empty, so no bytes stand for none. */
const reply: Layout.Layout<Uint8Array | undefined> = {
  write: (value, fields) => void fields.push(value ?? ""),
  read: (reader) => {
    const value = reader.bytes()
    return value.length > 0 ? value : undefined
  }
}

const layout = Layout.union<Outcome>({
  Applied: { index: Layout.number, revision: Layout.number, reply },
  Skipped: {},
  Forgotten: {},
  Gap: {},
  UnknownClient: {}
})

export const encode = (outcome: Outcome): Uint8Array => Layout.encode(BULK, layout, outcome)

/**
 * Never throws. Returns undefined for any other reply, such as the error of a cluster whose feature
 * level is too low. `reply` is a view of `encoded`.
 */
export const decode = (encoded: Uint8Array): Outcome | undefined =>
  Layout.decode(BULK, layout, encoded)
