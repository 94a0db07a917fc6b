/**
 * A virtual machine with emulated CPUs and no network device. Each boot has the system as
 * make-image.sh has made it. The disks /dev/vdb and /dev/vdc keep their data.
 */
import { execFileSync } from "node:child_process"
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { connect } from "node:net"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { eventually } from "../process/Eventually.ts"
import { Program } from "../process/Program.ts"

/** Emulation is some tens of times slower than the machine, which may be busy. */
const TIMEOUT_SECONDS = 600

/** qcow2 loses what the guest has not flushed, as the cache of a real disk does. */
const DISKS = ["b.qcow2", "c.qcow2"]

const KERNEL = "root=/dev/vda rootfstype=ext4 rw console=ttyS0 quiet panic=-1 " +
  "mitigations=off no_timer_check norandmaps"

export class Guest {
  readonly #folder = mkdtempSync(join(tmpdir(), "raftcache-guest-"))
  readonly #cpus: number
  #qemu: Program | undefined

  constructor(cpus = 1) {
    this.#cpus = cpus
    for (const disk of DISKS) {
      const words = `create -q -f qcow2 -o cluster_size=4096 ${disk} 2G`
      execFileSync("qemu-img", words.split(" "), { cwd: this.#folder })
    }
  }

  async boot(init = "/sbin/init"): Promise<void> {
    const image = process.env["GUEST_IMAGE"]
    if (image === undefined) throw new Error("GUEST_IMAGE is not set. Run .ci/long machines")
    writeFileSync(join(this.#folder, "reports"), "")
    // Not NVMe: that of qemu 7.2 loses even synced writes in a cut.
    const drives = [`${image}/root.img,format=raw,snapshot=on`, ...DISKS]
    this.#qemu = new Program([
      ..."-accel tcg -cpu Nehalem -m 3072 -nic none -nodefaults -display none".split(" "),
      ..."-serial stdio -serial unix:shell,server=on,wait=off -serial file:reports".split(" "),
      ...drives.flatMap((drive) => ["-drive", `file=${drive},if=virtio`]),
      "-smp",
      String(this.#cpus),
      "-no-reboot",
      "-kernel",
      `${image}/vmlinuz`,
      "-initrd",
      `${image}/initrd`,
      "-append",
      `${KERNEL} init=${init}`
    ], { command: "qemu-system-x86_64", workingFolder: this.#folder })
    await this.#qemu.said(/GUEST-IS-UP/)
  }

  /** Runs the lines as root, and returns their output. Fails at the first one that fails. */
  async run(...lines: ReadonlyArray<string>): Promise<string> {
    const script = lines.join("\n")
    const socket = connect(join(this.#folder, "shell"))
    socket.write(`${Buffer.from(script).toString("base64")}\n`)
    let said = ""
    for await (const bytes of socket) {
      said += bytes
      const exit = /GUEST-EXIT (\d+)\n$/.exec(said)
      if (exit?.[1] === "0") return said.slice(0, exit.index).trim()
      if (exit !== null) break
    }
    throw new Error(`this has failed in the guest:\n${script}\n\n${said}`)
  }

  /** Repeats the command until it succeeds, and returns its last output. */
  until(command: string): Promise<string> {
    return this.run(
      `until said=$({ ${command}; } 2>&1); do`,
      `  if ((SECONDS > ${TIMEOUT_SECONDS})); then echo "$said"; exit 1; fi; sleep 3`,
      `done; echo "$said"`
    )
  }

  /** The complete lines of JSON that were written to /dev/ttyS2 since the boot. */
  reports<A>(): Array<A> {
    const lines = readFileSync(join(this.#folder, "reports"), "utf8").split("\n")
    return lines.slice(0, -1).map((line) => JSON.parse(line))
  }

  /** Waits for something that shows outside the guest. */
  async awaits(isDone: () => boolean): Promise<void> {
    const details = () => [this.#qemu!.output]
    await eventually(async () => isDone() || undefined, details, TIMEOUT_SECONDS * 1000)
  }

  async cutPower(): Promise<void> {
    await this.#qemu?.signal("SIGKILL")
  }

  async remove(): Promise<void> {
    await this.cutPower()
    rmSync(this.#folder, { recursive: true })
  }
}
