/** Links and kept logs, with a real engine's files. */
import { appendFile, mkdtemp, readdir, readFile, rm, stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { text } from "node:stream/consumers";
import { afterEach, beforeEach, expect, it } from "vitest";
import { keptLogsDirectory } from "#platform/docker/docker-runtime.ts";
import { engineSocketPath } from "#platform/docker/engine-socket.ts";
import { loadDockerode } from "#platform/docker/load-dockerode.ts";
import { openRuntime } from "#platform/docker/open-runtime.ts";
import { podDialler } from "#platform/host/network/pod-dialler.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import { unknownOwner } from "#protocol/log-runs.ts";
import { plainContainer } from "#test/support/agent/plain-container.ts";
import { openStream } from "#test/support/agent/stream-bench.ts";
import { podObject } from "#test/support/agent/test-board.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { partContext } from "#test/support/lib/part-context.ts";
import { label } from "../pod/observed-pod.ts";
import { listKeptFiles } from "./kept-files.ts";
import { readLogFiles } from "./log-file.ts";
import { PodLogs, type PodLogsOptions } from "./pod-logs.ts";

const image = "busybox:test";
const socketPath = engineSocketPath(process.env);
const engine = await openRuntime(socketPath);
const kept = await keptLogsDirectory(socketPath);
/** The engine's directory of containers, and its entry for the line `hello`. */
const [containers, hello] = {
  docker: ["containers", /^\{"log":"hello\\n","stream":"stdout",.*\}\n$/] as const,
  podman: ["overlay-containers", /^\S+ stdout F hello\n$/] as const,
}[engine.engine];
let linkDirectory: string;
let started: PodLogs | undefined;

beforeEach(async () => {
  linkDirectory = await mkdtemp(join(tmpdir(), "bramble-links-"));
});
afterEach(async () => {
  await started?.stop();
  for (const { id } of await engine.list(label.uid)) await engine.remove(id);
  for (const directory of [kept, linkDirectory]) await rm(directory, { recursive: true, force: true });
});

function startLogs(budget: Partial<PodLogsOptions["budget"]> = {}): PodLogs {
  started = new PodLogs({
    ...partContext(systemClock),
    runtime: engine,
    linkDirectory,
    findKeptDirectory: async () => kept,
    budget: { bytesMax: 100_000_000, ageMsMax: 3_600_000, ...budget },
  });
  return started;
}

/** The pod `web-1` belongs to the Deployment `web`. */
const labelsOf = (pod: string) => ({
  [label.namespace]: "home",
  [label.pod]: pod,
  [label.uid]: `uid-${pod}`,
  [label.container]: "main",
  [label.attempt]: "0",
  [label.workload]: `deployments/${pod.split("-")[0]}`,
});

const exited = (id: string) => eventually("it exits", async () => (await engine.inspect(id))?.state === "exited");

async function run({ runtime }: Pick<PodLogs, "runtime">, pod: string, script: string): Promise<string> {
  const id = await runtime.create({
    ...plainContainer,
    name: pod,
    image,
    labels: labelsOf(pod),
    command: ["sh", "-c", script],
  });
  await runtime.start(id);
  await exited(id);
  return id;
}

/** Asks the board for the log of this container of `web-1`. */
function openRun(id: string): ReturnType<typeof openStream> {
  const board = { runtime: engine, dialler: podDialler(systemClock), clock: systemClock, pod: podObject("other") };
  const request = { type: "logRun", namespace: "home", pod: "web-1", run: id.slice(0, 12), timestamps: false } as const;
  return openStream({ ...board, keptLogs: async () => kept }, request);
}

const links = async (folder: string) => (await readdir(join(linkDirectory, folder))).sort();
const keptPods = async () => (await listKeptFiles(kept)).map(({ pod }) => pod);
const keptText = async () => {
  const paths = (await listKeptFiles(kept)).map(({ path }) => path);
  return text(readLogFiles(paths, { timestamps: false, tailLines: undefined, sinceMs: undefined }));
};

it("links a log under a kubelet's names, and keeps the very same file when its container goes", async () => {
  const logs = startLogs();
  const id = await run(logs, "web-1", "echo hello; exit 3");
  const link = join(linkDirectory, "containers", `web-1_home_main-${id}.log`);
  const line = await eventually("it is linked", () => readFile(link, "utf8"));
  expect(line).toMatch(hello);
  const { ino } = await stat(join(linkDirectory, "pods/home_web-1_uid-web-1/main/0.log"));
  await logs.runtime.remove(id);
  const [file] = await listKeptFiles(kept);
  expect(file).toMatchObject({ namespace: "home", owner: { resource: "deployments", name: "web" }, exitCode: 3 });
  expect((await stat(file?.path ?? "")).ino).toBe(ino);
  expect([await links("pods"), await links("containers"), await keptText()]).toEqual([[], [], "hello\n"]);
});

it.each([
  ["echo hello", "hello\n"],
  ["true", ""],
])("serves the log of `%s` at every moment of its container's removal", async (script, lines) => {
  const logs = startLogs();
  const id = await run(logs, "web-1", script);
  let isRemoved = false;
  const readUntilRemoved = async () => {
    do {
      const { text, ended } = openRun(id);
      // An empty log is not kept.
      const gone = lines === "" ? [expect.objectContaining({ reason: "NotFound" })] : [];
      expect(await ended).toBeOneOf([{ type: "closed" }, ...gone]);
      expect(await text).toBe(lines);
    } while (!isRemoved);
  };
  const removal = logs.runtime.remove(id).finally(() => {
    isRemoved = true;
  });
  await Promise.all([removal, ...Array.from({ length: 8 }, readUntilRemoved)]);
});

it.runIf(engine.engine === "docker")("tells a log that the engine refuses from one that is gone", async () => {
  const { id } = await loadDockerode(socketPath).createContainer({
    Image: image,
    Cmd: ["echo", "hello"],
    Labels: labelsOf("web-1"),
    HostConfig: { NetworkMode: "none", LogConfig: { Type: "none", Config: {} } },
  });
  await engine.start(id);
  await exited(id);
  expect(await openRun(id).ended).toMatchObject({
    message: expect.stringMatching(/cannot read this log of pod home\/web-1: .*does not support reading/),
  });
  await engine.remove(id);
  expect(await openRun(id).ended).toMatchObject({
    message: expect.stringMatching(/no longer has this log of pod home\/web-1$/),
  });
});

it.each([
  ["the engine's containers, as Fluent Bit and Alloy do", join(dirname(kept), containers)],
  ["the directory above the engine's, as Vector does", `${dirname(dirname(kept))}/`],
])("can be read by a collector that mounts %s", async (_, files) => {
  await run(startLogs(), "web-1", "echo hello");
  await expect.poll(() => links("containers")).toHaveLength(1);
  const id = await engine.create({
    ...plainContainer,
    name: "collector",
    image,
    labels: { [label.uid]: "collector" },
    command: ["sleep", "60"],
    mounts: [linkDirectory, files].map((source) => ({ source, target: source, readOnly: true })),
  });
  await engine.start(id);
  const { output } = await engine.exec(id, ["sh", "-c", `cat ${linkDirectory}/containers/*.log`], 10_000);
  expect(output).toMatch(hello);
});

// No earlier release knew Podman.
it.runIf(engine.engine === "docker")("copies the log of a container that an earlier release has made", async () => {
  const { [label.workload]: _, ...labels } = labelsOf("web-1");
  const container = await loadDockerode(socketPath).createContainer({
    Image: image,
    Cmd: ["echo", "from before"],
    Labels: labels,
    HostConfig: { NetworkMode: "none", LogConfig: { Type: "local", Config: {} } },
  });
  await engine.start(container.id);
  await exited(container.id);
  await startLogs().runtime.remove(container.id);
  expect(await keptText()).toBe("from before\n");
  expect(await listKeptFiles(kept)).toMatchObject([{ owner: { resource: unknownOwner, name: "web-1" } }]);
});

it("makes room at the cost of the workload that talks most", async () => {
  const logs = startLogs({ bytesMax: 250_000 });
  await logs.runtime.remove(await run(logs, "quiet-1", "echo once"));
  for (const pod of ["loud-1", "loud-2", "loud-3"])
    await logs.runtime.remove(await run(logs, pod, `yes ${"x".repeat(1_000)} | head -n 80`));
  await expect.poll(keptPods).toEqual(["loud-2", "loud-3", "quiet-1"]);
});

it("removes a log at its age, with its directories", async () => {
  const logs = startLogs({ ageMsMax: 1500 });
  await logs.runtime.remove(await run(logs, "web-1", "echo hello"));
  expect(await keptPods()).toEqual(["web-1"]);
  await expect.poll(() => readdir(kept)).toEqual([]);
});

it("keeps nothing with a budget of 0", async () => {
  const logs = startLogs({ bytesMax: 0 });
  await logs.runtime.remove(await run(logs, "web-1", "echo hello"));
  expect(await keptPods()).toEqual([]);
});

it.each([
  ["half an entry", '{"log":"thr'],
  ["zeros", "\0".repeat(40_000)],
])("mends a log at whose end a power cut has left %s, so that the engine reads all of its lines", async (_, damage) => {
  const id = await run({ runtime: engine }, "web-1", "echo one; echo two");
  const { logFile = "" } = (await engine.inspect(id)) ?? {};
  const whole = await readFile(logFile, "utf8");
  await appendFile(logFile, damage);
  startLogs();
  await expect.poll(() => readFile(logFile, "utf8")).toBe(whole);
  const all = { follow: false, timestamps: false, tailLines: undefined, sinceMs: undefined };
  expect(await text(engine.logs(id, all, AbortSignal.timeout(10_000)))).toBe("one\ntwo\n");
});

it("catches up with containers that came and went while it did not run", async () => {
  const before = startLogs();
  const gone = await run(before, "web-1", "echo one");
  await expect.poll(() => links("containers")).toHaveLength(1);
  await before.stop();
  await engine.remove(gone);
  const id = await engine.create({
    ...plainContainer,
    name: "web-2",
    image,
    labels: labelsOf("web-2"),
    command: ["echo", "two"],
  });
  await engine.start(id);
  startLogs();
  await expect.poll(() => links("containers")).toEqual([`web-2_home_main-${id}.log`]);
  expect(await links("pods")).toEqual(["home_web-2_uid-web-2"]);
});
