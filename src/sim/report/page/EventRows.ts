/**
 * The compact form in which the trace of a run is embedded in the trace page. Each event is a row
 * of values. Texts are replaced by their indexes in a table of strings, so that 60,000 events take
 * only a few megabytes.
 */
import type { NodeState, TraceEvent } from "../../engine/Trace.ts"

export interface EventRows {
  readonly strings: ReadonlyArray<string>
  /** For each event: `[index of the tag, number of the event, atMicros, ...texts, ...values]` */
  readonly rows: ReadonlyArray<Row>
}

type Row = readonly [tag: number, number: number, atMicros: number, ...fields: Array<unknown>]

interface Fields {
  /** Fields that are stored as indexes into the table of strings. */
  readonly texts: ReadonlyArray<string>
  /** Fields that are stored as they are. */
  readonly values: ReadonlyArray<string>
}

const fieldsByTag: Readonly<Record<TraceEvent["_tag"], Fields>> = {
  Sent: { texts: ["from", "to", "text"], values: ["id"] },
  Delivered: { texts: ["from", "to", "text"], values: ["id", "sentMicros"] },
  Lost: { texts: ["from", "to", "text"], values: ["id"] },
  Ran: { texts: ["node", "why"], values: [] },
  State: { texts: ["node"], values: ["state"] },
  Process: { texts: ["node", "status", "why"], values: [] },
  Fault: { texts: ["phase", "text"], values: ["nodes"] },
  Invoked: { texts: ["node", "text"], values: ["operation", "client"] },
  Answered: { texts: ["node", "outcome", "text"], values: ["operation", "client"] },
  Log: { texts: ["node", "text"], values: [] },
  Phase: { texts: ["text"], values: [] },
  Violation: { texts: ["oracle", "text"], values: [] }
}

const kinds = Object.entries(fieldsByTag)
const kindOfTag = new Map(kinds.map(([tag], kind) => [tag, kind]))

type StateRow = readonly [
  role: NodeState["role"],
  term: number,
  /** `null` if the leader is unknown, because JSON has no `undefined`. */
  leader: string | null,
  last: number,
  commit: number,
  applied: number,
  terms: NodeState["terms"],
  base: number,
  snapshot: number
]

const encodeState = (state: NodeState): StateRow => [
  state.role,
  state.term,
  state.leader ?? null,
  state.last,
  state.commit,
  state.applied,
  state.terms,
  state.base,
  state.snapshot
]

const decodeState = (row: StateRow): NodeState => {
  const [role, term, leader, last, commit, applied, terms, base, snapshot] = row
  return { role, term, leader: leader ?? undefined, last, commit, applied, terms, base, snapshot }
}

export const encode = (trace: ReadonlyArray<TraceEvent>): EventRows => {
  const places = new Map<string, number>()
  const placeOf = (text: string): number => {
    const known = places.get(text)
    if (known !== undefined) return known
    places.set(text, places.size)
    return places.size - 1
  }
  const rows = trace.map((event): Row => {
    const { texts, values } = fieldsByTag[event._tag]
    const fields: Readonly<Record<string, unknown>> = { ...event }
    return [
      kindOfTag.get(event._tag)!,
      event.number,
      event.atMicros,
      ...texts.map((name) => placeOf(String(fields[name]))),
      ...values.map((name) => event._tag === "State" ? encodeState(event.state) : fields[name])
    ]
  })
  return { strings: [...places.keys()], rows }
}

export const decode = ({ rows, strings }: EventRows): ReadonlyArray<TraceEvent> =>
  rows.map(([kind, number, atMicros, ...fields]) => {
    const [tag, { texts, values }] = kinds[kind]!
    const event: Record<string, unknown> = { _tag: tag, number, atMicros }
    for (const [at, name] of texts.entries()) event[name] = strings[fields[at] as number]
    for (const [at, name] of values.entries()) {
      const value = fields[texts.length + at]
      event[name] = name === "state" ? decodeState(value as StateRow) : value
    }
    return event as unknown as TraceEvent
  })
