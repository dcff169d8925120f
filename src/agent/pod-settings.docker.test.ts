/** What a pod's security context and limits ask for, as its processes find it on a real engine. */
import { execFileSync } from "node:child_process";
import { existsSync, globSync, mkdirSync, readFileSync, symlinkSync, truncateSync, writeFileSync } from "node:fs";
import { cpus } from "node:os";
import { dirname, join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import type { PodStatus } from "#api/kinds/pod-status.ts";
import { engineSocketPath } from "#platform/docker/engine-socket.ts";
import { openRuntime } from "#platform/docker/open-runtime.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import { boardMounts } from "#platform/host/volumes/board-mounts.ts";
import { tarArchiver } from "#platform/host/volumes/tar-archiver.ts";
import { nodeObject, podObject, TestBoard } from "#test/support/agent/test-board.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { label } from "./pod/observed-pod.ts";

const image = "busybox:test";
const waitMs = 60_000;
const runtime = await openRuntime(engineSocketPath(process.env));
let board: TestBoard;

beforeEach(async () => {
  board = await TestBoard.make(runtime, systemClock, boardMounts);
  board.options = { archiver: tarArchiver };
  await board.startAgent();
  board.voter.connect();
});
afterEach(async () => {
  await board.stopAgent();
  for (const { id } of await runtime.list(label.uid)) await runtime.remove(id);
  await boardMounts.unmountBelow(board.dataDir);
  await board.remove();
});

/** Throws why the pod does not run yet. */
function requireRunning(status: PodStatus | undefined): true {
  if (status?.phase === "Running") return true;
  const waiting = status?.containerStatuses?.map(({ state }) => state.waiting ?? state);
  throw new Error(JSON.stringify({ phase: status?.phase, reason: status?.reason, message: status?.message, waiting }));
}

/** Runs a pod whose one container has `container`, and answers what `script` prints in it. */
async function inside(script: string, container: object, pod: object = {}): Promise<string> {
  const main = { name: "main", image, command: ["sleep", "3600"], ...container };
  board.voter.put(nodeObject, podObject("web", { containers: [main], ...pod }));
  await eventually("the pod runs", () => requireRunning(board.voter.status("web") as PodStatus | undefined), waitMs);
  const found = await runtime.list(`${label.uid}=uid-web`);
  const app = found.find(({ labels }) => labels[label.role] === "app");
  return (await runtime.exec(app?.id ?? "", ["sh", "-c", script], 10_000)).output.trim();
}

it("gives a pod kernel parameters of its own, and no filter of system calls where it wants none", async () => {
  const securityContext = {
    seccompProfile: { type: "Unconfined" },
    sysctls: [
      { name: "net.ipv4.ip_local_port_range", value: "20000 30000" },
      { name: "net.ipv4.ip_forward", value: "1" },
    ],
  };
  const script = "cat /proc/sys/net/ipv4/ip_local_port_range /proc/sys/net/ipv4/ip_forward /proc/self/status";
  const text = await inside(script, {}, { securityContext });
  expect(text).toMatch(/^20000\s30000\n1\n/);
  expect(text).toMatch(/^Seccomp:\s0$/m);
});

it("has the pod's name in /etc/hostname, for any user", async () => {
  const securityContext = { runAsUser: 1000, readOnlyRootFilesystem: true };
  expect(await inside("cat /etc/hostname; hostname", { securityContext }, { hostname: "shop-0" })).toBe(
    "shop-0\nshop-0",
  );
});

it("filters system calls by a profile of the board's own", async () => {
  const profile = { defaultAction: "SCMP_ACT_ALLOW", syscalls: [{ names: ["symlink"], action: "SCMP_ACT_ERRNO" }] };
  mkdirSync(join(board.dataDir, "seccomp"));
  writeFileSync(join(board.dataDir, "seccomp/no-links.json"), JSON.stringify(profile));
  const securityContext = { seccompProfile: { type: "Localhost", localhostProfile: "no-links.json" } };
  const script =
    "grep Seccomp: /proc/self/status || cat /proc/self/status; busybox ln -s a /tmp/b 2>&1 || echo refused";
  const text = await inside(script, { securityContext });
  expect(text).toMatch(/Seccomp:\s2/);
  expect(text).toMatch(/refused$/);
});

it("takes a limit above the board's processors, and ends pods in their order when memory runs out", async () => {
  const resources = { limits: { cpu: `${cpus().length * 4}`, memory: "4Mi" }, requests: { cpu: "1m", memory: "0" } };
  expect(await inside("cat /proc/self/oom_score_adj", { resources })).toBe("999");
});

it("limits a pod as a whole, and removes what it needed for that", async () => {
  const containers = ["one", "other"].map((name) => ({ name, image, command: ["sleep", "3600"] }));
  await inside("true", {}, { containers, resources: { limits: { cpu: "500m", memory: "32Mi" } } });
  const limits = (await runtime.list(`${label.uid}=uid-web`))
    .filter(({ labels }) => labels[label.role] === "app")
    .map(({ pid }) => limitAbove(pid));
  expect(limits).toEqual([`${32 * 1024 ** 2}`, `${32 * 1024 ** 2}`]);
  const [group = ""] = groupsOfPods();
  expect(group).toContain("bramble");
  board.voter.remove("Pod default/web");
  await eventually("the group is gone", () => groupsOfPods().length === 0, waitMs);
});

const cgroups = "/sys/fs/cgroup";
const memoryGroups = existsSync(join(cgroups, "memory")) ? join(cgroups, "memory") : cgroups;

/** The memory limit of the group around that of the process. */
function limitAbove(pid: number): string {
  const [, path = "/"] = /^(?:\d+:memory|0:):(.*)$/m.exec(readFileSync(`/proc/${pid}/cgroup`, "utf8")) ?? [];
  const directory = dirname(join(memoryGroups, path));
  const file = ["memory.max", "memory.limit_in_bytes"].find((name) => existsSync(join(directory, name))) ?? "";
  return readFileSync(join(directory, file), "utf8").trim();
}

function groupsOfPods(): string[] {
  // `find` would fail over a group that another test removes meanwhile.
  return globSync(join(memoryGroups, "**/*bramble*uid*web*"));
}

it("reports what ended containers said last: as any user, at any path, and from the log where one failed without it", async () => {
  const said = (name: string, script: string, more: object = {}) => ({
    name,
    image,
    command: ["sh", "-c", script],
    securityContext: { runAsUser: 1000 },
    ...more,
  });
  const containers = [
    said("usual", "echo -n DONE > /dev/termination-log"),
    said("elsewhere", "echo -n DONE > /tmp/said; exit 3", { terminationMessagePath: "/tmp/said" }),
    said("logs", "echo it is broken; exit 4", { terminationMessagePolicy: "FallbackToLogsOnError" }),
    said("fine", "echo all is well", { terminationMessagePolicy: "FallbackToLogsOnError" }),
  ];
  board.voter.put(nodeObject, podObject("web", { restartPolicy: "Never", containers }));
  await eventually("the pod has ended", () => board.voter.status("web")?.["phase"] === "Failed", waitMs);
  const { containerStatuses = [] } = board.voter.status("web") as PodStatus;
  const messages = containerStatuses.map(({ name, state }) => [name, state.terminated?.message]);
  expect(Object.fromEntries(messages)).toEqual({
    usual: "DONE",
    elsewhere: "DONE",
    logs: "it is broken\n",
    fine: undefined,
  });
});

it("shows what is mounted on the board after the pod has started, where that is asked for", async () => {
  const media = join(board.dataDir, "media");
  mkdirSync(media);
  // As systemd mounts everything.
  execFileSync("mount", ["--bind", media, media]);
  execFileSync("mount", ["--make-shared", media]);
  const volumes = [{ name: "media", hostPath: { path: media } }];
  const volumeMounts = [{ name: "media", mountPath: "/media", mountPropagation: "HostToContainer" }];
  expect(await inside("ls /media", { volumeMounts }, { volumes })).toBe("");
  mkdirSync(join(media, "usb"));
  execFileSync("mount", ["-t", "tmpfs", "none", join(media, "usb")]);
  writeFileSync(join(media, "usb/film"), "");
  const [app] = (await runtime.list(`${label.uid}=uid-web`)).filter(({ labels }) => labels[label.role] === "app");
  expect((await runtime.exec(app?.id ?? "", ["ls", "/media/usb"], 10_000)).output.trim()).toBe("film");
});

it("shows the whole board, which contains the engine's own directory", async () => {
  writeFileSync(join(board.dataDir, "found"), "");
  const volumes = [{ name: "root", hostPath: { path: "/" } }];
  const volumeMounts = [{ name: "root", mountPath: "/host", readOnly: true }];
  expect(await inside(`ls -d /host${board.dataDir}/found`, { volumeMounts }, { volumes })).toMatch(/found$/);
});

it("opens a device of the board under a name of the pod's own", async () => {
  // A link, as below /dev/serial/by-id. Every container may open this device; others need a privileged one.
  const stick = join(board.dataDir, "usb-stick");
  symlinkSync("/dev/zero", stick);
  const volumes = [{ name: "stick", hostPath: { path: stick, type: "CharDevice" } }];
  const volumeMounts = [{ name: "stick", mountPath: "/dev/stick" }];
  expect(await inside("head -c 2 /dev/stick | od -An -tx1", { volumeMounts }, { volumes })).toBe("00 00");
});

it("shows the files of an image in a volume, read-only, whole or in part", async () => {
  const volumes = [{ name: "tools", image: { reference: image, pullPolicy: "Never" } }];
  const volumeMounts = [
    { name: "tools", mountPath: "/tools" },
    { name: "tools", mountPath: "/programs", subPath: "bin" },
  ];
  const look = "/tools/bin/busybox echo runs; ls /tools; test -x /programs/busybox && echo whole";
  const script = `${look}; (echo x > /tools/new) 2>/dev/null || echo refused`;
  expect(await inside(script, { volumeMounts }, { volumes })).toBe("runs\nbin\ntmp\nwhole\nrefused");
  // The container that the files were read from is gone.
  const roles = (await runtime.list(label.uid)).map(({ labels }) => labels[label.role]).sort();
  expect(roles).toEqual(["app", "sandbox"]);
});

it("gives a container the disk of its claim, and mounts that of another", async () => {
  const disks = ["raw", "formatted"].map((name) => {
    const file = join(board.dataDir, name);
    // A disk with data of its own is never formatted.
    writeFileSync(file, name === "raw" ? "raw" : "");
    truncateSync(file, 16 << 20);
    return { name, path: execFileSync("losetup", ["--find", "--show", file]).toString().trim() };
  });
  const objects = disks.flatMap(({ name, path }) => {
    const volumeMode = name === "raw" ? "Block" : "Filesystem";
    const claimRef = { namespace: "default", name };
    return [
      {
        apiVersion: "v1",
        kind: "PersistentVolume",
        metadata: { name },
        spec: { local: { path }, volumeMode, claimRef },
      },
      {
        apiVersion: "v1",
        kind: "PersistentVolumeClaim",
        metadata: { name, namespace: "default" },
        spec: { volumeName: name, volumeMode },
      },
    ];
  });
  board.voter.put(...objects);
  const volumes = disks.map(({ name }) => ({ name, persistentVolumeClaim: { claimName: name } }));
  const container = {
    volumeDevices: [{ name: "raw", devicePath: "/dev/disk" }],
    volumeMounts: [{ name: "formatted", mountPath: "/data" }],
  };
  try {
    const script = "head -c 3 /dev/disk; echo; busybox stat -c %F /dev/disk; ls /data";
    expect(await inside(script, container, { volumes })).toBe("raw\nblock special file\nlost+found");
  } finally {
    await board.stopAgent();
    for (const { id } of await runtime.list(label.uid)) await runtime.remove(id);
    await boardMounts.unmountBelow(board.dataDir);
    for (const { path } of disks) execFileSync("losetup", ["--detach", path]);
  }
});
