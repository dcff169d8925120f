/** An ext4 file system whose power can be cut: the kernel shuts it down, as xfstests does, and loses what was not flushed. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { rename } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runCommand } from "../../src/platform/host/run-command.ts";

/** EXT4_IOC_SHUTDOWN with EXT4_GOING_FLAGS_NOLOGFLUSH, after the seconds that it reads. */
const shutDown = `import fcntl, os, struct, sys, time
disk = os.open(sys.argv[1], os.O_RDONLY)
print(flush=True)
time.sleep(float(input()))
fcntl.ioctl(disk, 0x8004587d, struct.pack('I', 2))`;

export class CutDisk {
  readonly #directory = mkdtempSync(join(tmpdir(), "cut-disk-"));
  readonly #image = join(this.#directory, "image");
  /** Where it is mounted. */
  readonly path = join(this.#directory, "disk");

  async make(megabytes: number): Promise<void> {
    mkdirSync(this.path);
    await runCommand(["truncate", `--size=${megabytes}M`, this.#image]);
    await runCommand(["mkfs.ext4", "-q", this.#image]);
    await this.#mount();
  }

  /** Prepares a cut. The function that it returns cuts the power after that delay, to within a millisecond. */
  async arm(): Promise<(delayMs: number) => Promise<void>> {
    const child = spawn("python3", ["-c", shutDown, this.path], { stdio: ["pipe", "pipe", "inherit"] });
    const ended = once(child, "exit");
    await once(child.stdout, "data");
    return async (delayMs) => {
      child.stdin.end(`${delayMs / 1_000}\n`);
      const [status] = await ended;
      if (status !== 0) throw new Error(`the power of ${this.path} was not cut`);
    };
  }

  /** From a copy: a mount namespace that another test has made meanwhile keeps the dead file system of the same file. */
  async powerOn(): Promise<void> {
    await runCommand(["umount", this.path]);
    await runCommand(["cp", "--sparse=always", this.#image, `${this.#image}.copy`]);
    await rename(`${this.#image}.copy`, this.#image);
    await this.#mount();
  }

  async remove(): Promise<void> {
    await runCommand(["umount", this.path]);
    rmSync(this.#directory, { recursive: true });
  }

  async #mount(): Promise<void> {
    await runCommand(["mount", "-o", "loop", this.#image, this.path]);
  }
}
