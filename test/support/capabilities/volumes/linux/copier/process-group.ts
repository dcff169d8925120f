/** Processes in a cgroup of their own, which are frozen as the engine pauses a container. Needs root and cgroup v2. */
import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { mkdirSync, readFileSync, rmdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import type { WhilePaused } from "#capabilities/volumes/contract/volume-access.ts";
import { assert } from "#lib/assert.ts";
import { parseMountTable } from "#platform/host/volumes/mount-table.ts";

export class ProcessGroup implements AsyncDisposable {
  readonly path: string;

  constructor() {
    const mount = parseMountTable(readFileSync("/proc/self/mountinfo", "utf8")).find(({ type }) => type === "cgroup2");
    assert(mount !== undefined, "cgroup v2 is mounted");
    this.path = join(mount.path, `bramble-test-${randomUUID()}`);
    mkdirSync(this.path);
  }

  start(command: readonly string[]): ChildProcessWithoutNullStreams {
    return spawn("sh", ["-c", 'echo $$ >"$0/cgroup.procs" && exec "$@"', this.path, ...command], { cwd: "/" });
  }

  async kill(): Promise<void> {
    writeFileSync(join(this.path, "cgroup.kill"), "1");
    await waitForCgroupEvent(this.path, "populated 0");
    writeFileSync(join(this.path, "cgroup.freeze"), "0");
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill();
    rmdirSync(this.path);
  }
}

export function pauseByFreezing(group: string): WhilePaused {
  return async (lastPass) => {
    writeFileSync(join(group, "cgroup.freeze"), "1");
    try {
      await waitForCgroupEvent(group, "frozen 1");
      return await lastPass();
    } finally {
      writeFileSync(join(group, "cgroup.freeze"), "0");
    }
  };
}

async function waitForCgroupEvent(group: string, event: string): Promise<void> {
  const deadlineMs = performance.now() + 60_000;
  while (!readFileSync(join(group, "cgroup.events"), "utf8").includes(event)) {
    assert(performance.now() < deadlineMs, `${group} reports ${event} within a minute`);
    await pause(2);
  }
}
