import { setTimeout as pause } from "node:timers/promises";
import Dockerode from "dockerode";
import { afterAll, describe, expect, it, vi } from "vitest";
import { ensurePauseImage } from "#agent/pause-image/pause-image.ts";
import { pauseImage } from "#agent/pause-image/pause-name.ts";
import type { RuntimeContainerSpec } from "#agent/ports/runtime.ts";
import { InvalidImageNameError, RuntimeUnavailableError } from "#agent/ports/runtime.ts";
import { conformanceImage, runtimeConformance } from "#test/support/agent/runtime-conformance.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { requireEngine } from "./docker-runtime.ts";
import { killExec } from "./docker-session.ts";
import { engineSocketPath } from "./engine-socket.ts";
import { openRuntime } from "./open-runtime.ts";

const runtime = await openRuntime(engineSocketPath(process.env));

runtimeConformance("the engine", () => runtime);

describe("the engine", () => {
  const label = "bramble.io/docker-test";
  const base: RuntimeContainerSpec = {
    name: "",
    image: conformanceImage,
    labels: { [label]: "yes" },
    command: undefined,
    args: undefined,
    env: ["GREETING=hello world"],
    workingDir: "/tmp",
    user: "1000:1000",
    hostname: undefined,
    stdin: false,
    stdinOnce: false,
    tty: false,
    network: "own",
    ipc: "own",
    pid: "own",
    mounts: [],
    resources: { memoryBytes: 32 * 1024 * 1024, cpuShares: 128, cpuMilli: 500 },
    security: {
      privileged: false,
      readOnlyRootFilesystem: true,
      noNewPrivileges: true,
      capabilitiesAdd: [],
      capabilitiesDrop: ["ALL"],
      groups: [],
    },
  };

  afterAll(async () => {
    for (const { id } of await runtime.list(label)) await runtime.remove(id);
  });

  it("resumes a container that was paused just as a command began in it", async () => {
    const id = await runtime.create({ ...base, name: "paused", command: ["sleep", "600"] });
    await runtime.start(id);
    for (let waitMs = 0; waitMs < 120; waitMs += 10) {
      // The engine refuses a command that comes after the pause.
      const command = runtime.exec(id, ["true"], 20_000).catch(() => {});
      await pause(waitMs);
      await runtime.pause(id);
      await pause(50);
      const resuming = runtime.list(label).then(() => runtime.resume(id));
      expect(await Promise.race([resuming, pause(15_000, "hangs", { ref: false })])).toBeUndefined();
      await command;
    }
    await runtime.remove(id);
  });

  it("runs the sandbox made by ourselves, and joins containers to it", async () => {
    await ensurePauseImage(runtime, process.arch === "x64" ? "amd64" : process.arch);
    const sandbox = await runtime.create({
      ...base,
      name: "sandbox",
      image: pauseImage,
      hostname: "pod-0",
      user: undefined,
    });
    await runtime.start(sandbox);
    expect(await runtime.inspect(sandbox)).toMatchObject({ state: "running" });
    const joins = { network: { sandbox }, ipc: { sandbox }, pid: { sandbox } } as const;
    const member = await runtime.create({ ...base, ...joins, name: "member", command: ["sleep", "600"] });
    await runtime.start(member);
    // Its first process is the sandbox's, for it shares the process namespace.
    const { output } = await runtime.exec(member, ["sh", "-c", "hostname; cat /proc/1/cmdline; echo; id; pwd"], 20_000);
    // Podman gives the user a name.
    expect(output).toMatch(/^pod-0\n\/pause\0\nuid=1000(\(\S+\))? gid=1000.*\n\/tmp\n$/);
    const { cpuNs = 0, memoryBytes = 0 } = (await runtime.usage(member)) ?? {};
    expect([cpuNs > 0, memoryBytes > 0, memoryBytes < 32 * 1024 * 1024]).toEqual([true, true, true]);
    await runtime.remove(member);
    await runtime.remove(sandbox);
  });

  it("gives the environment and the limits, and reads the logs of both streams", async () => {
    const script =
      "echo $GREETING; echo trouble >&2; cat /sys/fs/cgroup/memory/memory.limit_in_bytes /sys/fs/cgroup/memory.max 2>/dev/null; touch /x || true";
    const id = await runtime.create({ ...base, name: "talker", command: ["sh"], args: ["-c", script] });
    await runtime.start(id);
    await eventually("it has ended", async () => (await runtime.inspect(id))?.state === "exited");
    let text = "";
    const options = { follow: false, tailLines: undefined, sinceMs: undefined, timestamps: false };
    for await (const chunk of runtime.logs(id, options, new AbortController().signal))
      text += new TextDecoder().decode(chunk);
    expect(text).toContain("hello world\n");
    expect(text).toContain("trouble\n");
    expect(text).toContain("33554432");
    expect(text).toMatch(/Read-only file system/);
  });

  it("changes the limit of a running container", async () => {
    const id = await runtime.create({ ...base, name: "resized", command: ["sleep", "600"] });
    await runtime.start(id);
    await runtime.resize(id, { memoryBytes: 64 * 1024 * 1024 });
    const limit = ["cat", "/sys/fs/cgroup/memory/memory.limit_in_bytes", "/sys/fs/cgroup/memory.max"];
    expect((await runtime.exec(id, limit, 20_000)).output).toContain("67108864");
  });

  it("tells that a container has run out of memory", async ({ onTestFinished }) => {
    const following = new AbortController();
    onTestFinished(() => following.abort());
    await new Promise<void>(
      (onOpen, fail) => void runtime.events(label, onOpen, () => {}, following.signal).catch(fail),
    );
    // The engine begins to watch for OOM kills only after the start.
    const id = await runtime.create({
      ...base,
      name: "greedy",
      command: ["sh", "-c", "sleep 1; x=a; while :; do x=$x$x; done"],
    });
    await runtime.start(id);
    await expect.poll(() => runtime.inspect(id)).toMatchObject({ state: "exited", outOfMemory: true });
  });

  it("says in one line what to do where no engine answers", async () => {
    await expect(requireEngine("/nowhere/docker.sock")).rejects.toThrow(/apt install docker\.io/);
    await expect((await openRuntime("/nowhere/docker.sock")).list("x")).rejects.toThrow(RuntimeUnavailableError);
  });

  it("tells an invalid name of an image from a missing image", async () => {
    for (const name of ["Shop:2", "shop::2", "shop@sha256:1"])
      await expect(runtime.image(name)).rejects.toThrow(InvalidImageNameError);
  });

  it("does not take an imported image for one that can be pulled again", async () => {
    const imported = (await runtime.images()).find(({ names }) => names.includes(conformanceImage));
    expect(imported).toMatchObject({ isFromRegistry: false });
  });

  it("counts the files that a container writes to its own layer", async () => {
    const security = { ...base.security, readOnlyRootFilesystem: false };
    const id = await runtime.create({ ...base, name: "writer", user: undefined, security, command: ["sleep", "600"] });
    await runtime.start(id);
    await runtime.exec(id, ["sh", "-c", "for i in $(busybox seq 100); do echo > /tmp/$i; done"], 20_000);
    expect((await runtime.diskUse([id])).get(id)?.inodes).toBeGreaterThan(100);
  });

  it("ends a command that begins only after it was given up, and waits for none that has ended", async () => {
    const id = await runtime.create({ ...base, name: "late", command: ["sleep", "600"] });
    await runtime.start(id);
    const container = new Dockerode({ socketPath: engineSocketPath(process.env) }).getContainer(id);
    const late = await container.exec({ Cmd: ["sleep", "600"], AttachStdout: true });
    const questions = vi.spyOn(late, "inspect");
    const ending = killExec(late);
    await questions.mock.results[0]?.value;
    (await late.start({ hijack: true })).resume();
    await ending;
    await expect.poll(() => late.inspect()).toMatchObject({ Running: false, ExitCode: 137 });

    const ended = await container.exec({ Cmd: ["true"], AttachStdout: true });
    await (await ended.start({ hijack: true })).toArray();
    const questionsAfterEnd = vi.spyOn(ended, "inspect");
    await killExec(ended);
    expect(questionsAfterEnd).toHaveBeenCalledOnce();
  });

  it("ends a command whose time runs out while the engine starts it", async () => {
    const id = await runtime.create({ ...base, name: "starting", command: ["sleep", "600"] });
    await runtime.start(id);
    for (const timeoutMs of [5, 10, 15, 20, 30, 45, 70, 100]) {
      await expect(runtime.exec(id, ["sleep", "60"], timeoutMs)).rejects.toThrow("timed out");
      await runtime.exec(id, ["true"], 20_000);
    }
    const commands = async () => (await runtime.exec(id, ["sh", "-c", "cat /proc/[0-9]*/cmdline"], 20_000)).output;
    await eventually("all have ended", async () => !(await commands()).includes("sleep\u000060\0"));
  });

  it("ends a command that outlasts its time", async () => {
    const id = await runtime.create({ ...base, name: "slow", command: ["sleep", "600"] });
    await runtime.start(id);
    await expect(runtime.exec(id, ["sleep", "60"], 200)).rejects.toThrow(/timed out after 200 ms/);
    const commands = async () => (await runtime.exec(id, ["sh", "-c", "cat /proc/[0-9]*/cmdline"], 20_000)).output;
    await eventually("it has ended", async () => !(await commands()).includes("sleep\u000060\0"));
    // One that may take as long as it likes is left alone by whoever waits for it no longer.
    const giveUp = new AbortController();
    const running = runtime.exec(id, ["sleep", "70"], Number.POSITIVE_INFINITY, giveUp.signal);
    await eventually("it runs", async () => (await commands()).includes("sleep\u000070\0"));
    giveUp.abort(new Error("enough"));
    await expect(running).rejects.toThrow("enough");
    expect(await commands()).toContain("sleep\u000070\0");
  });
});
