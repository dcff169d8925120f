import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { readFile } from "node:fs/promises";
import { setTimeout as pause } from "node:timers/promises";
import { afterEach, describe, expect, it } from "vitest";
import { gapNotice } from "#agent/logs/log-file.ts";
import type { RuntimeContainerSpec, RuntimeLogOptions, RuntimeSession } from "#agent/ports/runtime.ts";
import { kernelDate, kernelMs } from "#lib/dates.ts";
import { plainContainer } from "#test/support/agent/plain-container.ts";
import { conformanceImage } from "#test/support/agent/runtime-conformance.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { repetitions } from "#test/support/repetitions.ts";
import { detectEngine, engineSocketPath } from "./engine-socket.ts";
import { loadDockerode } from "./load-dockerode.ts";
import { openRuntime } from "./open-runtime.ts";

const runtime = await openRuntime(engineSocketPath(process.env));
const label = "bramble.io/streams-test";
const all = { stdin: true, stdout: true, stderr: true, tty: false };
const { signal } = new AbortController();
const slowRuns = repetitions({ usual: 4, long: 200, variable: "BRAMBLE_EXEC_RUNS" });
/** Writes blocks of 4 KiB and counts them until all buffers are full, and then exits. */
const fillBuffers = `cd /dev/shm; : >count; while printf %4096s x; do echo >>count; done &
  until [ -s count ] && [ "$(wc -l <count)" = "$before" ]; do before=$(wc -l <count); sleep 1; done; kill -9 $!; : >ended`;
/** Prints that count, once Docker would have dropped the output. */
const countLater = "cd /dev/shm; until [ -e ended ]; do sleep 0.1; done; sleep 3; wc -l <count";
let serial = 0;

async function begin(script: string, changes: Partial<RuntimeContainerSpec> = {}): Promise<string> {
  serial += 1;
  const id = await runtime.create({
    ...plainContainer,
    name: `streams-${process.pid}-${serial}`,
    image: conformanceImage,
    labels: { [label]: "yes" },
    command: ["sh", "-c", script],
    ...changes,
  });
  await runtime.start(id);
  return id;
}

const begun = () => begin("sleep 600");
const sh = (script: string) => ["sh", "-c", script];

async function heard({ output }: RuntimeSession): Promise<{ 1: Buffer; 2: Buffer }> {
  const parts = { 1: [] as Uint8Array[], 2: [] as Uint8Array[] };
  for await (const { channel, bytes } of output) parts[channel].push(bytes);
  return { 1: Buffer.concat(parts[1]), 2: Buffer.concat(parts[2]) };
}

async function logOf(id: string, options: Partial<RuntimeLogOptions> = {}): Promise<string> {
  const chunks: Uint8Array[] = [];
  const wanted = { follow: false, tailLines: undefined, sinceMs: undefined, timestamps: false, ...options };
  for await (const chunk of runtime.logs(id, wanted, signal)) chunks.push(chunk);
  return Buffer.concat(chunks).toString();
}

afterEach(async () => {
  for (const { id } of await runtime.list(label)) await runtime.remove(id);
});

