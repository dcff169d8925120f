import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { silentLogger } from "#lib/logger.ts";
import type { Fault } from "#lib/parts/fault.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import { aService } from "#test/support/capabilities/names/board/services.ts";
import { loopbackNetwork } from "#test/support/loopback-network.ts";
import { copyProgram } from "#test/support/platform/host/upgradable-program.ts";
import { askNameServer } from "./ask-name-server.ts";
import { readServerRecord } from "./server-record.ts";
import { removeNameServers, startNameResolution } from "./start-names.ts";

const limit = { timeout: 40_000 };

it("an upgraded unbound takes over, but not one that does not start", { timeout: 120_000 }, async () => {
  const program = copyProgram("unbound");
  const directory = await mkdtemp(join(tmpdir(), "names-"));
  const recordPath = join(directory, "name-server.json");
  const faults = new Map<string, readonly Fault[]>();
  const trust = new Set<boolean>();
  let skippedMs = 0;
  const names = await startNameResolution({
    prefixes: ["10.42.0.0/16", "10.43.0.0/16"],
    clock: { ...systemClock, monotonicMs: () => systemClock.monotonicMs() + skippedMs },
    log: silentLogger,
    health: { set: (part, found) => faults.set(part, found), recordRepair() {} },
    onServer: () => {},
    onTrust: (isTrusted) => trust.add(isTrusted),
    recordPath,
  });
  onTestFinished(async () => {
    await names.stop();
    await removeNameServers(recordPath);
    await rm(directory, { recursive: true });
  });
  const readServer = async () => (await readServerRecord(recordPath))?.servers[0];
  const resolve = async () => {
    const server = await readServer();
    return server && (await askNameServer(server, "web.default.svc.cluster.local", "A", 3_000))?.answers;
  };
  names.setSettings({ address: `${loopbackNetwork}.0.17`, clients: "127.0.0.0/8", forwarders: [] });
  names.update({ upserts: [aService({ name: "web", clusterIP: "10.43.0.7" })], removes: [] });
  await expect.poll(resolve, limit).toMatchObject([{ data: "10.43.0.7" }]);
  const first = await readServer();

  program.upgrade("broken");
  await expect.poll(() => faults.get("names"), limit).toMatchObject([{ reason: "OldProgramRuns" }]);
  expect(await readServer()).toEqual(first);
  expect(await resolve()).toMatchObject([{ data: "10.43.0.7" }]);

  program.upgrade("working");
  skippedMs = 60_000;
  await expect.poll(() => faults.get("names"), limit).toEqual([]);
  expect(program.isRunBy((await readServer())?.pid)).toBe(true);
  expect(await resolve()).toMatchObject([{ data: "10.43.0.7" }]);
  expect([...trust]).toEqual([true]);
});
