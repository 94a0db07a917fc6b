/** The systemd unit and its recipes. Each test goes on where the one before has ended. */
import { execFileSync } from "node:child_process"
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest"
import { Guest } from "./Guest.ts"
import {
  blocksOf,
  byHand,
  CLI,
  fill,
  IN_PACKAGE,
  MAKE_SECRETS,
  stopByHand,
  TIMEOUTS
} from "./Manual.ts"

const [UNIT, ENV] = ["/etc/systemd/system/raftcache.service", "/etc/raftcache/node.env"]
const [DATA, PRIVATE] = ["/var/lib/raftcache", "/var/lib/private/raftcache"]
const [START, STOP] = ["systemctl start raftcache", "systemctl stop raftcache"]
const ALONE = "n1=127.0.0.1:7101"

const [settings, install] = blocksOf("With systemd") as [string, string]
const [moveAway, moveBack] = blocksOf("Move the data away") as [string, string]

const write = (file: string, text: string) => `cat > ${file} <<'END'\n${text}\nEND`

const override = (
  name: string,
  ...lines: Array<string>
) => `mkdir -p ${UNIT}.d; ${write(`${UNIT}.d/${name}.conf`, ["[Service]", ...lines].join("\n"))}
  systemctl daemon-reload`

const guest = new Guest()

const boot = async () => {
  await guest.cutPower()
  await guest.boot()
  await guest.run(MAKE_SECRETS, override("timeouts", `Environment=${TIMEOUTS.join(" ")}`))
}

/** Waits until the node answers without an error. */
const ask = (request: string) => guest.until(`${CLI} ${request}`)

const show = (properties: string) => guest.run(`systemctl show -p ${properties} raftcache`)

const logs = (text: string) => guest.until(`journalctl -u raftcache | grep '${text}'`)

afterEach(async ({ task }) => {
  if (task.result?.state !== "fail") return
  console.error(await guest.run("journalctl -n 40 -u raftcache; tail /run/n?.log || true"))
})
afterAll(() => guest.remove())

describe("the unit", () => {
  const [restore = "", recover = "", alone = "", begin = ""] = blocksOf("Restore or recover")

  beforeAll(boot)

  it("takes over a node that root has started by hand, with both secrets", async () => {
    await guest.run(byHand(1, DATA), byHand(2, "/root/n2"))
    await ask("set greeting hello")
    await guest.run(stopByHand(1), write(ENV, settings), IN_PACKAGE, install)
    // This needs n2, which refuses a node without the secret.
    expect(await ask("get greeting")).toBe("hello")
    expect(await guest.run("redis-cli get greeting")).toMatch(/^NOAUTH/)
    expect(await guest.run(`stat -c '%U %a' ${DATA}`)).toBe("raftcache 700")
  })

  it("recovers from a lost majority", async () => {
    await guest.run(stopByHand(2), moveAway, recover, write(ENV, alone), begin)
    expect(await ask("get greeting")).toBe("hello")
  })

  it("starts a node again that was killed", async () => {
    await guest.run("kill -KILL $(systemctl show -P MainPID raftcache)")
    expect(await ask("get greeting")).toBe("hello")
    expect(await show("NRestarts")).toBe("NRestarts=1")
  })

  it("moves to a disk of its own, and does not start without it", async () => {
    await guest.run(
      "mkfs.ext4 -qF -L raftcache /dev/vdb",
      moveAway,
      ...blocksOf("A disk of its own"),
      moveBack
    )
    expect(await ask("get greeting")).toBe("hello")
    expect(await guest.run(`findmnt -no SOURCE ${DATA}`)).toBe("/dev/vdb")
    expect(await show("Requires")).toContain("var-lib-raftcache.mount")
  })

  it("restores a backup onto that disk", async () => {
    await guest.run("raftcache backup cache.backup --password-file /etc/raftcache/password")
    await ask("set greeting later")
    await guest.run(moveAway, `(cd ${DATA}; mklost+found)`, restore, begin)
    expect(await ask("get greeting")).toBe("hello")
  })

  it("serves a renewed certificate, and refuses a removed user, after a reload", async () => {
    const [variables, permit] = blocksOf("Users and certificates") as [string, string]
    const issue = (name: string) => `cd /etc/raftcache; umask 077; rm -f node.key node.crt
      openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 365 \\
        -subj /CN=${name} -keyout node.key -out node.crt`
    const logIn = (user: string) => `redis-cli -e --tls --insecure auth ${user} secret`
    await guest.run(
      issue("first"),
      `echo "shop $(echo secret | raftcache hash-password)" > users`,
      `echo '${variables}' >> ${ENV}`,
      permit,
      "systemctl restart raftcache"
    )
    await guest.until(logIn("shop"))
    await guest.run(issue("second"), "sed -i s/^shop/other/ users", permit)
    await guest.run("systemctl reload raftcache")
    await guest.until(logIn("other"))
    await expect(guest.run(logIn("shop"))).rejects.toThrow(/WRONGPASS/)
    await guest.until("openssl s_client -connect 127.0.0.1:6379 | grep 'subject=.*second'")
  })

  it("joins a cluster, and stays down once it is removed", async () => {
    await guest.run(moveAway, byHand(1, `${DATA}.old`, ALONE))
    await ask("get greeting")
    await guest.run(write(ENV, blocksOf("Join a cluster")[0]!), START)
    expect(await ask("-h 127.0.0.2 get greeting")).toBe("hello")
    await ask("raft remove n2")
    await guest.until("systemctl is-failed raftcache")
    expect(await show("ExecMainStatus")).toBe("ExecMainStatus=3")
  })
})