describe("a command on the engine", () => {
  it.each([0, 1, 7, 137])("tells that it ended with %d", async (code) => {
    const session = await runtime.openExec(await begun(), sh(`exit ${code}`), all);
    await heard(session);
    expect(await session.exitCode()).toBe(code);
  });

  it("whose container is removed before its result is read says that output may be missing", async () => {
    const id = await begun();
    const session = await runtime.openExec(id, sh("echo rows"), all);
    await heard(session);
    await runtime.remove(id);
    await expect(session.exitCode()).rejects.toThrow("its output may be incomplete");
  });

  it("that cannot be found says so and fails", async () => {
    const session = await runtime.openExec(await begun(), ["no-such-program"], all);
    const said = await heard(session);
    // Docker says so on the standard output.
    expect(`${said[1]}${said[2]}`).toMatch(/executable file not found/);
    // A shell says 127, the engine 126 or 127 by its version.
    expect([126, 127]).toContain(await session.exitCode());
  });

  it("keeps its errors apart, and answers after its input has ended", async () => {
    const session = await runtime.openExec(await begun(), sh("wc -c; echo trouble >&2"), all);
    const said = heard(session);
    await session.write(Buffer.from("12345"));
    session.endInput();
    expect(await said).toEqual({ 1: Buffer.from("5\n"), 2: Buffer.from("trouble\n") });
  });

  it("carries 20 MB in and out at once, unchanged", async () => {
    const session = await runtime.openExec(await begun(), ["cat"], all);
    const said = heard(session);
    const block = Buffer.alloc(64 * 1024);
    const hash = createHash("sha256");
    for (let count = 0; count < 320; count += 1) {
      block.fill(count & 0xff);
      hash.update(block);
      await session.write(Buffer.from(block));
    }
    session.endInput();
    const { 1: output } = await said;
    expect(output.length).toBe(320 * block.length);
    expect(createHash("sha256").update(output).digest("hex")).toBe(hash.digest("hex"));
  });

  it("that exits while its reader pauses loses no output, and delays no probe", async () => {
    const id = await begun();
    const session = await runtime.openExec(id, sh(fillBuffers), all);
    let blocks: number | undefined;
    let length = 0;
    for await (const { bytes } of session.output) {
      // Probes are run in this way. The reader goes on only after this one has ended.
      blocks ??= Number((await runtime.exec(id, sh(countLater), 60_000)).output);
      length += bytes.length;
    }
    expect(blocks).toBeGreaterThan(0);
    // The last block may be written and not counted.
    expect(length).toBeGreaterThanOrEqual((blocks ?? 0) * 4_096);
    expect(await session.exitCode()).toBe(0);
  });

  it("that exits while this process is stalled arrives whole, or ends with an error", async () => {
    const id = await begun();
    const session = await runtime.openExec(id, sh(fillBuffers), all);
    const { Pid: pid } = (await loadDockerode(engineSocketPath(process.env)).getContainer(id).inspect()).State;
    const stall = () => execFileSync("sh", ["-c", countLater.replace("/dev/shm", `/proc/${pid}/root/dev/shm`)]);
    let blocks: number | undefined;
    let length = 0;
    const read = async () => {
      for await (const { bytes } of session.output) {
        blocks ??= Number(stall());
        length += bytes.length;
      }
    };
    if (detectEngine(engineSocketPath(process.env)) === "docker") {
      await expect(read()).rejects.toThrow("the end of the command's output may be missing");
    } else {
      await read();
      expect(length).toBeGreaterThanOrEqual((blocks ?? 0) * 4_096);
    }
  });

  it("that leaves a child writing to a stalled reader delays no probe", async () => {
    const id = await begun();
    const session = await runtime.openExec(id, sh("cat /dev/zero & sleep 1; : >/dev/shm/ended"), all);
    await session.output[Symbol.asyncIterator]().next();
    const probe = await runtime.exec(id, sh("until [ -e /dev/shm/ended ]; do sleep 0.1; done; sleep 3"), 60_000);
    expect(probe.exitCode).toBe(0);
    await session.close();
  });

  it(`${slowRuns} slow exec runs of different sizes arrive whole`, { timeout: 1_800_000 }, async () => {
    const id = await begun();
    const bytesPerSecond = 200_000;
    // The sizes spread over more than the engine's buffers, so that commands end at every level of them.
    const sizes = Array.from({ length: slowRuns }, (_, run) => 1_000_001 + Math.floor((run * 1_600_000) / slowRuns));
    const waiting = sizes.values();
    const arrived = new Map<number, readonly number[]>();
    const readSlowly = async () => {
      for (const size of waiting) {
        const session = await runtime.openExec(id, sh(`head -c ${size} /dev/zero`), all);
        let length = 0;
        for await (const { bytes } of session.output) {
          length += bytes.length;
          await pause((1_000 * bytes.length) / bytesPerSecond);
        }
        arrived.set(size, [length, await session.exitCode()]);
      }
    };
    await Promise.all(Array.from({ length: 16 }, readSlowly));
    expect(sizes.map((size) => arrived.get(size))).toEqual(sizes.map((size) => [size, 0]));
  });

  it("has a terminal whose size follows", async () => {
    const script = "stty size; read line; stty size; echo $line";
    const session = await runtime.openExec(await begun(), sh(script), { ...all, tty: true });
    await session.resize(80, 24);
    let text = "";
    const reading = (async () => {
      for await (const { bytes } of session.output) text += new TextDecoder().decode(bytes);
    })();
    await eventually("it asks", () => text.includes("\r\n"));
    await session.resize(132, 43);
    // The engine leaves a session at its own keys; a shell needs them.
    await session.write(Uint8Array.of(0x78, 0x0a));
    await reading;
    expect(text).toMatch(/43 132\r\nx\r\n$/);
    await session.resize(10, 10);
  });

  it("is told Ctrl-P at once", async () => {
    const script = "stty raw -echo; echo ready; dd bs=1 count=1 2>/dev/null | od -An -tx1";
    const session = await runtime.openExec(await begun(), sh(script), { ...all, tty: true });
    let text = "";
    const reading = (async () => {
      for await (const { bytes } of session.output) text += new TextDecoder().decode(bytes);
    })();
    await eventually("it is ready", () => text.includes("ready"));
    await session.write(Uint8Array.of(0x10));
    await reading;
    expect(text).toContain("10");
  });

  it("goes with its client, and its children too", async () => {
    const id = await begun();
    const session = await runtime.openExec(id, sh("sleep 4321 & sleep 4321; wait"), all);
    const count = async () => (await runtime.exec(id, sh("ps | grep -c '[s]leep 4321'"), 20_000)).output.trim();
    await eventually("both run", async () => Number(await count()) >= 2);
    await session.close();
    await eventually("none runs", async () => (await count()) === "0");
  });

  it("that closes its output and goes on is waited for", async () => {
    const session = await runtime.openExec(await begun(), sh("exec >&- 2>&-; sleep 1; exit 5"), all);
    await heard(session);
    expect(await session.exitCode()).toBe(5);
  });
});

