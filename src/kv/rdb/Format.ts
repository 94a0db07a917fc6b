/**
 * The numbers of RDB, the format in which Redis and Valkey write their files and the payloads of
 * DUMP (Redis's rdb.h).
 *
 * A file is a magic word and a version in nine characters, such as `REDIS0010` or `VALKEY080`, then
 * records, then `Opcode.END` and the checksum of all before it (Crc64.ts). A record begins with an
 * `Opcode`, or it is a key: the `Type` of its value, its name and the value. A payload is a `Type`,
 * a value, the version in two bytes, and the checksum. Numbers of a fixed size are little-endian,
 * except in a `Length` and in the ids of streams.
 */

export const MAGIC = "REDIS"
/**
 * Begins the files from `Version.VALKEY_9` on. In these, types and opcodes from 22 to 243 have
 * Valkey's meanings, not Redis's.
 */
export const VALKEY_MAGIC = "VALKEY"
/** The length of the magic word together with the digits of the version. */
export const HEADER_BYTES = 9
export const VERSION_BYTES = 2
export const CHECKSUM_BYTES = 8

/** Each version of the format is named after the first server that wrote it. */
export const Version = {
  REDIS_5: 9,
  REDIS_7_0: 10,
  REDIS_7_2: 11,
  REDIS_7_4: 12,
  REDIS_8_6: 13,
  REDIS_8_8: 14,
  VALKEY_9: 80
} as const

export const Type = {
  STRING: 0,
  LIST: 1,
  SET: 2,
  /** Scores are text. */
  ZSET: 3,
  HASH: 4,
  /** Scores are doubles. */
  ZSET_2: 5,
  MODULE_PRE_GA: 6,
  MODULE_2: 7,
  HASH_ZIPMAP: 9,
  LIST_ZIPLIST: 10,
  SET_INTSET: 11,
  ZSET_ZIPLIST: 12,
  HASH_ZIPLIST: 13,
  LIST_QUICKLIST: 14,
  STREAM_LISTPACKS: 15,
  HASH_LISTPACK: 16,
  ZSET_LISTPACK: 17,
  LIST_QUICKLIST_2: 18,
  /** Adds the counters from which the lag of a group follows. */
  STREAM_LISTPACKS_2: 19,
  SET_LISTPACK: 20,
  /** Adds the time at which a consumer was last active. */
  STREAM_LISTPACKS_3: 21,
  /** Valkey's hash with TTLs of fields. */
  VALKEY_HASH_2: 22,
  /** Release candidates of Redis 7.4 wrote these two: 24 and 25 without the earliest time. */
  HASH_METADATA_PRE_GA: 22,
  HASH_LISTPACK_EX_PRE_GA: 23,
  /** A hash with TTLs of fields, which are relative to the earliest. */
  HASH_METADATA: 24,
  HASH_LISTPACK_EX: 25,
  /** Adds the state of idempotent producers. */
  STREAM_LISTPACKS_4: 26,
  /** Adds the pending entries that XNACK has released. */
  STREAM_LISTPACKS_5: 27,
  ARRAY: 28
} as const

export const Opcode = {
  /** Only Redis Enterprise writes these two. Each has one length, which is not data. */
  RAM_LRU: 107,
  SLOT_NUMBER: 121,
  /** What modules attach to the next key. */
  KEY_META: 243,
  VALKEY_SLOT_IMPORT: 243,
  SLOT_INFO: 244,
  /** The text of a library of functions. */
  FUNCTION_2: 245,
  FUNCTION_PRE_GA: 246,
  MODULE_AUX: 247,
  IDLE: 248,
  FREQUENCY: 249,
  /** A name and a value that describe the file. */
  AUX: 250,
  RESIZE_DB: 251,
  EXPIRE_MILLIS: 252,
  EXPIRE_SECONDS: 253,
  SELECT_DB: 254,
  END: 255
} as const

/** The first byte of a length. Except for 32 and 64 bits, its low six bits belong to the number. */
export const Length = {
  BITS_6: 0x00,
  BITS_14: 0x40,
  BITS_32: 0x80,
  BITS_64: 0x81,
  /** Not a length: a string follows, and the low six bits are its `Encoding`. */
  ENCODED: 0xc0
} as const

export const Encoding = { INT_8: 0, INT_16: 1, INT_32: 2, LZF: 3 } as const

/** What a node of `Type.LIST_QUICKLIST_2` holds: one element, or a listpack. */
export const Container = { PLAIN: 1, PACKED: 2 } as const

/** Precedes each datum of a module, so that a reader without the module can skip it. */
export const ModuleOpcode = {
  END: 0,
  SIGNED: 1,
  UNSIGNED: 2,
  FLOAT: 3,
  DOUBLE: 4,
  STRING: 5
} as const

/** The flags of an entry in a listpack of a stream. */
export const EntryFlag = { DELETED: 1, SAME_FIELDS: 2 } as const

/**
 * The first byte of an element of a listpack. Where it is below `STRING_32`, its low bits belong
 * to the integer or to the length of the string.
 */
export const Listpack = {
  UINT_7: 0x00,
  STRING_6: 0x80,
  INT_13: 0xc0,
  STRING_12: 0xe0,
  STRING_32: 0xf0,
  INT_16: 0xf1,
  INT_24: 0xf2,
  INT_32: 0xf3,
  INT_64: 0xf4,
  END: 0xff
} as const

/** A listpack begins with its length in four bytes and the number of its elements in two. */
export const LISTPACK_HEADER_BYTES = 6
/** In the header of a listpack, this number of elements means that they must be counted. */
export const LISTPACK_MANY = 0xffff
