import { mkdir, mkdtemp, readdir, readFile, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { groupName, limitPodGroup, parseSandboxGroup, removePodGroup } from "./pod-group.ts";

const resources = { cpuMilli: 500, cpuShares: 256, memoryBytes: 64 * 1024 ** 2 };

describe("the group of a pod", () => {
  it.each([
    ["/docker/5ab0", "/docker/bramble-pod-a-b"],
    ["/5ab0", "/bramble-pod-a-b"],
    ["/system.slice/docker-5ab0.scope", "system-bramble_pod_a_b.slice"],
    ["/farm.slice/farm-pods.slice/docker-5ab0.scope", "farm-pods-bramble_pod_a_b.slice"],
    ["/docker-5ab0.scope", "bramble_pod_a_b.slice"],
  ])("lies beside the sandbox %s", (sandbox, name) => {
    expect(groupName("a-b", sandbox)).toBe(name);
  });

  it("is found in both versions of the kernel's groups", () => {
    expect(parseSandboxGroup("0::/docker/5ab0\n")).toEqual({ path: "/docker/5ab0", version: 2 });
    const version1 = "9:name=systemd:/docker/5ab0\n4:memory:/docker/5ab0\n1:cpu,cpuacct:/docker/5ab0\n0::/\n";
    expect(parseSandboxGroup(version1)).toEqual({ path: "/docker/5ab0", version: 1 });
    expect(parseSandboxGroup("1:cpu,cpuacct:/docker/5ab0\n0::/\n")).toEqual({ path: "/docker/5ab0", version: 1 });
    expect(() => parseSandboxGroup("1:pids:/a\n")).toThrow("no control groups for CPU");
  });

  describe("on a board", () => {
    let root: string;
    let asked: string[];
    let isPopulated = true;
    const run = async (command: readonly string[]) => {
      asked.push(command.join(" "));
      return command[1] === "show" ? "/system.slice/system-bramble_pod_a_b.slice\n" : "";
    };
    const place = async (path: string, text: string) => {
      await mkdir(join(root, path, ".."), { recursive: true });
      await writeFile(join(root, path), text);
    };
    beforeEach(async () => {
      root = await mkdtemp(join(tmpdir(), "bramble-group-"));
      asked = [];
      isPopulated = true;
    });
    afterEach(() => rm(root, { recursive: true }));

    it("has the pod's limits, where the engine makes the groups", async () => {
      await place("proc/7/cgroup", "0::/docker/5ab0\n");
      const name = await limitPodGroup("a-b", 7, resources, "linear", { root, run });
      const read = (file: string) => readFile(join(root, "sys/fs/cgroup", name, file), "utf8");
      expect(await Promise.all(["cpu.max", "cpu.weight", "memory.max"].map(read))).toEqual([
        "50000 100000",
        "10",
        "67108864",
      ]);
      expect(asked).toEqual([]);
      // A directory with files stands for a group that is in use.
      await removePodGroup(name, { root, run });
      expect((await stat(join(root, "sys/fs/cgroup", name))).isDirectory()).toBe(true);
    });

    it.each([
      [
        "0::/docker/5ab0\n",
        "docker/bramble-pod-a-b/cgroup.controllers",
        ["cgroup.controllers", "cpu.max", "cpu.weight"],
      ],
      ["1:cpu:/docker/5ab0\n", "cpu/tasks", ["cpu.cfs_period_us", "cpu.cfs_quota_us", "cpu.shares"]],
    ])("has no limit of memory where the kernel has none: %j", async (groups, file, expected) => {
      await place("proc/7/cgroup", groups);
      await place(`sys/fs/cgroup/${file}`, "cpuset cpu io pids\n");
      const name = await limitPodGroup("a-b", 7, resources, "linear", { root, run });
      const directory = join(root, "sys/fs/cgroup", file.startsWith("cpu/") ? "cpu" : "", name);
      expect((await readdir(directory)).sort()).toEqual(expected);
    });

    it("is a slice, where systemd makes them, and stays while something runs in it", async () => {
      await place("proc/7/cgroup", "0::/system.slice/docker-5ab0.scope\n");
      const name = await limitPodGroup("a-b", 7, resources, "linear", { root, run });
      expect(asked.splice(0)).toEqual([
        `systemctl set-property --runtime ${name} CPUQuota=50% CPUWeight=10 MemoryMax=67108864`,
      ]);
      for (isPopulated of [true, false]) {
        const events = `sys/fs/cgroup/system.slice/${name}/cgroup.events`;
        await place(events, `populated ${isPopulated ? 1 : 0}\nfrozen 0\n`);
        await removePodGroup(name, { root, run });
        expect(asked.splice(0).includes(`systemctl stop ${name}`)).toBe(!isPopulated);
      }
    });

    it.each([
      ["0::", "linear", 1_024, 39],
      ["0::", "logarithmic", 1_024, 100],
      ["0::", "logarithmic", 2, 1],
      ["0::", "logarithmic", 102, 17],
      ["0::", "logarithmic", 262_144, 10_000],
      ["1:cpu:", "linear", 1_024, 100],
    ] as const)("has the weight of a container (%s, %s, %d shares)", async (line, scale, cpuShares, weight) => {
      await place("proc/7/cgroup", `${line}/system.slice/docker-5ab0.scope\n`);
      await limitPodGroup("a-b", 7, { cpuShares }, scale, { root, run });
      expect(asked[0]).toContain(` CPUQuota= CPUWeight=${weight} MemoryMax=infinity`);
    });

    it("has at least the smallest limits of a container, also as a slice", async () => {
      await place("proc/7/cgroup", "0::/system.slice/docker-5ab0.scope\n");
      await limitPodGroup("a-b", 7, { cpuMilli: 1, memoryBytes: 1 }, "linear", { root, run });
      expect(asked[0]).toContain(" CPUQuota=1% MemoryMax=6291456");
    });

    it("stays a slice in version 1, too, while something runs in it", async () => {
      const name = "system-bramble_pod_a_b.slice";
      const container = `sys/fs/cgroup/systemd/system.slice/${name}/docker-5ab0.scope`;
      await place(`${container}/cgroup.procs`, "7\n");
      await removePodGroup(name, { root, run });
      expect(asked.splice(0)).toHaveLength(1);
      await rm(join(root, container), { recursive: true });
      await removePodGroup(name, { root, run });
      expect(asked).toContain(`systemctl stop ${name}`);
    });
  });
});
