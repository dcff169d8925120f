/** Records which process owns a lab or a directory, so that a later run can remove what a dead process has left. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readdirSync, readFileSync, readlinkSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { hasErrorCode } from "#lib/errors.ts";
import { identifyProcess } from "#platform/host/lasting-process.ts";

/** The owners of one kind of thing, by the things' names. Needs root. */
export class Owners {
  readonly #directory: string;

  constructor(kind: string) {
    this.#directory = join("/var/lib/bramble-test-owners", kind);
  }

  /** Call it before the thing is made. The record is a link, because a link is never half written. */
  claim(name: string): void {
    mkdirSync(this.#directory, { recursive: true });
    symlinkSync(describeProcess(process.pid), join(this.#directory, name));
  }

  /** Call it when the thing is gone. */
  release(name: string): void {
    rmSync(join(this.#directory, name), { force: true });
  }

  /** The owner's process id. Undefined if nobody has claimed the thing. */
  ownerOf(name: string): number | "dead" | undefined {
    try {
      const owner = readlinkSync(join(this.#directory, name));
      const pid = Number.parseInt(owner, 10);
      return describeProcess(pid) === owner ? pid : "dead";
    } catch (error) {
      if (hasErrorCode(error, "ENOENT")) return undefined;
      throw error;
    }
  }

  /** One process at a time does this, or a slow one could remove what another has made anew under the same name. */
  async removeAbandoned(remove: (name: string) => Promise<void>): Promise<void> {
    mkdirSync(this.#directory, { recursive: true });
    // The lock ends with this process, too.
    const lock = spawn("flock", [this.#directory, "sh", "-c", "echo; exec cat"], {
      stdio: ["pipe", "pipe", "inherit"],
    });
    try {
      await once(lock.stdout, "readable");
      for (const name of readdirSync(this.#directory)) {
        if (this.ownerOf(name) !== "dead") continue;
        await remove(name).then(
          () => this.release(name),
          (error) => console.error(`cannot remove ${name}, which an earlier run has left:`, error),
        );
      }
    } finally {
      lock.stdin.end();
      lock.stdout.destroy();
    }
  }
}

function describeProcess(pid: number): string {
  const boot = readFileSync("/proc/sys/kernel/random/boot_id", "utf8").trim();
  return `${pid} ${identifyProcess(pid)?.startedAt} ${boot}`;
}
