/** An ext4 file system that loses what was not flushed when its power is cut. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdir } from "node:fs/promises";
import { runCommand } from "#platform/host/run-command.ts";

/**
 * After the seconds that it reads, this shrinks the loop device to one sector, so that no further write reaches the image. Then it shuts
 * the file system down, as xfstests does. That alone is not enough: a busy file system came back from it damaged.
 */
const shutDown = `
import fcntl, os, struct, sys, time
LOOP_SET_STATUS64, LOOP_GET_STATUS64, EXT4_IOC_SHUTDOWN, NOLOGFLUSH = 0x4c04, 0x4c05, 0x8004587d, 2
disk, device = (os.open(path, os.O_RDONLY) for path in sys.argv[1:])
print("ready", flush=True)
time.sleep(float(sys.stdin.read() or 0))
status = bytearray(232)
fcntl.ioctl(device, LOOP_GET_STATUS64, status)
struct.pack_into('Q', status, 32, 512)
fcntl.ioctl(device, LOOP_SET_STATUS64, status)
fcntl.ioctl(disk, EXT4_IOC_SHUTDOWN, struct.pack('I', NOLOGFLUSH))`;

/** Needs root. */
export class PowerCutDisk implements AsyncDisposable {
  readonly directory: string;
  #cut = async (_delayMs: number) => {};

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

  /** Keeps the delay to within a millisecond, because its program is already waiting. */
  cutPower(delayMs = 0): Promise<void> {
    return this.#cut(delayMs);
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
    await runCommand(["mount", "-o", "errors=remount-ro", device, this.directory]);
    // From now on the device goes with its last use.
    await runCommand(["losetup", "--detach", device]);
    const child = spawn("python3", ["-c", shutDown, this.directory, device], { stdio: ["pipe", "pipe", "inherit"] });
    const ended = once(child, "close");
    await Promise.race([once(child.stdout, "data"), ended]);
    this.#cut = async (delayMs) => {
      if (!child.stdin.writableEnded) child.stdin.end(String(delayMs / 1_000));
      const [status] = await ended;
      if (status !== 0) throw new Error(`cannot cut the power of ${this.directory}`);
    };
  }
}
