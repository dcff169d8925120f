/** The tests of every `Runtime`, for the simulated one and for a real engine. */
import { afterEach, describe, expect, it } from "vitest";
import { ensurePauseImage } from "#agent/pause-image/pause-image.ts";
import { pauseImage } from "#agent/pause-image/pause-name.ts";
import type { ContainerChange, Runtime, RuntimeContainerSpec, RuntimeSession } from "#agent/ports/runtime.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { plainContainer } from "./plain-container.ts";

export const conformanceImage = "busybox:test";
/** Exits at once with status 3, on every runtime. */
export const endsWithThree = ["sh", "-c", "exit 3"];

/** The image has no such program. */
export const missingProgram = ["/no/such/program"];

const label = "bramble.io/conformance";

/** `runtime` has `conformanceImage` and no container with the suite's label. */
export function runtimeConformance(name: string, open: () => Runtime): void {
  describe(`${name} as a Runtime`, () => {
    let runtime: Runtime;
    let serial = 0;
    const spec = (changes: Partial<RuntimeContainerSpec> = {}): RuntimeContainerSpec => {
      serial += 1;
      return {
        ...plainContainer,
        name: `conformance-${process.pid}-${serial}`,
        image: conformanceImage,
        labels: { [label]: "yes" },
        command: ["sleep", "600"],
        ...changes,
      };
    };
    const begin = async (changes: Partial<RuntimeContainerSpec> = {}) => {
      runtime ??= open();
      const id = await runtime.create(spec(changes));
      await runtime.start(id);
      return id;
    };

    afterEach(async () => {
      runtime ??= open();
      for (const { id } of await runtime.list(label)) await runtime.remove(id);
    });

    it("starts, stops and removes, each as often as one likes", async () => {
      const id = await begin();
      await runtime.start(id);
      expect(await runtime.inspect(id)).toMatchObject({ state: "running", labels: { [label]: "yes" } });
      expect((await runtime.inspect(id))?.pid).toBeGreaterThan(0);
      await runtime.stop(id, 0);
      await runtime.stop(id, 0);
      const ended = await runtime.inspect(id);
      expect(ended).toMatchObject({ state: "exited", pid: 0, exitCode: 137 });
      expect(ended?.finishedAtMs).toBeGreaterThanOrEqual(Number(ended?.startedAtMs));
      await runtime.remove(id);
      await runtime.remove(id);
      expect(await runtime.inspect(id)).toBeUndefined();
    });

    it("gives a running container other resources", async () => {
      const id = await begin({ resources: { memoryBytes: 64 * 1024 ** 2, cpuMilli: 500 } });
      await runtime.resize(id, { memoryBytes: 128 * 1024 ** 2, cpuMilli: 1_000, cpuShares: 512 });
      expect((await runtime.inspect(id))?.state).toBe("running");
    });

    it("pauses and resumes a container, however often it is asked to", async () => {
      const id = await begin();
      for (const _ of [1, 2]) await runtime.pause(id);
      expect(await runtime.inspect(id)).toMatchObject({ state: "running", isPaused: true });
      for (const _ of [1, 2]) await runtime.resume(id);
      expect((await runtime.inspect(id))?.isPaused ?? false).toBe(false);
      await runtime.stop(id, 0);
      await runtime.pause(id);
    });

    it("returns the container that has the name already", async () => {
      runtime ??= open();
      const wanted = spec();
      expect(await runtime.create(wanted)).toBe(await runtime.create(wanted));
    });

    it("lists by label and by its value", async () => {
      await begin();
      expect(await runtime.list(`${label}=yes`)).toHaveLength(1);
      expect(await runtime.list(`${label}=no`)).toHaveLength(0);
    });

    it("shows a container that never started as created, and how one ended", async () => {
      runtime ??= open();
      const created = await runtime.create(spec());
      expect(await runtime.inspect(created)).toMatchObject({ state: "created", startedAtMs: undefined });
      const id = await begin({ command: endsWithThree });
      await eventually("the container has ended", async () => (await runtime.inspect(id))?.state === "exited");
      expect(await runtime.inspect(id)).toMatchObject({ exitCode: 3, outOfMemory: false });
    });

    it("shows a container whose program is missing as ended, and says why", async () => {
      runtime ??= open();
      const id = await runtime.create(spec({ command: missingProgram }));
      await expect(runtime.start(id)).rejects.toThrow();
      const seen = await runtime.inspect(id);
      expect(seen).toMatchObject({ state: "exited", exitCode: 127, startedAtMs: undefined });
      expect(seen?.error).not.toBe("");
      expect(seen?.finishedAtMs).toBeGreaterThanOrEqual(Number(seen?.createdAtMs));
    });

    it("refuses to join a container that does not run", async () => {
      const sandbox = await begin();
      const joins = { network: { sandbox }, ipc: { sandbox } } as const;
      await begin(joins);
      const early = await runtime.create(spec(joins));
      await runtime.stop(sandbox, 0);
      await expect(runtime.start(early)).rejects.toThrow();
      await expect(begin(joins)).rejects.toThrow();
    });

    it("starts an ended container again, after the one that it has joined was started again", async () => {
      const sandbox = await begin();
      const id = await begin({ network: { sandbox }, ipc: { sandbox } });
      const first = await runtime.inspect(id);
      for (const each of [id, sandbox]) await runtime.stop(each, 0);
      await expect(runtime.start(id)).rejects.toThrow();
      expect((await runtime.inspect(id))?.startedAtMs).toBe(first?.startedAtMs);
      await runtime.setLogAside(id);
      for (const each of [sandbox, id]) await runtime.start(each);
      expect(await runtime.inspect(id)).toMatchObject({ state: "running" });
      expect((await runtime.inspect(id))?.startedAtMs).toBeGreaterThan(Number(first?.startedAtMs));
      expect(await runtime.exec(id, ["true"], 5_000)).toMatchObject({ exitCode: 0 });
    });

    it("removes a container that others have joined, and keeps those", async () => {
      const sandbox = await begin();
      const member = await begin({ network: { sandbox }, ipc: { sandbox } });
      await runtime.stop(member, 0);
      await runtime.remove(sandbox);
      expect((await runtime.list(label)).map(({ id }) => id)).toEqual([member]);
    });

    it("knows which images it holds", async () => {
      runtime ??= open();
      expect(await runtime.image(conformanceImage)).toMatchObject({ user: "" });
      expect(await runtime.image("bramble/never-made:1")).toBeUndefined();
      await expect(runtime.create(spec({ image: "bramble/never-made:1" }))).rejects.toThrow(/never-made/);
    });

    it("lists its images, and forgets one that nobody uses", async () => {
      await begin();
      await ensurePauseImage(runtime, process.arch === "x64" ? "amd64" : process.arch);
      const named = async (name: string) => (await runtime.images()).find(({ names }) => names.includes(name));
      expect(await named(conformanceImage)).toMatchObject({ isUsed: true });
      const unused = await named(pauseImage);
      expect(unused).toMatchObject({ isUsed: false, id: (await runtime.image(pauseImage))?.id });
      if (unused !== undefined) await runtime.removeImage(unused);
      expect(await runtime.image(pauseImage)).toBeUndefined();
      const { sizeBytes, freeBytes } = await runtime.imageSpace();
      expect(sizeBytes).toBeGreaterThan(freeBytes);
      expect(freeBytes).toBeGreaterThan(0);
    });

    it("tells of containers that start and end", async () => {
      runtime ??= open();
      const abort = new AbortController();
      const heard: ContainerChange[] = [];
      let isOpen = false;
      const following = runtime.events(
        label,
        () => (isOpen = true),
        (change) => heard.push(change),
        abort.signal,
      );
      await eventually("the stream stands", () => isOpen);
      const id = await begin();
      await eventually("the start was told", () => heard.length === 1);
      await runtime.stop(id, 0);
      await eventually("the end was told", () => heard.length >= 2);
      expect(new Set(heard.map(({ labels }) => labels[label]))).toEqual(new Set(["yes"]));
      expect(new Set(heard.map((change) => change.id))).toEqual(new Set([id]));
      expect(heard.map(({ hasStarted }) => hasStarted).slice(0, 2)).toEqual([true, false]);
      abort.abort();
      await following;
    });

    it("lets somebody talk to a command, until its input ends", async () => {
      const id = await begin();
      const options = { stdin: true, stdout: true, stderr: true, tty: false };
      const session = await runtime.openExec(id, ["cat"], options);
      const said = textOf(session);
      await session.write(new TextEncoder().encode("hello"));
      session.endInput();
      expect(await said).toBe("hello");
      expect(await session.exitCode()).toBe(0);
      await session.close();
    });

    it("refuses to talk to what does not run", async () => {
      const id = await begin();
      await runtime.stop(id, 0);
      const options = { stdin: false, stdout: true, stderr: true, tty: false };
      await expect(runtime.openExec(id, ["true"], options)).rejects.toThrow(/not running/);
    });

    it("ends a followed log with its container", async () => {
      const id = await begin();
      const options = { follow: true, tailLines: undefined, sinceMs: undefined, timestamps: false };
      const { signal } = new AbortController();
      const following = (async () => {
        for await (const _ of runtime.logs(id, options, signal));
        return "ended";
      })();
      await runtime.stop(id, 0);
      expect(await following).toBe("ended");
    });

    it("refuses to run a command where nothing runs", async () => {
      const id = await begin();
      expect(await runtime.exec(id, ["true"], 5_000)).toMatchObject({ exitCode: 0 });
      await runtime.stop(id, 0);
      await expect(runtime.exec(id, ["true"], 5_000)).rejects.toThrow(/not running/);
    });
  });
}

async function textOf({ output }: RuntimeSession): Promise<string> {
  let text = "";
  for await (const { bytes } of output) text += new TextDecoder().decode(bytes);
  return text;
}
