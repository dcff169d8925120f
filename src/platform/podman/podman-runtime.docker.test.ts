/** What only Podman's runtime does: its service runs on demand, and sandboxes may be bare. */

import { appendFile, mkdtemp, readdir, readlink, realpath, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { text } from "node:stream/consumers";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import {
  type ContainerChange,
  type Runtime,
  type RuntimeContainerSpec,
  RuntimeUnavailableError,
} from "#agent/ports/runtime.ts";
import { withDiskRemedy } from "#lib/disk-faults.ts";
import { plainContainer } from "#test/support/agent/plain-container.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { containerIds, importBusybox } from "#test/support/private-docker.ts";
import { type PrivatePodman, startPrivatePodman } from "#test/support/private-engine.ts";
import { runCommand } from "../host/run-command.ts";
import { BareSandboxes } from "./bare-sandboxes.ts";
import { eventLogLink } from "./podman-files.ts";
import { podmanRuntime } from "./podman-runtime.ts";

const label = "bramble.io/service-test";
const restMsMax = 60_000;
/** The Podman of another system is fetched at its first use. */
const fetchMsMax = 600_000;

let podman: PrivatePodman;
let runtime: Runtime;
beforeAll(async () => {
  podman = await startPrivatePodman(1);
  await importBusybox(podman.socketPath, "busybox:test");
  runtime = podmanRuntime(podman.socketPath);
}, fetchMsMax);
afterAll(() => podman.stop());

async function followEvents() {
  const abort = new AbortController();
  onTestFinished(() => abort.abort());
  const heard: ContainerChange[] = [];
  const { promise: opened, resolve: onOpen } = Promise.withResolvers<void>();
  void runtime.events(label, onOpen, (change) => heard.push(change), abort.signal);
  await opened;
  return { heard };
}

describe("the service", () => {
  it("ends while it is pinged and its events are followed, and a container's end is still reported", async () => {
    const { heard } = await followEvents();
    const spec = { ...plainContainer, name: "sleeper", image: "busybox:test", labels: { [label]: "yes" } };
    const id = await runtime.create({ ...spec, command: ["sleep", "600"] });
    await runtime.start(id);
    const running = await eventually("the container is found", () => runtime.inspect(id));
    await eventually("the service has ended", () => !podman.isServing(), restMsMax);
    await runtime.ping(AbortSignal.timeout(restMsMax));
    expect(runtime.isUnchanged?.(running)).toBe(true);

    process.kill(running.pid, "SIGKILL");
    await expect.poll(() => heard.map(({ hasStarted }) => hasStarted)).toEqual([true, false]);
    expect(runtime.isUnchanged?.(running)).toBe(false);
    expect(podman.isServing()).toBe(false);
    expect(await runtime.inspect(id)).toMatchObject({ state: "exited", exitCode: 137 });
  });

  it("finds the end of a container that was killed together with its conmon", async () => {
    const id = await runtime.create({
      ...plainContainer,
      name: "orphan",
      image: "busybox:test",
      command: ["sleep", "600"],
    });
    await runtime.start(id);
    const running = await eventually("the container is found", () => runtime.inspect(id));
    const conmon = await runCommand(["ps", "-o", "ppid=", String(running.pid)]);
    for (const pid of [Number.parseInt(conmon, 10), running.pid]) process.kill(pid, "SIGKILL");
    await eventually("its process is gone", () => runtime.isUnchanged?.(running) === false);
    expect(await runtime.inspect(id)).toMatchObject({ state: "exited", exitCode: 255 });
    await runtime.remove(id);
    expect(await runtime.inspect(id)).toBeUndefined();
  });

  it("reports events after Podman has replaced its full log", async () => {
    const log = await realpath(eventLogLink(podman.socketPath));
    const before = await stat(log);
    await appendFile(log, `${JSON.stringify({ note: "x".repeat(1_000) })}\n`.repeat(1_100));
    const { heard } = await followEvents();
    const spec = { ...plainContainer, name: "short", image: "busybox:test", labels: { [label]: "yes" } };
    await runtime.start(await runtime.create({ ...spec, command: ["true"] }));
    await eventually("the start and the end are reported", () => heard.length === 2, restMsMax);
    expect((await stat(log)).ino).not.toBe(before.ino);
  });

  it("keeps the previous file of a container's full log", async () => {
    const script = "seq 1 2000; while [ ! -e /tmp/go ]; do sleep 0.1; done; seq 2001 2500; sleep 600";
    const spec = { ...plainContainer, name: "talker", image: "busybox:test", labels: { [label]: "yes" } };
    const id = await runtime.create({ ...spec, command: ["sh", "-c", script], logFileBytesMax: 50_000 });
    onTestFinished(() => runtime.remove(id));
    await runtime.start(id);
    const signal = AbortSignal.timeout(restMsMax);
    const options = { follow: false, timestamps: false, tailLines: undefined, sinceMs: undefined };
    const readLines = async () => (await text(runtime.logs(id, options, signal))).trim().split("\n");
    await expect.poll(readLines, { timeout: restMsMax }).toHaveLength(2_000);
    await runtime.ping(signal);
    const logFile = (await runtime.inspect(id))?.logFile ?? "";
    await expect.poll(async () => (await stat(logFile)).size, { timeout: restMsMax }).toBe(0);
    await runtime.exec(id, ["sh", "-c", "mkdir -p /tmp; : > /tmp/go"], restMsMax);
    await expect
      .poll(readLines, { timeout: restMsMax })
      .toEqual(Array.from({ length: 2_500 }, (_, index) => `${index + 1}`));
  });

  it("fails a ping when nothing would start the service", async () => {
    await podman.kill();
    onTestFinished(() => podman.start());
    await expect(runtime.ping(AbortSignal.timeout(restMsMax))).rejects.toThrow(RuntimeUnavailableError);
  });
});

describe("a bare sandbox", () => {
  const sandboxSpec = (name: string): RuntimeContainerSpec => ({
    ...plainContainer,
    name,
    image: "busybox:test",
    labels: { [label]: name },
    hostname: "web-0",
    mayBeBare: true,
  });
  const begin = async (spec: RuntimeContainerSpec) => {
    const id = await runtime.create(spec);
    await runtime.start(id);
    return id;
  };
  const join = (sandbox: string, name: string) =>
    begin({
      ...plainContainer,
      name,
      image: "busybox:test",
      command: ["sleep", "600"],
      user: "1000",
      network: { sandbox },
      ipc: { sandbox },
    });
  const shell = async (id: string, script: string) => (await runtime.exec(id, ["sh", "-c", script], 20_000)).output;

  it("gives its containers one network, IPC namespace and shared memory, with the settings of a container's", async () => {
    const before = await containerIds(podman.socketPath);
    const sandbox = await begin(sandboxSpec("shared"));
    expect(await containerIds(podman.socketPath)).toEqual(before);
    const one = await join(sandbox, "one");
    const two = await join(sandbox, "two");
    const usual = await begin({ ...sandboxSpec("usual"), command: ["sleep", "600"], mayBeBare: false });
    const other = await join(usual, "other");

    const namespaces = "busybox readlink /proc/self/ns/net; busybox readlink /proc/self/ns/ipc";
    const own = (await shell(one, namespaces)).trim().split("\n");
    expect(await shell(two, namespaces)).toBe(`${own.join("\n")}\n`);
    for (const kind of ["net", "ipc"]) expect(own).not.toContain(await readlink(`/proc/self/ns/${kind}`));
    await shell(one, "echo hello >/dev/shm/note");
    expect(await shell(two, "cat /dev/shm/note")).toBe("hello\n");

    const settings = `hostname; cat /sys/class/net/*/flags; busybox grep /dev/shm /proc/mounts; ls -ld /dev/shm | busybox cut -c-10
      cd /proc/sys/net; cat ipv4/ip_unprivileged_port_start ipv4/ping_group_range ipv6/conf/default/disable_ipv6`;
    expect(await shell(one, settings)).toBe(await shell(other, settings));
  });

  it("is found by another process, also after its end, until it is removed", async () => {
    const sandbox = await begin(sandboxSpec("found"));
    expect(await begin(sandboxSpec("found"))).toBe(sandbox);
    const later = podmanRuntime(podman.socketPath);
    const list = () => later.list(`${label}=found`);
    expect(await list()).toMatchObject([{ id: sandbox, state: "running", labels: { [label]: "found" } }]);
    await runtime.stop(sandbox, 0);
    expect(await list()).toMatchObject([{ id: sandbox, state: "exited" }]);
    await expect(join(sandbox, "late")).rejects.toThrow(/not running/);
    await runtime.remove(sandbox);
    expect(await list()).toEqual([]);
  });

  it("fails with the same words at each attempt, and leaves no file on a full disk", async () => {
    const disk = await mkdtemp(`${tmpdir()}/bramble-sandboxes-`);
    await runCommand(["mount", "-t", "tmpfs", "-o", "size=64k", "tmpfs", disk]);
    onTestFinished(() => runCommand(["umount", "--lazy", disk]).then(() => rm(disk, { recursive: true })));
    const sandboxes = new BareSandboxes({ records: async () => `${disk}/records`, mounts: () => `${disk}/mounts` });
    const create = () => sandboxes.create(sandboxSpec("failing"), "web-0", { "net.unknown": "1" });
    const id = await create();
    const refusal = await sandboxes.start(id).catch(withDiskRemedy);
    expect.soft(refusal).toMatch(/^cannot create the pod's sandbox: .*net\/unknown.*$/);
    expect.soft(refusal).not.toContain(id);
    await sandboxes.remove(id);

    await writeFile(`${disk}/filler`, Buffer.alloc(64 * 1_024));
    expect(await create().catch(withDiskRemedy)).toContain("The disk is full");
    expect.soft(await readdir(`${disk}/records`)).toEqual([]);
    await runCommand(["mount", "-o", "remount,ro", disk]);
    expect(await create().catch(withDiskRemedy)).toBe(await create().catch(withDiskRemedy));
  });
});
