import { expect, it } from "vitest";
import type { ApiTransport } from "#api/exchange.ts";
import { rekeyCheckPath } from "#protocol/rekey-exchange.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";

const check = { boards: [{ node: "b1", isAway: false }] };
const answer = { caPem: "CA", certificatePem: "certificate", keyPem: "key" };
const api: ApiTransport = {
  request: async ({ path }) => ({ status: 200, body: path === rekeyCheckPath ? check : answer }),
  watch: () => expect.unreachable(),
};

function rekeyInto(path: string, isNewFile: boolean) {
  const target = { path, isNewFile, files: { dataDir: "/data", kubeconfig: path }, save: async () => {} };
  const actions = { connect: async () => connectionTo(api), openKubeconfigTarget: async () => target };
  return brambleCommand("rekey --yes", { actions });
}

it("tells the user of a grant to change to the new kubeconfig", async () => {
  const { code, err } = await rekeyInto("config.home", true);
  expect(code).toBe(0);
  expect(err).toMatch(/yours too: you get a new one, config\.home[\s\S]*set KUBECONFIG to config\.home/);
});

it("lets the user keep a kubeconfig that it has updated, and names the grants", async () => {
  const { err } = await rekeyInto("config", false);
  expect(err).toMatch(/but config gets a new certificate[\s\S]*Revoke each grant/);
  expect(err).not.toContain("KUBECONFIG");
});
