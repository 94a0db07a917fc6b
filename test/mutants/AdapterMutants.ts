/** Bugs in the adapters for Next.js, Keyv and sessions. */
import type { Mutant } from "./Mutant.js"

export const mutants: ReadonlyArray<Mutant> = [
  {
    id: "AD01",
    title: "A first deployment undoes the marks that are left",
    source: "analysis",
    file: "adapters/next/Marks.ts",
    find: "then return end end",
    replace: "then break end end",
    test: {
      file: "adapters/Pages.test.ts",
      name: "a deployment is not the first if any marks are left, or the instance has seen some"
    }
  },
  {
    id: "AD02",
    title: "A page of the build counts beyond its expire",
    source: "analysis",
    file: "adapters/next/Prerenders.ts",
    find: "wallMillis() < endsAtMillis && ",
    replace: "",
    test: {
      file: "adapters/Pages.test.ts",
      name: "a page of the build counts only until its expire"
    }
  },
  {
    id: "AD03",
    title: "Other instances do not learn that a page of the build is replaced",
    source: "analysis",
    file: "adapters/next/Prerenders.ts",
    find: "this.#untold.add(page.ownTag)",
    replace: "void 0",
    test: {
      file: "adapters/Pages.test.ts",
      name: "a page of the build does not return when a newer one is evicted"
    }
  },
  {
    id: "AD04",
    title: "A failed render brings back a page that was invalidated",
    source: "analysis",
    file: "adapters/next/Prerenders.ts",
    find: " && !this.#connection.invalidated.hasAny(tags)",
    replace: "",
    test: {
      file: "adapters/Pages.test.ts",
      name: "after a failed render, only a static page that is not known to be invalidated returns"
    }
  },
  {
    id: "AD05",
    title: "A failed render stores the page of the build as a new one",
    source: "analysis",
    file: "adapters/next/Incremental.ts",
    find: "isRetained || ",
    replace: "",
    test: {
      file: "adapters/Pages.test.ts",
      name: "after a failed render, only a static page that is not known to be invalidated returns"
    }
  },
  {
    id: "AD06",
    title: "An earlier render replaces a later one",
    source: "analysis",
    file: "adapters/next/Store.ts",
    find: "item, replaces)",
    replace: "item)",
    test: {
      file: "adapters/Pages.test.ts",
      name: "each caller hears that a page is stale, and the first render counts"
    }
  },
  {
    id: "AD07",
    title: "A junk address is kept for a month",
    source: "analysis",
    file: "adapters/next/Incremental.ts",
    find: "? NOT_FOUND_MILLIS",
    replace: "? Infinity",
    test: { file: "adapters/Pages.test.ts", name: "a page that is not found is kept briefly" }
  },
  {
    id: "AD08",
    title: "A page is rendered with data from before its build",
    source: "analysis",
    file: "adapters/next/Store.ts",
    find: "< sinceMillis",
    replace: "< 0",
    test: { file: "adapters/Pages.test.ts", name: "a render takes no data from before its build" }
  },
  {
    id: "AD09",
    title: "Each request waits for a load that will store nothing",
    source: "analysis",
    file: "adapters/next/Store.ts",
    find: " || this.#isUnstored(name)",
    replace: "",
    test: {
      file: "adapters/Marks.test.ts",
      name: "nobody waits for a value whose last computation has stored nothing"
    }
  },
  {
    id: "AD10",
    title: "A value that is refused leaves the stale one",
    source: "analysis",
    file: "promise/Shelves.ts",
    find: "if (revision === 0) return",
    replace: "if (revision >= 0) return",
    test: {
      file: "adapters/Marks.test.ts",
      name: "a value that is refused ends the stale one, with claims Always"
    }
  },
  {
    id: "AD11",
    title: "A script never connects again after a failure",
    source: "analysis",
    file: "adapters/next/Connection.ts",
    find: "this.#mayOpen = !this.#isInstance",
    replace: "",
    test: {
      file: "adapters/Connection.medium.test.ts",
      name: "a process that only invalidates connects again, and repeats what has failed"
    }
  },
  {
    id: "AD12",
    title: "Any number of tags waits for the first connection",
    source: "analysis",
    file: "adapters/next/Connection.ts",
    find: "size < UNSENT_KEYS",
    replace: "size < Infinity",
    test: {
      file: "adapters/Connection.medium.test.ts",
      name: "beyond the tags that can wait for the first connection, pages are still invalidated"
    }
  },
  {
    id: "AD13",
    title: "A save forgets the changes of one that has failed",
    source: "analysis",
    file: "adapters/session/Changes.ts",
    find: "new Set(this.#changed)",
    replace: "new Set()",
    test: {
      file: "adapters/Session.test.ts",
      name: "a save that is refused fails no other call, and the next save has its changes"
    }
  },
  {
    id: "AD14",
    title: "A store that wins every conflict never gives way",
    source: "analysis",
    file: "adapters/session/Contention.ts",
    find: "length > 0 &&",
    replace: "false &&",
    test: {
      file: "adapters/Stores.medium.test.ts",
      name: "a distant store saves a session that a near one saves without a pause"
    }
  },
  {
    id: "AD15",
    title: "The first save after a pause registers its client again",
    source: "analysis",
    file: "promise/Stores.ts",
    find: "IDLE_MILLIS / 2",
    replace: "IDLE_MILLIS * 2",
    test: {
      file: "adapters/Stores.medium.test.ts",
      name: "a save is one write, also the first one, and one after a pause"
    }
  },
  {
    id: "AD16",
    title: "An election fails the writes of Keyv",
    source: "analysis",
    file: "promise/Stores.ts",
    find: "ELECTION_SHARE * timeoutMillis",
    replace: "0",
    test: {
      file: "adapters/Stores.medium.test.ts",
      name: "elections fail no write of Keyv, however far apart they are"
    }
  },
  {
    id: "AD17",
    title: "A set that fails at once leaves the old value",
    source: "analysis",
    file: "adapters/keyv/OrderedKeys.ts",
    find: "this.#bypass.unsent.add(entries.map(([key]) => key))",
    replace: "",
    test: {
      file: "adapters/Stores.medium.test.ts",
      name: "in a long outage, Keyv misses at once, and a set that fails ends the old value"
    }
  },
  {
    id: "AD18",
    title: "The deletion after a failed set ends a later value",
    source: "analysis",
    file: "adapters/keyv/OrderedKeys.ts",
    find: "owed.forEach(unsent.delete)",
    replace: "",
    test: {
      file: "adapters/Stores.medium.test.ts",
      name: "the deletion after a failed set spares the next one"
    }
  },
  {
    id: "AD19",
    title: "Each instance loads the stale data of a stale page",
    source: "analysis",
    file: "adapters/next/Incremental.ts",
    find: "found.isStale === true",
    replace: "entry !== undefined",
    test: {
      file: "adapters/Pages.test.ts",
      name: "a claim of stale data outlasts the response, because its page is rendered after that"
    }
  }
]
