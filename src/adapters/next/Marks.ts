/**
 * Tells whether a tag was invalidated since a moment (docs/adr/0047-next.md).
 *
 * A clock in the cluster rises with each invalidation, and a tag's *mark* has the clock of its
 * last one. The marks are in a fixed number of strings, the *shards*. A shard that overflows or is
 * made anew gets a *floor*, which counts for all its tags. So deleting a shard invalidates them.
 * A clock that is made anew begins another *epoch*, in which nothing from before counts.
 *
 * The clock is `EPOCH TIME`. A shard is `EPOCH FLOOR`, followed by `|NAME HARD SOFT DEADLINE` for
 * each mark: values from before `HARD` are gone, and those from before `SOFT` are stale, until
 * they are gone at the time `DEADLINE`.
 */

export const SHARDS = 1_024
export const SHARD_MARKS = 32

/** A reading of the clock. `time` is never behind the cluster's time of the last invalidation. */
export interface Moment {
  /** Undefined for a moment by the wall clock, such as the start of a build. */
  readonly epoch: string | undefined
  readonly time: number
}

export type Verdict = "Fresh" | "Stale" | "Gone"

/** Where a tag has its mark. Tags with the same hash share it, which only costs a load. */
export interface Place {
  readonly shard: number
  readonly name: string
}

/** By FNV-1a, whose low bits are the weakest. */
export const placeOf = (tag: string): Place => {
  let hash = 0x811c9dc5
  for (let at = 0; at < tag.length; at++) hash = Math.imul(hash ^ tag.charCodeAt(at), 0x1000193)
  return { shard: (hash >>> 8) % SHARDS, name: (hash >>> 0).toString(36) }
}

/**
 * KEYS: the clock, a shard for each name, and keys to delete. ARGV: an epoch that was never used,
 * the milliseconds until stale values are gone, and the names. The name "" only makes its shard.
 */
export const SCRIPT = `
local time = redis.call('time')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local epoch, last = string.match(redis.call('get', KEYS[1]) or '', '^(%w+) (%d+)$')
local clock, grace = math.max(now, (tonumber(last) or 0) + 1), tonumber(ARGV[2])
epoch = epoch or ARGV[1]
redis.call('set', KEYS[1], string.format('%s %.0f', epoch, clock))
for at = 3, #ARGV do
  local text, name = redis.call('get', KEYS[at - 1]) or '', ARGV[at]
  local floor = tonumber(string.match(text, '^' .. epoch .. ' (%d+)'))
  if not floor or name ~= '' then
    if not floor then floor, text = clock, '' end
    local marks, hard, deadline = {}, 0, now + grace
    for mark, own, was, soft, due in string.gmatch(text, '(|(%w+) (%d+) (%d+) (%d+))') do
      if own ~= name then table.insert(marks, mark)
      elseif tonumber(due) <= now then hard = tonumber(soft)
      else hard, deadline = tonumber(was), math.min(deadline, tonumber(due)) end
    end
    if grace == 0 then hard = clock end
    if name ~= '' then
      table.insert(marks, string.format('|%s %.0f %.0f %.0f', name, hard, clock, deadline))
    end
    if #marks > ${SHARD_MARKS} then
      floor = math.max(floor, tonumber(string.match(table.remove(marks, 1), '(%d+) %d+$')))
    end
    redis.call('set', KEYS[at - 1], string.format('%s %.0f', epoch, floor) .. table.concat(marks))
  end
end
for at = #ARGV, #KEYS do redis.call('del', KEYS[at]) end`

/**
 * `SCRIPT` for a first deployment: it does nothing if any of its keys exists. The epoch ends with
 * `founderOf`, and this appends the time.
 */
export const FIRST_SCRIPT = `
for _, key in ipairs(KEYS) do if redis.call('get', key) then return end end
local began = redis.call('time')
ARGV[1] = ARGV[1] .. string.format('%.0f', began[1] * 1000 + math.floor(began[2] / 1000))
${SCRIPT}`

export const founderOf = (build: string): string => `B${placeOf(build).name}T`

/** The beginning of the epoch, if that was the first deployment of this build. */
export const deploymentOf = (build: string, { epoch }: Moment): Moment | undefined => {
  const time = epoch?.split(founderOf(build))[1]
  return time === undefined ? undefined : { epoch, time: Number(time) }
}

/** Undefined if the text is no clock. */
export const momentOf = (text: string | undefined): Moment | undefined => {
  const [, epoch, time] = /^(\w+) (\d+)$/.exec(text ?? "") ?? []
  return epoch === undefined ? undefined : { epoch, time: Number(time) }
}

/** Whether the text is a shard of the clock's epoch. */
export const isShard = (text: string | undefined, { epoch }: Moment): text is string =>
  text?.startsWith(`${epoch} `) === true

/** `HARD`, `SOFT` and `DEADLINE`, which are 0 if the tag has no mark. */
export const markOf = (shard: string, { name }: Place): [number, number, number] => {
  const at = shard.indexOf(`|${name} `)
  const [, hard, soft, deadline] = at < 0 ? [] : shard.slice(at + 1).split(/[ |]/, 4).map(Number)
  return [hard ?? 0, soft ?? 0, deadline ?? 0]
}

/** What one tag says of a value whose computation began at `born`. */
export const judge = (shard: string, place: Place, born: Moment, nowMillis: number): Verdict => {
  if (born.time < parseInt(shard.slice(shard.indexOf(" ")))) return "Gone"
  const [hard, soft, deadline] = markOf(shard, place)
  if (born.time >= soft) return "Fresh"
  return born.time < hard || deadline <= nowMillis ? "Gone" : "Stale"
}
