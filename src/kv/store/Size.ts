/**
 * Estimates the memory usage of the store. The estimate depends only on the contents of the store,
 * so that all replicas get the same result.
 */
import * as Levels from "../Levels.js"

/** The estimated memory usage of each kind of object. */
export interface Account {
  /** Memory for each key, besides the bytes of its name and its value. */
  readonly keyBytes: number
  readonly ttlBytes: number
  /** Memory for each string value, besides its bytes. */
  readonly stringBytes: number
  /** Memory for each hash, besides its fields. */
  readonly hashBytes: number
  /** Memory for each field of a hash, besides the bytes of its name and its value. */
  readonly fieldBytes: number
  readonly fieldTtlBytes: number
}

/**
 * The estimate below feature level `Levels.RECORD_SIZES`. Versions of raftcache that support only
 * these lower levels store each key as JavaScript objects, which take this much memory.
 */
export const ofObjects: Account = {
  keyBytes: 120,
  ttlBytes: 70,
  stringBytes: 215,
  hashBytes: 160,
  fieldBytes: 265,
  // Below feature level `Levels.RECORD_SIZES`, hash fields cannot have TTLs.
  fieldTtlBytes: 0
}

/**
 * The estimate from feature level `Levels.RECORD_SIZES` on: the memory that the records of keys
 * take (KeyRecord.ts), as measured by `npm run bench -- size`.
 */
export const ofRecords: Account = {
  keyBytes: 48,
  ttlBytes: 40,
  stringBytes: 0,
  hashBytes: 0,
  fieldBytes: 8,
  fieldTtlBytes: 24
}

export const accounts: ReadonlyArray<Account> = [ofObjects, ofRecords]

export const accountAt = (featureLevel: number): Account =>
  featureLevel < Levels.RECORD_SIZES ? ofObjects : ofRecords

/**
 * The estimated memory usage of a key that holds a string. `wordBytes` is the total length of its
 * name and its value.
 */
export const ofString = (account: Account, wordBytes: number, hasTtl: boolean): number =>
  account.keyBytes + account.stringBytes + wordBytes + (hasTtl ? account.ttlBytes : 0)
