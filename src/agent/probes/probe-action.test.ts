import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { containerSchema } from "#api/kinds/container.ts";
import { SimulatedRuntime } from "#capabilities/demo/board/simulated-runtime.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { requestPath, runProbeAction } from "./probe-action.ts";

it.each([
  ["/healthz", "/healthz"],
  ["healthz", "/healthz"],
  ["", "/"],
  ["/a b?q=c d", "/a%20b?q=c%20d"],
  ["//a", "//a"],
])("asks for %j as %s", (path, expected) => expect(requestPath(path)).toBe(expected));

it("does not blame a container for a timeout while the agent was blocked", async () => {
  const timeoutMs = 1_000;
  let requests = 0;
  const server = createServer((_, response) => {
    requests += 1;
    // The server shares the agent's thread, so this blocks the agent.
    if (requests === 1) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, timeoutMs + 300);
    else response.end();
  });
  onTestFinished(() => void server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const httpGet = { port: (server.address() as AddressInfo).port, path: "/", scheme: "HTTP" } as const;
  const container = containerSchema.parse({ name: "web", image: "web" });
  const target = { container, containerId: "web", address: "127.0.0.1" };
  const runtime = new SimulatedRuntime({ clock: new VirtualClock() });
  const outcome = await runProbeAction({ httpGet }, target, runtime, timeoutMs);
  expect(outcome).toEqual({ ok: true, message: "HTTP status 200" });
});
