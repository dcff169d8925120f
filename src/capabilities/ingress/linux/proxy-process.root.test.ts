import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { runCommand } from "#platform/host/run-command.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import { loopbackNetwork } from "#test/support/loopback-network.ts";
import { proxyPaths, startProxy } from "./proxy-process.ts";

it("a proxy that does not answer in time is ended with its worker", async () => {
  const directory = await mkdtemp(join(tmpdir(), "proxy-"));
  onTestFinished(() => rm(directory, { recursive: true }));
  const config = join(directory, proxyPaths.config);
  await mkdir(dirname(config));
  // It has no socket for commands.
  await writeFile(config, `global\n  maxconn 10\nfrontend web\n  bind ${loopbackNetwork}.2.9:80\n`);
  // It fails where it finds none.
  const processes = async () => (await runCommand(["pgrep", "--full", config]).catch(() => "")).match(/\d+/g) ?? [];
  let skippedMs = 0;
  const clock = { ...systemClock, monotonicMs: () => systemClock.monotonicMs() + skippedMs };
  const failure = startProxy(directory, clock).catch((error: Error) => error.message);
  await expect.poll(processes, { timeout: 15_000 }).toHaveLength(2);
  skippedMs = 60_000;
  expect(await failure).toMatch(/^haproxy \d+\.\d+\S* did not load its configuration within 20 s/);
  await expect.poll(processes, { timeout: 15_000 }).toEqual([]);
});