describe("the unit, in place of that of 0.5.0", () => {
  const HARDENING =
    "NoNewPrivileges,PrivateTmp,ProtectHome,ProtectSystem,RemoveIPC,RestrictSUIDSGID"

  beforeAll(boot)

  it("opens its data, and is as hardened", async () => {
    const old = String(execFileSync("git", ["show", "96e9922a:deploy/raftcache.service"]))
    await guest.run(write(ENV, settings.replace(/n1=.*/, ALONE)), write(UNIT, old), START)
    await ask("set greeting hello")
    const hardening = await show(HARDENING)
    await guest.run(`test -f ${PRIVATE}/identity`, STOP, IN_PACKAGE, install)
    expect(await ask("get greeting")).toBe("hello")
    expect(await show(HARDENING)).toBe(hardening)
  })

  it("starts no empty node if the link to the data is gone", async () => {
    await guest.run(STOP, `mv ${DATA} ${PRIVATE}`)
    await expect(guest.run(START)).rejects.toThrow(/Assertion failed/)
    await guest.run(...blocksOf("Replace the systemd unit"))
    expect(await ask("get greeting")).toBe("hello")
  })

  it("starts no empty node if the data is on a mounted disk", async () => {
    await guest.run(
      STOP,
      `mkfs.ext4 -qF -L raftcache /dev/vdb; mkdir ${PRIVATE}; mount /dev/vdb ${PRIVATE}`,
      `mv ${DATA}/* ${PRIVATE}; rmdir ${DATA}; ln -s private/raftcache ${DATA}`
    )
    await expect(guest.run(START)).rejects.toThrow(/Assertion failed/)
    await guest.run(`umount ${PRIVATE}; rmdir ${PRIVATE}; rm ${DATA}`)
    await guest.run(...blocksOf("A disk of its own"), START)
    expect(await ask("get greeting")).toBe("hello")
  })

  it("evicts keys to stay within MemoryMax", async () => {
    const policy = "Environment=RAFTCACHE_MAX_MEMORY_POLICY=allkeys-lru"
    await guest.run(STOP, override("memory", "MemoryMax=256M", policy), START)
    await ask("get greeting")
    await logs("has 256 MiB of memory")
    const process = await show("MainPID")
    await guest.run(fill(3000))
    expect(await ask("info stats")).toMatch(/evicted_keys:[1-9]/)
    expect(await show("MainPID")).toBe(process)
  })

  it("starts no node under a systemd that is too old for credentials", async () => {
    await guest.run(STOP, `sed -i /^LoadCredential/d ${UNIT}; systemctl daemon-reload`, START)
    await guest.until("systemctl is-failed raftcache")
    await logs("requirepass-file: the file cannot be read")
    expect(await show("ExecMainStatus")).toBe("ExecMainStatus=2")
  })
})
