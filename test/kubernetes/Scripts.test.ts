/** The scripts of `deploy` with a stub for kubectl. These tests need no control plane. */
import { execFileSync, spawnSync } from "node:child_process"
import { readFileSync, writeFileSync } from "node:fs"
import { afterEach, describe, expect, it } from "vitest"
import { cleanUp, temporaryFolder } from "../process/Cluster.ts"
import { readDeployFile } from "../process/deploy/Recipes.ts"

afterEach(cleanUp)

const hasBusyBox = spawnSync("busybox").error === undefined
const FORBIDDEN = "echo Forbidden >&2; exit 1"

/** Each answer is a branch of a `case` over the arguments of kubectl. The first match applies. */
const run = (command: string, answers: Array<string>, { isBusyBox = false } = {}) => {
  const cwd = temporaryFolder()
  const words = command.split(" ")
  const stub = `#!/bin/sh\necho "$*" >> calls\ncase $* in ${answers.join(";;\n")};; esac`
  writeFileSync(`${cwd}/${words[0]}`, readDeployFile(words[0]!))
  writeFileSync(`${cwd}/kubectl`, stub, { mode: 0o700 })
  writeFileSync(`${cwd}/sleep`, "#!/bin/sh", { mode: 0o700 })
  if (isBusyBox) execFileSync("busybox", ["--install", "-s", cwd])
  const env = { PATH: isBusyBox ? cwd : `${cwd}:${process.env["PATH"]}` }
  const { status, stderr } = spawnSync("sh", words, { cwd, env, encoding: "utf8" })
  return { status, stderr, calls: readFileSync(`${cwd}/calls`, "utf8") }
}

describe.skipIf(process.platform === "win32")("rescue.sh", () => {
  const READY_HOST = "'get node'*) printf True"
  const THREE_PODS = "*.spec.replicas*) printf 3"
  const OTHER_POD = "'get pod raftcache-1'*) printf host-1,,new,Running,FalseFalse,"
  const retire = (answers: Array<string>) =>
    run("rescue.sh kubernetes retire raftcache-0 --host-is-off", [
      ...answers,
      "*.spec.replicas* | *.spec.ordinals*) printf 1",
      "*nodeAffinity*) printf host-0",
      "'get pvc'*) printf volume-0",
      "'get pv '*) printf Retain"
    ])

  it.each([
    ["its Node is ready", ["'get node host-0'*) printf True"], /last copy/],
    ["a ready Node has its label", ["*hostname=host-0*) printf True"], /last copy/],
    ["the other pods are empty", [READY_HOST, THREE_PODS, OTHER_POD, "exec*) exit 1"], /last copy/],
    ["the only pod has no quorum", [READY_HOST, OTHER_POD, "*backup*) exit 1"], /last copy/],
    ["it cannot be read", [`'get pv '*) ${FORBIDDEN}`], /Forbidden/]
  ])("keeps a volume without a pod if %s", (_, answers, reason) => {
    const { calls, status, stderr } = retire(answers)
    expect(calls).not.toMatch(/^(patch|delete)/m)
    expect([status, stderr]).toEqual([1, expect.stringMatching(reason)])
  })

  it.each([
    ["its host is down", ["'get node'*) printf Unknown"], /^$/],
    ["another pod has data", [READY_HOST, THREE_PODS, OTHER_POD, "*backup*) exit 1"], /^$/],
    ["it names no Node", [], /warning: cannot check/],
    ["Nodes cannot be read", [`'get node'*) ${FORBIDDEN}`], /Forbidden\nwarning: cannot check/]
  ])("retires a volume without a pod if %s", (_, answers, warning) => {
    const { calls, status, stderr } = retire(answers)
    expect([status, stderr]).toEqual([0, expect.stringMatching(warning)])
    expect(calls).toContain("delete pvc data-raftcache-0")
  })

  it("warns if it may not read the Secret or the Nodes", () => {
    const { status, stderr } = run("rescue.sh kubernetes inspect", [
      THREE_PODS,
      "*secretName*) printf :raftcache",
      "'get pod'*) printf host,,new,Running,FalseFalse,http.createServer",
      `'get secret'* | 'get node'*) ${FORBIDDEN}`
    ])
    expect(stderr).toMatch(/cannot read the Secret raftcache.*\n.*cannot read the Node host/)
    expect(status).toBe(0)
  })

  it.runIf(hasBusyBox)("reaches all pods with BusyBox", () => {
    const { calls, status, stderr } = run("rescue.sh kubernetes start", [THREE_PODS], {
      isBusyBox: true
    })
    expect([status, stderr]).toEqual([0, ""])
    expect(calls.match(/(?<=get pod raftcache-)\d/g)).toEqual(["0", "1", "2"])
  })
})

describe.skipIf(process.platform === "win32")("rollout.sh", () => {
  /** The pod is on a cordoned host, and stays outdated until its second eviction. */
  const rollOut = (answer: string) =>
    run("rollout.sh", [
      answer,
      "*observedGeneration*) printf default,1,1,1,revision-2,",
      "'get pods'*) echo raftcache-0,revision-$(grep -c eviction calls),,True,host,Running",
      "*secret.optional*) printf :raftcache",
      "*nodeName*) printf host",
      "*unschedulable*) printf true",
      "*hostname*) printf label"
    ], { isBusyBox: hasBusyBox })

  it.each([
    ["secret", "the Secret raftcache"],
    ["node", "Nodes"],
    ["pv", "the volume of raftcache-0"],
    ["pvc", "the claim of raftcache-0"]
  ])("warns once, and continues, if it may not read a %s", (kind, name) => {
    const { status, stderr } = rollOut(`'get ${kind} '*) ${FORBIDDEN}`)
    expect(stderr).toMatch(new RegExp(`^warning: cannot read ${name}.*\n$`))
    expect(status).toBe(0)
  })

  it.each(["host", "label"])("keeps a pod whose volume names the cordoned %s", (name) => {
    const { calls, stderr } = rollOut(`*nodeAffinity*) printf '["${name}"]'`)
    expect(stderr).toContain("which is cordoned")
    expect(calls).not.toContain("eviction")
  })
})