describe("attaching to a container on the engine", () => {
  it("hears what it prints from now on, and is its input; the first to leave ends that where it is asked for", async () => {
    const id = await begin("while read line; do echo got $line; done; echo over", { stdin: true, stdinOnce: true });
    const session = await runtime.attach(id, all);
    const said = heard(session);
    await session.write(Buffer.from("one\n"));
    session.endInput();
    expect((await said)[1].toString()).toBe("got one\nover\n");
    await eventually("it has ended", async () => (await runtime.inspect(id))?.state === "exited");
  });

  it("leaves the container as it is", async () => {
    const id = await begin("while read line; do echo got $line; done", { stdin: true });
    for (const word of ["one", "two"]) {
      const session = await runtime.attach(id, all);
      await session.write(Buffer.from(`${word}\n`));
      const { value } = await session.output[Symbol.asyncIterator]().next();
      expect(Buffer.from(value?.bytes ?? []).toString()).toBe(`got ${word}\n`);
      await session.close();
    }
    expect((await runtime.inspect(id))?.state).toBe("running");
  });
});

describe("a container's log on the engine", () => {
  const ended = async (script: string) => {
    const id = await begin(script);
    await eventually("it has ended", async () => (await runtime.inspect(id))?.state === "exited", 20_000);
    return id;
  };

  it("gives the last lines, those since a moment, and none", async () => {
    const id = await ended("echo one; sleep 0.3; echo two >&2; sleep 2; echo three");
    expect(await logOf(id)).toBe("one\ntwo\nthree\n");
    expect(await logOf(id, { tailLines: 2 })).toBe("two\nthree\n");
    expect(await logOf(id, { tailLines: 0 })).toBe("");
    const { finishedAtMs = kernelDate(0) } = (await runtime.inspect(id)) ?? {};
    expect(await logOf(id, { sinceMs: kernelMs(finishedAtMs) - 1_500 })).toBe("three\n");
  });

  it("has one timestamp a line, as Kubernetes writes it, however long the line", async () => {
    const id = await ended("head -c 50000 /dev/zero | tr '\\0' x; echo; echo short");
    const [long = "", short = ""] = (await logOf(id, { timestamps: true })).split("\n");
    expect(long).toMatch(/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{9}Z x{50000}$/);
    expect(short).toMatch(/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{9}Z short$/);
  });

  it("is followed across rotation, without a line lost or doubled, until the container ends", async () => {
    // Three times what one file holds. An engine skips files that its follower has missed, so the container waits for it.
    // Docker 20.10 also opens the wrong file if it lags behind at a rotation, so the lines come at a steady pace.
    const count = 180_000;
    const step = 20_000;
    const wait = `[ $((i%500)) = 0 ] && usleep 30000; [ $((i%${step})) = 0 ] && until [ -e /dev/shm/$i ]; do usleep 10000; done`;
    const id = await begin(`i=0; while [ $i -lt ${count} ]; do echo $i ${"x".repeat(80)}; i=$((i+1)); ${wait}; done`);
    let text = "";
    let lines = 0;
    let allowed = 0;
    const following = { follow: true, tailLines: undefined, sinceMs: undefined, timestamps: false };
    for await (const chunk of runtime.logs(id, following, signal)) {
      text += Buffer.from(chunk).toString();
      lines += chunk.filter((byte) => byte === 0x0a).length;
      // Docker 20.10 drops a follower that is behind when the container ends, so the last step waits for all lines.
      if (lines < (allowed + step === count ? count : allowed + step / 2)) continue;
      allowed += step;
      await runtime.exec(id, ["touch", `/dev/shm/${allowed}`], 60_000);
    }
    const numbers = text.split("\n").map((line) => Number(line.split(" ")[0]));
    numbers.pop();
    const jumps = numbers.filter((number, index) => number !== (numbers[index - 1] ?? -1) + 1);
    expect([jumps, numbers.length]).toEqual([[], count]);
    // What is kept is bounded.
    const kept = await logOf(id);
    expect(kept.length).toBeLessThan(count * 85);
    expect(kept.endsWith(`${count - 1} ${"x".repeat(80)}\n`)).toBe(true);
  });

  it("says where a slow follower has missed files", async () => {
    // Each of the eight bursts fills about a file, while the follower reads nothing.
    const bursts = "for i in 1 2 3 4 5 6 7 8; do yes $(printf %01000d $i) | head -n 1000; sleep 0.6; done";
    // Docker 20.10 may leave such a follower waiting for the next rotation, so the log goes on.
    const rest = "for i in $(busybox seq 100); do yes $(printf %01000d 0)last | head -n 400; sleep 1; done";
    const script = `echo first; until [ -e /dev/shm/go ]; do sleep 0.1; done; ${bursts}; : >/dev/shm/done; ${rest}`;
    const id = await begin(script, { logFileBytesMax: 500_000 });
    const following = { follow: true, tailLines: undefined, sinceMs: undefined, timestamps: false };
    let text = "";
    for await (const chunk of runtime.logs(id, following, signal)) {
      if (text === "")
        await runtime.exec(id, sh(": >/dev/shm/go; until [ -e /dev/shm/done ]; do sleep 0.1; done"), 60_000);
      text += Buffer.from(chunk).toString();
      if (text.includes("last\n")) break;
    }
    expect(text).toContain("last\n");
    expect(text.slice(0, text.indexOf("last\n")).split("\n").length).toBeLessThan(8_000);
    expect(text.includes(`\n${gapNotice}`)).toBe(true);
  });

  it("is read as it comes: memory stays flat", async () => {
    // The container stays: two seconds after its exit, Docker would drop the lines that it has not logged yet.
    const id = await begin(`head -c 400000 /dev/zero | tr '\\0' '\\n'; echo end; sleep 600`);
    await expect.poll(() => logOf(id, { tailLines: 1 }), { timeout: 100_000, interval: 500 }).toBe("end\n");
    const before = await residentBytes();
    let length = 0;
    const options = { follow: false, tailLines: undefined, sinceMs: undefined, timestamps: false };
    for await (const chunk of runtime.logs(id, options, signal)) length += chunk.length;
    expect(length).toBeGreaterThan(100_000);
    expect((await residentBytes()) - before).toBeLessThan(64 * 1024 * 1024);
  });
});

async function residentBytes(): Promise<number> {
  const text = await readFile("/proc/self/status", "utf8");
  return Number(/VmRSS:\s+(\d+)/.exec(text)?.[1]) * 1024;
}
