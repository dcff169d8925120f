import { spawn } from "node:child_process";
import { once } from "node:events";
import { expect, it } from "vitest";
import { finishProcess, killProcessGroup, startProcess } from "./child-process.ts";

it("ends a program with its children, and throws nothing once they are gone", async () => {
  const child = spawn("sh", ["-c", "sleep 60 & echo started; wait"], {
    detached: true,
    stdio: ["ignore", "pipe", "ignore"],
  });
  await once(child.stdout, "data");
  killProcessGroup(child);
  // The pipe closes when the last process that holds it has ended.
  await once(child, "close");
  expect(child.signalCode).toBe("SIGKILL");
  killProcessGroup(child);
});

it("collects the output up to its limit, and the chosen part of standard error", async () => {
  const command = ["sh", "-c", "cat; printf abcdef >&2; exit 3"] as const;
  const first = await finishProcess(startProcess(command, { stderrMax: 2 }), "hello", 4);
  expect(first).toMatchObject({ status: 3, stderr: "ab", output: Buffer.from("hell"), isStopped: false });
  const last = await finishProcess(startProcess(command, { stderrMax: 2, keepsStderrEnd: true }));
  expect(last.stderr).toBe("ef");
});

it("kills the process group at the time limit", async () => {
  const { ended } = startProcess(["sh", "-c", "sleep 60 & wait"], { detached: true, timeoutMs: 50 });
  expect(await ended).toMatchObject({ status: undefined, killedBy: "SIGKILL", isLate: true, isStopped: true });
});

it("sends the stop signal on an abort, also on one before the start", async () => {
  const { ended } = startProcess(["sleep", "60"], { signal: AbortSignal.abort(), stopSignal: "SIGTERM" });
  expect(await ended).toMatchObject({ killedBy: "SIGTERM", isLate: false, isStopped: true });
});

it("reports a program that cannot be started, also after an abort", async () => {
  for (const signal of [undefined, AbortSignal.abort()]) {
    const end = await finishProcess(startProcess(["/no/such/program"], { signal }), "input");
    expect(end).toMatchObject({ status: undefined, error: { code: "ENOENT" } });
  }
});
