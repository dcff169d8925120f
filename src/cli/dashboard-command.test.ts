import { describe, expect, it } from "vitest";
import { redeemLink } from "#apiserver/dashboard/redeem-link.ts";
import { administrator, TestApi } from "#test/support/apiserver/test-api.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";

const fleet = await TestApi.open();
const connect = async () => connectionTo(fleet.api.asTransport(administrator));

describe("bramble dashboard", () => {
  it("prints a token of an administrator's and where to use it, as often as it is asked", async () => {
    const labels = { "node-role.kubernetes.io/voter": "" };
    const node = await fleet.send("POST", "/api/v1/nodes", { metadata: { name: "b1", labels } });
    await fleet.send("POST", "/api/v1/nodes", { metadata: { name: "b2" } });
    const addresses = [{ type: "InternalIP", address: "10.99.0.1" }];
    await fleet.send("PUT", "/api/v1/nodes/b1/status", { ...node.body, status: { addresses } });
    for (const words of ["dashboard", "dashboard --ttl 1h"]) {
      const { code, out, err } = await brambleCommand(words, { actions: { connect } });
      expect({ code, err }).toEqual({ code: 0, err: "" });
      const [token = ""] = out.split("\n");
      expect(await fleet.api.access.readToken(token)).toMatchObject({
        user: "system:serviceaccount:kube-system:dashboard-administrator",
      });
      expect(out).toContain("\n    https://10.99.0.1:6443/dashboard/\n\n");
      expect(out).toMatch(/\nhttps:\/\/10\.99\.0\.1:6443\/dashboard\/#code=[a-z2-7]{20}\n\n[█▀▄ \n]{400}/);
      expect(out).toMatch(/administrator until 2023-11-1[45]T/);
      expect(out).toContain("bramble access revoke dashboard/administrator");
    }
    const path = "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings/dashboard-administrator";
    expect((await fleet.get(path)).body.roleRef.name).toBe("cluster-admin");
  });

  it("tells another user how to get in", async () => {
    const asGuest = async () => connectionTo(fleet.api.asTransport({ user: "guest", groups: [] }));
    const { err } = await brambleCommand("dashboard", { actions: { connect: asGuest } });
    expect(err).toContain("ask an administrator for a link");
  });

  it("refuses times that no token may last", async () => {
    const { code, err } = await brambleCommand("dashboard --ttl 1m", { actions: { connect } });
    expect(code).not.toBe(0);
    expect(err).toContain("expirationSeconds");
  });
});

describe("its link", () => {
  const codeOf = async () => /#code=(\w+)/.exec((await brambleCommand("dashboard", { actions: { connect } })).out)?.[1];
  const redeem = (code: unknown) => redeemLink({ apiServer: fleet.api, clock: fleet.clock }, { code });

  it("gives its token to one of those who bring it at once, and to nobody afterwards", async () => {
    const code = await codeOf();
    const outcomes = await Promise.allSettled([redeem(code), redeem(code), redeem(code)]);
    const tokens = outcomes.flatMap((outcome) => (outcome.status === "fulfilled" ? [outcome.value.token] : []));
    expect(tokens).toHaveLength(1);
    expect(await fleet.api.access.readToken(tokens[0] ?? "")).toBeDefined();
    for (const wrong of [code, "a".repeat(20), "../../x", 7])
      await expect(redeem(wrong)).rejects.toMatchObject({ code: 401 });
  });

  it("ends after 15 minutes", async () => {
    const code = await codeOf();
    fleet.clock.advance(15 * 60_000 + 1_000);
    await expect(redeem(code)).rejects.toThrow("was used already, or has expired");
  });
});
