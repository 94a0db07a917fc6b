/**
 * Where a Redis port is, as users write it: `host:port`, or `redis://user:password@host:port/0`
 * with all but the host optional. `rediss://` is the same with TLS.
 */
import { Array as Arrays, Option, Result } from "effect"
import * as Members from "../../service/Members.ts"
import type { Address, Credentials } from "../RedisClient.ts"
import * as HostName from "../tcp/HostName.ts"
import type { Files } from "./TlsFiles.ts"

export interface RedisUrl {
  readonly host: string
  readonly port: number
  /** Undefined if the text does not say it, because it has no scheme. */
  readonly isTls?: boolean
  readonly user?: string
  readonly password?: string
  /** Only `raftcache import` selects it. */
  readonly database?: number
}

const DEFAULT_PORT = 6379

const DEFAULT_USER = "default"

const URL_PARTS = /^(rediss?):\/\/(?:([^:]*)(?::(.*))?@)?([^/@]*)(?:\/(\d*))?$/is

const FORM = "redis://user:password@host:port or rediss://host:port"

/** Why a text is no address. It is not quoted if a part of it could be a password. */
const problemOf = (text: string): string => {
  const place = text.slice(text.lastIndexOf("@") + 1)
  if (/^(?!rediss?:|tcp:)[\w+.-]+:\/\//i.test(text)) {
    return `the URL has another scheme than ${FORM}`
  }
  if (/\?\w+=/.test(place)) {
    return "the URL has a query (?name=value), which raftcache does not read. Leave it out"
  }
  if (/^\w+\s*=/.test(text)) {
    return "the address contains name=value, as in a connection string. Give only addresses, " +
      `each as host:port or ${FORM}`
  }
  return /@|:\/\//.test(text)
    ? `the URL is not like ${FORM}. Write "%" in a password as "%25"`
    : Result.match(Members.parseAddress(text), {
      onFailure: (why) => why,
      onSuccess: () => `"${text}" is not host:port. Separate several addresses by commas`
    })
}

const read = (text: string): Option.Option<RedisUrl> =>
  Option.gen(function*() {
    const parts = URL_PARTS.exec(text)
    if (parts === null) {
      if (/@|^rediss?:\/\//i.test(text)) return yield* Option.none()
      return yield* Result.getSuccess(Members.parseAddress(text))
    }
    const [, scheme, user = "", password = "", place = "", database = ""] = parts
    const hasPort = !/^([^:]+|\[.*\])$/.test(place)
    const decode = Option.liftThrowable(decodeURIComponent)
    return {
      ...yield* Result.getSuccess(
        Members.parseAddress(hasPort ? place : `${place}:${DEFAULT_PORT}`)
      ),
      isTls: scheme!.toLowerCase() === "rediss",
      ...(user === "" ? {} : { user: yield* decode(user) }),
      ...(password === "" ? {} : { password: yield* decode(password) }),
      ...(database === "" ? {} : { database: Number(database) })
    }
  })

/** A failure is an error message. It never quotes a password. */
export const parse = (text: string): Result.Result<RedisUrl, string> =>
  split(text).filter((each) => Option.isSome(read(each))).length > 1
    ? Result.fail("there are several addresses, but only one can be used. Leave the others out")
    : Result.fromOption(
      Option.filter(read(text.trim()), ({ host }) => HostName.isValid(host)),
      () => problemOf(text.trim())
    )

/** The login of a URL, which may contain what separates addresses, or else one separator. */
const LOGIN_OR_SEPARATOR =
  /(rediss?:\/\/(?:(?![,;\s]rediss?:\/\/).)*@)|[,;\n]|(?<=:\d+)\s+|\s+(?=rediss?:\/\/)/gi

const split = (text: string): ReadonlyArray<string> =>
  text.replace(LOGIN_OR_SEPARATOR, (_, login?: string) => login ?? "\0").split("\0")
    .map((each) => each.trim()).filter((each) => each !== "")

export type List = Arrays.NonEmptyReadonlyArray<RedisUrl>

/** Reads addresses that are separated as in `Members.split`. */
export const parseList = (text: string): Result.Result<List, string> => {
  const texts = split(text)
  if (!Arrays.isReadonlyArrayNonEmpty(texts)) {
    return Result.fail("give an address, such as cache-0:6379")
  }
  const unreadable = texts.filter((each) => Option.isNone(read(each)))
  // The parts before an "@" may be pieces of a password that has a comma.
  const wrong = unreadable.find((each) => each.includes("@")) ?? unreadable[0]
  if (wrong !== undefined) return Result.fail(problemOf(wrong))
  return Result.all(Arrays.map(texts, parse))
}

/** What is given beside a URL. */
export interface Access {
  readonly credentials?: Credentials | undefined
  readonly tls?: Files | undefined
}

/**
 * What the URL says takes precedence. Without a scheme, the connection has TLS if any file for it
 * is given.
 */
export const addressOf = (url: RedisUrl, { credentials, tls = {} }: Access = {}): Address => {
  const { host, password = credentials?.password, port } = url
  const user = url.user ?? credentials?.user ?? DEFAULT_USER
  const isTls = url.isTls ?? (tls.caFile ?? tls.certFile ?? tls.keyFile) !== undefined
  return {
    host,
    port,
    ...(password === undefined ? {} : { credentials: { user, password } }),
    ...(isTls ? { tls } : {})
  }
}

/** Names something that `addressOf` would be given and would not use. It quotes no login. */
export const unusedIn = (urls: List, access: Access): string | undefined => {
  const { credentials: beside, tls } = access
  const used = urls.map((url) => addressOf(url, access))
  if (urls.some(({ database = 0 }) => database !== 0)) {
    return "the URL names a database, but this works on all databases. Leave the number out"
  }
  if (urls.some(({ user = DEFAULT_USER }, at) => user !== DEFAULT_USER && !used[at]!.credentials)) {
    return "the URL has a user, but no password is given. Write USER:PASSWORD@HOST"
  }
  const isUsed = ({ credentials }: Address): boolean =>
    credentials?.password === beside?.password &&
    [DEFAULT_USER, credentials?.user].includes(beside?.user)
  if (beside !== undefined && !used.some(isUsed)) {
    return "the URL has another user or password than is given beside it. Give only one"
  }
  return tls !== undefined && used.some((address) => address.tls === undefined)
    ? "options for TLS are given, but an address would not be encrypted. Write it with rediss://"
    : undefined
}
