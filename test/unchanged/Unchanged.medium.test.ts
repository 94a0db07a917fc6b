import { describe, expect, it } from "vitest"
import { useRepository } from "./Repository.ts"

const LOAD = "load reconnect in overload"

describe("npm run unchanged", { timeout: 120_000 }, () => {
  const { edit, unchanged } = useRepository()

  it("finds no difference after an edit that changes no behaviour", async () => {
    edit("src/node/requests/Writes.ts", "= 8 << 20", "= 8 * 1024 * 1024")
    expect(await unchanged("HEAD", "--only", `${LOAD}|seed 1 of cache`, "--accept-unexecuted"))
      .toMatchObject({
        status: 0,
        stdout: expect.stringContaining(
          "HEAD, except perhaps in the listed lines. Runs compared: 2."
        )
      })
  })

  it("names the first run in which a refusal has another reason", async () => {
    edit("src/node/requests/Writes.ts", `(write, "Overloaded")`, `(write, "NoLeader")`)
    expect(await unchanged("HEAD", "--only", "load reconnect")).toMatchObject({
      status: 1,
      stdout: expect.stringMatching(new RegExp(`in a burst: \\w+\\n"${LOAD}" differs`))
    })
  })

  it("notices a change of bytes that only Redis clients get", async () => {
    edit("src/redis/commands/Authentication.ts", `"standalone"`, `"STANDALONE"`)
    expect(await unchanged("HEAD", "--only", "of redis"))
      .toMatchObject({ status: 1, stdout: expect.stringMatching(/of redis" differs/) })
  })

  it("does not succeed if a load was renamed", async () => {
    edit("test/loads/Loads.ts", "reconnect in overload", "reconnect later")
    expect(await unchanged("HEAD", "--only", "load reconnect"))
      .toMatchObject({ status: 2, stderr: expect.stringContaining("2 were not compared") })
  })

  it.each([
    [["--help"], "Usage"],
    [["no-such-commit"], "no-such-commit"],
    [["HEAD~"], "Choose a later commit"],
    [["HEAD", "--only", "no such run"], "no run of both trees matches"]
  ])("does not claim that nothing has changed if it cannot compare: %j", async (words, message) => {
    expect(await unchanged(...words))
      .toMatchObject({ status: 2, stdout: "", stderr: expect.stringContaining(message) })
  })
})
