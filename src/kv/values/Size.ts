/**
 * Estimates the memory usage of the store. The estimate depends only on the contents of the store,
 * so that all replicas get the same result.
 */
import * as Levels from "../../contract/Levels.ts"

/** The estimated memory usage of a key. Each type adds that of its value (`ValueType.sizeOf`). */
export interface Account {
  /** Memory for each key, besides the bytes of its name and its value. */
  readonly keyBytes: number
  readonly ttlBytes: number
}

/**
 * The estimate below feature level `Levels.RECORD_SIZES`. Versions of raftcache that support only
 * these lower levels store each key as JavaScript objects, which take this much memory.
 */
export const ofObjects: Account = { keyBytes: 120, ttlBytes: 70 }

/**
 * The estimate from feature level `Levels.RECORD_SIZES` on: the memory that the records of keys
 * take (store/KeyRecord.ts), as measured by `npm run bench -- size`.
 */
export const ofRecords: Account = { keyBytes: 48, ttlBytes: 40 }

export const accounts: ReadonlyArray<Account> = [ofObjects, ofRecords]

export const accountAt = (featureLevel: number): Account =>
  featureLevel < Levels.RECORD_SIZES ? ofObjects : ofRecords

/** The estimated memory usage of a key, without its value. */
export const ofKey = (account: Account, nameBytes: number, hasTtl: boolean): number =>
  account.keyBytes + nameBytes + (hasTtl ? account.ttlBytes : 0)
