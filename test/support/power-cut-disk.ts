/** An ext4 file system that loses what was not flushed when its power is cut: the kernel shuts it down, as xfstests does. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdir } from "node:fs/promises";
import { runCommand } from "../../src/platform/host/run-command.ts";

/** EXT4_IOC_SHUTDOWN with EXT4_GOING_FLAGS_NOLOGFLUSH, when the input ends. */
const shutDown = `
import fcntl, os, struct, sys
disk = os.open(sys.argv[1], os.O_RDONLY)
print("ready", flush=True)
sys.stdin.read()
fcntl.ioctl(disk, 0x8004587d, struct.pack('I', 2))`;

/** Needs root. */
export class PowerCutDisk implements AsyncDisposable {
  readonly directory: string;
  #cut = async () => {};

  private constructor(directory: string) {
    this.directory = directory;
  }

  /** Its image lies beside `directory`. `options` are those of mkfs.ext4. */
  static async make(directory: string, size: string, ...options: readonly string[]): Promise<PowerCutDisk> {
    await mkdir(directory);
    await runCommand(["truncate", `--size=${size}`, `${directory}.img`]);
    await runCommand(["mkfs.ext4", "-q", ...options, `${directory}.img`]);
    const disk = new PowerCutDisk(directory);
    await disk.#mount();
    return disk;
  }

  /** Takes effect within a moment, because its program is already waiting. */
  cutPower(): Promise<void> {
    return this.#cut();
  }

  /** Its files must be closed. */
  async restart(): Promise<void> {
    await this[Symbol.asyncDispose]();
    await this.#mount();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.cutPower();
    await runCommand(["umount", this.directory]);
  }

  async #mount(): Promise<void> {
    // A new device: a mount namespace that another test has made meanwhile keeps the dead file system on the old one.
    const device = (await runCommand(["losetup", "--find", "--show", `${this.directory}.img`])).trim();
    await runCommand(["mount", device, this.directory]);
    // From now on the device goes with its last use.
    await runCommand(["losetup", "--detach", device]);
    const child = spawn("python3", ["-c", shutDown, this.directory], { stdio: ["pipe", "pipe", "inherit"] });
    const ended = once(child, "close");
    await Promise.race([once(child.stdout, "data"), ended]);
    this.#cut = async () => {
      child.stdin.end();
      const [status] = await ended;
      if (status !== 0) throw new Error(`cannot cut the power of ${this.directory}`);
    };
  }
}
