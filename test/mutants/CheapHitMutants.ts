/** Bugs in what makes a hit of `cached`, and the read of a session, cheap. */
import type { Mutant, NamedTest } from "./Mutant.ts"

const HEADS: NamedTest = {
  file: "contract/Envelope.test.ts",
  name: "the head of a value does not depend on the value that was read before"
}

const ofSessions = (name: string): NamedTest => ({ file: "adapters/Session.test.ts", name })

export const mutants: ReadonlyArray<Mutant> = [
  {
    id: "CH01",
    title: "A value loses its tags if its head is like the one that was read before",
    source: "analysis",
    file: "contract/Envelope.ts",
    find: "{ format, staleMillis, tags, prefix, token, lengthBytes: at + 2 }",
    replace: "{ format, staleMillis, tags: tags && [], prefix, token, lengthBytes: at + 2 }",
    test: HEADS
  },
  {
    id: "CH02",
    title: "A head is remembered although its last item is not its token",
    source: "analysis",
    file: "contract/Envelope.ts",
    find: `line.length === 6 && typeof line[5] === "number" && `,
    replace: "",
    test: HEADS
  },
  {
    id: "CH03",
    title: "A cache that asks for no tags takes a hit whose tag was invalidated",
    source: "analysis",
    application: "clients",
    file: "cache/cached/loader/Lookups.ts",
    find: `const isInvalid = each._tag === "Hit" && `,
    replace: `const isInvalid = this.#definition.hasTags && each._tag === "Hit" && `
  },
  {
    id: "CH04",
    title: "A slow read delays the save of its session",
    source: "analysis",
    file: "adapters/session/SessionQueue.ts",
    find: "if (isBlind) await Promise.all",
    replace: "await Promise.all",
    test: ofSessions("a slow read neither delays the save of its session, nor sees it")
  },
  {
    id: "CH05",
    title: "A store forgets the calls in flight when it renews its table of queues",
    source: "analysis",
    file: "adapters/session/index.ts",
    find: "new Map(this.#queues)",
    replace: "new Map()",
    test: ofSessions("a slow read does not see a later destroy")
  },
  {
    id: "CH06",
    title: "A frozen session has no baseline, so a second save brings it back",
    source: "analysis",
    file: "adapters/session/Baselines.ts",
    find: "else frozen.set(session, baseline)",
    replace: "",
    test: ofSessions("a second save does not bring back a frozen session that was destroyed")
  }
]
