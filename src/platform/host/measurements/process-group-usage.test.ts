import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterEach, describe, expect, it } from "vitest";
import { groupUsage } from "./process-group-usage.ts";

const made: string[] = [];

afterEach(async () => {
  for (const directory of made.splice(0)) await rm(directory, { recursive: true });
});

async function board(files: Readonly<Record<string, string>>) {
  const root = await mkdtemp(join(tmpdir(), "bramble-groups-"));
  made.push(root);
  for (const [path, text] of Object.entries(files)) {
    await mkdir(dirname(join(root, path)), { recursive: true });
    await writeFile(join(root, path), text);
  }
  return { processes: join(root, "proc"), groups: join(root, "groups") };
}

describe("groupUsage", () => {
  it("reads a group of version 2, without the files that can be dropped", async () => {
    const places = await board({
      "proc/7/cgroup": "0::/docker/3f\n",
      "groups/docker/3f/cpu.stat": "usage_usec 1234\nuser_usec 1000\n",
      "groups/docker/3f/memory.current": "9000\n",
      "groups/docker/3f/memory.stat": "anon 100\ninactive_file 2000\nactive_file 50\n",
    });
    expect(await groupUsage(7, places)).toEqual({ cpuNs: 1_234_000, memoryBytes: 7_000 });
  });

  it("reads the trees of version 1, also beside an empty one of version 2", async () => {
    const places = await board({
      "proc/7/cgroup": "9:memory:/docker/3f\n4:cpu,cpuacct:/docker/3f\n0::/\n",
      "groups/cpuacct/docker/3f/cpuacct.usage": "555\n",
      "groups/memory/docker/3f/memory.usage_in_bytes": "9000\n",
      "groups/memory/docker/3f/memory.stat": "inactive_file 1\ntotal_inactive_file 4000\n",
    });
    expect(await groupUsage(7, places)).toEqual({ cpuNs: 555, memoryBytes: 5_000 });
  });

  it("has nothing of a process or a group that is gone", async () => {
    const places = await board({ "proc/7/cgroup": "0::/docker/3f\n" });
    expect([await groupUsage(7, places), await groupUsage(8, places)]).toEqual([undefined, undefined]);
  });

  const processes = {
    "proc/7/smaps_rollup": "Rss:   900 kB\nPss:   500 kB\nPss_Anon:   400 kB\n",
    "proc/7/status": "VmRSS:\t   900 kB\n",
    "proc/8/status": "VmRSS:\t   30 kB\n",
  };

  it("adds up the memory of the processes where version 2 has no memory controller", async () => {
    const places = await board({
      ...processes,
      "proc/7/cgroup": "0::/docker/3f\n",
      "groups/docker/3f/cpu.stat": "usage_usec 1234\n",
      "groups/docker/3f/pids.current": "5\n",
      "groups/docker/3f/cgroup.procs": "7\n9\n",
      "groups/docker/3f/workers/cgroup.procs": "8\n",
    });
    expect(await groupUsage(7, places)).toEqual({ cpuNs: 1_234_000, memoryBytes: 530 * 1024, processes: 5 });
  });

  it("does so in version 1, and counts threads where no controller does", async () => {
    const places = await board({
      ...processes,
      "proc/7/cgroup": "4:cpu,cpuacct:/docker/3f\n0::/\n",
      "groups/cpuacct/docker/3f/cpuacct.usage": "555\n",
      "groups/cpuacct/docker/3f/cgroup.procs": "7\n",
      "groups/cpuacct/docker/3f/tasks": "7\n11\n12\n",
    });
    expect(await groupUsage(7, places)).toEqual({ cpuNs: 555, memoryBytes: 500 * 1024, processes: 3 });
  });

  it("reads the whole container when its first process has moved to a group below", async () => {
    const places = await board({
      "proc/7/cgroup": "0::/system.slice/docker-3f.scope/init.scope\n",
      "groups/system.slice/docker-3f.scope/cpu.stat": "usage_usec 1234\n",
      "groups/system.slice/docker-3f.scope/memory.current": "9000\n",
      "groups/system.slice/docker-3f.scope/init.scope/cpu.stat": "usage_usec 1\n",
    });
    expect(await groupUsage(7, places, "3f")).toEqual({ cpuNs: 1_234_000, memoryBytes: 9_000 });
  });
});
