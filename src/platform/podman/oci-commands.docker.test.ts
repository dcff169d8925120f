/** Commands and pauses that bypass Podman, with a real Podman beside them. */
import { mkdtemp, readdir, readFile, rename, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from "vitest";
import { type Runtime, type RuntimeContainerSpec, RuntimeUnavailableError } from "#agent/ports/runtime.ts";
import type { Fault } from "#lib/parts/fault.ts";
import { plainContainer } from "#test/support/agent/plain-container.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { importBusybox } from "#test/support/private-docker.ts";
import { type PrivatePodman, startPrivatePodman } from "#test/support/private-engine.ts";
import { dockerRuntime } from "../docker/docker-runtime.ts";
import { OciCommands } from "./oci-commands.ts";
import { findOciContainer } from "./oci-container.ts";
import { runnerSuffix } from "./on-demand-script.ts";
import { podmanRuntime } from "./podman-runtime.ts";

const label = "bramble.io/commands-test";
const waitMs = 60_000;
/** The Podman of another system is fetched at its first use. */
const fetchMsMax = 600_000;

let podman: PrivatePodman;
let runtime: Runtime;
let faults: readonly Fault[] = [];
let id: string;
const onFaults = (all: readonly Fault[]) => {
  faults = all;
};
const shell = (script: string, timeoutMs = waitMs) => runtime.exec(id, ["sh", "-c", script], timeoutMs);
const podmanHasEnded = () => eventually("the service has ended", () => !podman.isServing(), waitMs);

const spec: RuntimeContainerSpec = {
  ...plainContainer,
  name: "probed",
  image: "busybox:test",
  labels: { [label]: "probed" },
  command: ["sleep", "600"],
  env: ["GREETING=good day"],
  workingDir: "/tmp",
  user: "1000:2000",
  ulimits: [{ name: "fsize", soft: -1, hard: -1 }],
  resources: { memoryBytes: 64 * 1024 ** 2, oomScoreAdjust: 900 },
  security: { ...plainContainer.security, groups: ["3000"], capabilitiesDrop: ["NET_RAW"], noNewPrivileges: true },
};

beforeAll(async () => {
  podman = await startPrivatePodman(1);
  await importBusybox(podman.socketPath, "busybox:test");
  runtime = podmanRuntime(podman.socketPath, { onCommandFaults: onFaults });
  id = await runtime.create(spec);
  await runtime.start(id);
}, fetchMsMax);
afterAll(() => podman.stop());

/** The modification times of Podman's files, without those of containers' own. */
async function readStorageTimes(): Promise<readonly string[]> {
  const root = join(dirname(podman.socketPath), "root");
  const entries = await readdir(root, { recursive: true });
  const own = entries.filter((path) => !path.startsWith("overlay/"));
  return Promise.all(own.map(async (path) => `${path} ${(await stat(join(root, path))).mtimeMs}`));
}

it("runs a probe and pauses for a copy without starting Podman or changing a file of it", async () => {
  const list = () => runtime.list(`${label}=probed`);
  await list();
  await podmanHasEnded();
  const before = await readStorageTimes();
  expect(await shell("echo out; echo err >/dev/stderr; exit 3")).toEqual({ exitCode: 3, output: "out\nerr\n" });
  expect(await runtime.exec(id, ["absent"], waitMs)).toMatchObject({
    exitCode: 127,
    output: expect.stringContaining("absent"),
  });
  await runtime.pause(id);
  expect(await list()).toMatchObject([{ state: "running", isPaused: true }]);
  await runtime.resume(id);
  expect((await list())[0]?.isPaused).toBeUndefined();
  await podmanHasEnded();
  expect(await readStorageTimes()).toEqual(before);
  expect(faults).toEqual([]);
});

it("gives a command the user, environment, directory and limits of the container's first process", async () => {
  const describe = (pid: string) =>
    shell(`cd /proc/${pid}; busybox grep -E '^(Uid|Gid|Groups|Cap|NoNewPrivs|Seccomp:|Umask)' status
      cat cgroup limits oom_score_adj; for link in ns/*; do busybox readlink $link; done`);
  const { output } = await describe("$$");
  expect(output).toBe((await describe("1")).output);
  expect(output).toMatch(/^Uid:\t1000\t.*^Gid:\t2000\t.*^Groups:.*3000.*^NoNewPrivs:\t1.*^Seccomp:\t2.*^900$/ms);
  expect((await shell("echo $GREETING; pwd; ls /proc/$$/fd; true")).output).toBe("good day\n/tmp\n0\n1\n2\n");
  const settings = { workingDir: "/bin", env: ["GREETING=hello"] };
  const changed = await runtime.exec(id, ["sh", "-c", "echo $GREETING; pwd"], waitMs, undefined, settings);
  expect(changed.output).toBe("hello\n/bin\n");
});

it("ends a late command with its children, and does not wait for those of one that has ended", async () => {
  const listCommands = async () => (await shell("cat /proc/[0-9]*/cmdline")).output.replaceAll("\0", " ");
  expect(await shell("sleep 70 & echo left")).toEqual({ exitCode: 0, output: "left\n" });
  await expect(shell("sleep 80; true", 500)).rejects.toThrow("timed out after 500 ms");
  await expect.poll(listCommands, { timeout: waitMs }).not.toContain("sleep 80");
  expect(await listCommands()).toContain("sleep 70");
  expect((await shell("busybox seq 100000")).output).toHaveLength(10_240);
  expect((await shell("kill -9 $$")).exitCode).toBe(137);
});

it("lets Podman run commands under the script of an earlier release, and says so until that is mended", async () => {
  const path = `${podman.socketPath}${runnerSuffix}`;
  await rename(path, `${path}.away`);
  for (const _ of [1, 2]) expect(await shell("echo $GREETING")).toEqual({ exitCode: 0, output: "good day\n" });
  expect(faults).toMatchObject([
    { reason: "ProbesWriteToDisk", remedy: expect.stringContaining("bramble engine podman") },
  ]);
  await rename(`${path}.away`, path);
  await shell("true");
  expect(faults).toEqual([]);
});

it("judges no probe while an upgrade has removed the runtime, and goes on with the new one", async () => {
  const container = findOciContainer(id, (await runtime.inspect(id))?.pid ?? 0);
  if (container === undefined) throw new Error("the container does not run");
  const replaced = join(dirname(podman.socketPath), "crun");
  const commands = new OciCommands(() => `${podman.socketPath}${runnerSuffix}`, onFaults);
  const run = () => commands.run({ ...container, runtime: replaced }, { command: ["true"], timeoutMs: waitMs });
  for (const _ of [1, 2]) await expect(run()).rejects.toThrow(RuntimeUnavailableError);
  expect(faults).toMatchObject([{ reason: "ProgramMissing", remedy: expect.stringContaining("--reinstall crun") }]);
  await writeFile(replaced, "#!/bin/sh\necho unknown state; exit 1", { mode: 0o755 });
  expect(await run()).toBeUndefined();
  expect(faults).toMatchObject([{ reason: "ProbesWriteToDisk", message: expect.stringContaining("unknown state") }]);
  await writeFile(replaced, await readFile(container.runtime));
  expect(await run()).toEqual({ exitCode: 0, output: "" });
  expect(faults).toEqual([]);
});

it("resumes what an earlier process has left paused, with or without Podman", async () => {
  for (const earlier of [podmanRuntime(podman.socketPath), dockerRuntime(podman.socketPath)]) {
    await earlier.pause(id);
    expect(await runtime.inspect(id)).toMatchObject({ isPaused: true });
    await runtime.resume(id);
    expect((await runtime.inspect(id))?.isPaused).toBeUndefined();
  }
});

it("lists a container that somebody else has added to a remembered list", async () => {
  expect(await runtime.list(`${label}=probed`)).toHaveLength(1);
  await podmanRuntime(podman.socketPath).create({ ...spec, name: "added" });
  await podmanHasEnded();
  expect(await runtime.list(`${label}=probed`)).toHaveLength(2);
});

it("makes the agent connect again after Podman was upgraded", async () => {
  const directory = await mkdtemp(join(tmpdir(), "bramble-upgraded-"));
  onTestFinished(() => rm(directory, { recursive: true }));
  const install = async () => {
    await writeFile(join(directory, "new"), "", { mode: 0o755 });
    await rename(join(directory, "new"), join(directory, "podman"));
  };
  await install();
  vi.stubEnv("PATH", `${directory}:${process.env["PATH"]}`);
  onTestFinished(() => void vi.unstubAllEnvs());
  const following = runtime.events(label, vi.fn(), vi.fn(), AbortSignal.timeout(waitMs));
  await install();
  await podmanHasEnded();
  await runtime.ping(AbortSignal.timeout(waitMs));
  await expect(following).rejects.toThrow("Podman was replaced");
});
