/** The end of a payload (Format.ts): the version of its format, and the checksum. */
import type { StepsTo } from "../../base/Steps.ts"
import { STEP_BYTES } from "../../base/Steps.ts"
import { Crc64 } from "./Crc64.ts"
import { CHECKSUM_BYTES, VERSION_BYTES } from "./Format.ts"
import type { Output } from "./Output.ts"
import { isKnownVersion } from "./ValueReader.ts"

export const BYTES = VERSION_BYTES + CHECKSUM_BYTES

export const INVALID = "ERR DUMP payload version or checksum are wrong"

function* checksumOf(payload: Uint8Array): StepsTo<Uint8Array> {
  const end = payload.length - CHECKSUM_BYTES
  const checksum = new Crc64()
  for (let from = 0; from < end; from += STEP_BYTES) {
    if (from > 0) yield
    checksum.add(payload, from, Math.min(from + STEP_BYTES, end))
  }
  return checksum.bytes()
}

/** Returns the bytes of `output` with a footer. */
export function* add(output: Output, version: number): StepsTo<Uint8Array> {
  output.littleEndian(version, VERSION_BYTES)
  output.bytes(new Uint8Array(CHECKSUM_BYTES))
  const payload = output.join()
  payload.set(yield* checksumOf(payload), payload.length - CHECKSUM_BYTES)
  return payload
}

export const versionOf = (payload: Uint8Array): number =>
  payload.at(-BYTES)! | payload.at(1 - BYTES)! << 8

export function* isValid(payload: Uint8Array): StepsTo<boolean> {
  if (payload.length < BYTES || !isKnownVersion(versionOf(payload))) return false
  const checksum = yield* checksumOf(payload)
  return checksum.every((byte, at) => byte === payload.at(at - CHECKSUM_BYTES))
}
