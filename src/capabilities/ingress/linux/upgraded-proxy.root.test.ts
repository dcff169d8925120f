import { expect, it } from "vitest";
import { anIngress, ProxyUnderTest, toService } from "#test/support/capabilities/ingress/linux/proxy-under-test.ts";
import { loopbackNetwork } from "#test/support/loopback-network.ts";
import { copyProgram } from "#test/support/platform/host/upgradable-program.ts";

const limit = { timeout: 40_000 };

it("an upgraded HAProxy takes over, but not one that refuses the configuration", { timeout: 120_000 }, async () => {
  const program = copyProgram("haproxy");
  await using proxy = await ProxyUnderTest.start(`${loopbackNetwork}.2.17`);
  const serve = () => proxy.serve([anIngress("web", { defaultBackend: toService("web") })], { web: ["10.42.1.2"] });
  await serve();
  const first = await proxy.queryWorker();

  program.upgrade("broken");
  const fault = { reason: "OldProgramRuns", message: expect.stringContaining("unknown keyword") };
  await expect.poll(() => proxy.faults, limit).toMatchObject([fault]);
  expect(await proxy.queryWorker()).toBe(first);
  expect((await proxy.ask("a.example.org")).status).toBe(200);

  program.upgrade("working");
  // A new process of bramble does not wait for the next minute.
  await proxy.restart();
  await serve();
  const statuses = new Set<number>();
  const askAndLook = async () => {
    statuses.add((await proxy.ask("a.example.org")).status);
    return program.isRunBy(await proxy.queryWorker());
  };
  await expect.poll(askAndLook, limit).toBe(true);
  expect([[...statuses], proxy.faults]).toEqual([[200], []]);
});
