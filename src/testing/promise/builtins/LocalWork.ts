/** Work that is asynchronous only to spare the event loop: logs, hashes, signatures. */
import crypto from "node:crypto"
import dns from "node:dns"
import fs from "node:fs"
import zlib from "node:zlib"
import type { Route } from "./Routing.js"

type Callback = (...given: Array<unknown>) => void

const TWINS: ReadonlyArray<readonly [object, string]> = [
  [fs, "write close"],
  [crypto, "scrypt pbkdf2 hkdf randomFill randomBytes randomInt"],
  [zlib, "gzip gunzip deflate inflate brotliCompress brotliDecompress"]
]

const SUBTLE = "digest importKey exportKey sign verify encrypt decrypt deriveBits deriveKey"

export const replace = (route: Route): void => {
  for (const [target, names] of TWINS) {
    for (const name of names.split(" ")) {
      route(target, name, (process, given, original) => {
        const done = given.at(-1) as Callback
        const isFile = name === "write" && given[0] !== 1 && given[0] !== 2
        if (typeof done !== "function" || isFile) return original()
        const twin = Reflect.get(target, `${name}Sync`) ?? Reflect.get(target, name)
        try {
          const value = twin(...given.slice(0, -1))
          return void process.afterIo(() => done(null, value))
        } catch (error) {
          return void process.afterIo(() => done(error))
        }
      })
    }
  }
  for (const name of SUBTLE.split(" ")) {
    route(
      crypto.subtle,
      name,
      (process, _, original) =>
        new Promise((resolve, reject) =>
          process.parts.real(process, original, (it) =>
            "value" in it ? resolve(it.value) : reject(it.error))
        )
    )
  }
  route(dns, "lookup", (process, given) => {
    const found = Object(given[1]).all ? [[{ address: "127.0.0.1", family: 4 }]] : ["127.0.0.1", 4]
    process.afterIo(() => (given.at(-1) as Callback)(null, ...found))
  })
}
