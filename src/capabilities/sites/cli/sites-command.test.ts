import { expect, it } from "vitest";
import type { ApiTransport } from "#api/exchange.ts";
import type { Overview } from "#protocol/telemetry/overview.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";

it("calls the applications of a site as pages do", async () => {
  const till = { namespace: "shop", resource: "daemonsets", name: "till" };
  const screen = { namespace: "shop", resource: "daemonsets", name: "screen" };
  const running = { verdict: { state: "Running" as const }, ready: 1, desired: 1, addresses: [], offlineBoards: [] };
  const applications = [till, screen].map((each) => ({ ...each, boards: ["b1"], failover: "it stops" }));
  const body: Overview = {
    applications: [
      { ...till, ...running },
      { ...screen, ...running, application: { type: "compose", name: "kiosk" } },
    ],
    attention: [],
    claims: [],
    sites: [{ name: "barn", alertAfterMs: 0, hasMajority: false, boards: [], applications }],
  };
  const api: ApiTransport = { request: async () => ({ status: 200, body }), watch: () => expect.unreachable() };
  const { out } = await brambleCommand("sites", { actions: { connect: async () => connectionTo(api) } });
  expect(out.match(/shop +\S+/g)?.map((cells) => cells.split(/ +/)[1])).toEqual(["app/till", "app/kiosk"]);
});
