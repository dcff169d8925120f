/** Trials of the row about Compose networks. */
import { expect } from "vitest";
import { converted } from "../../../src/capabilities/compose/contract/testing/converted.ts";
import type { Tenant } from "../../support/two-namespaces.ts";
import { annotated, expectRefused, type Trials } from "./trial.ts";

const grantKey = "bramble.io/granted-networks";

/** Creates the Service with the networks of a project's only service. */
function join(tenant: Tenant, name: string, service: string, network = "{}") {
  const file = `name: ${name}\nservices: {${name}: {image: a, ${service}}}\nnetworks: {iot: ${network}}`;
  const { all } = converted(file, { namespace: tenant.namespace });
  const member = all.find(({ metadata }) => metadata.annotations?.["bramble.io/networks"]);
  return tenant.tryCreate("Service", member.metadata.name, member);
}

export const networkTrials: Trials = {
  async "Compose networks"({ fleet, shop, team }) {
    const onIot = "networks: [iot]";
    const external = "{external: true}";
    const readGrant = async (name: string) =>
      JSON.parse((await team.find("Service", name)).metadata.annotations[grantKey]);
    const shared = [{ name: "iot", namespace: "shop", internal: true }];
    await join(shop, "broker", `${onIot}, container_name: vpn`, "{name: iot, internal: true}");
    await expectRefused(join(team, "flows", onIot, external), "the network iot belongs to the namespace shop");
    await expectRefused(join(team, "flows", onIot, "{name: iot}"), "the network iot belongs to the namespace shop");
    await expectRefused(join(team, "guest", "network_mode: 'container:vpn'"), "vpn is in the namespace shop");

    await join(team, "own", onIot);
    const forged = JSON.stringify({ networks: [{ name: "own_iot", namespace: "shop", internal: false }] });
    await team.patch("Service", "own-address", annotated({ [grantKey]: forged }));
    expect((await readGrant("own-address")).networks[0].namespace).toBe("team");

    const rule = { verbs: ["use"], apiGroups: ["bramble.io"], resources: ["networks"], resourceNames: ["iot"] };
    await shop.create("Role", "iot", { rules: [rule] });
    await shop.create("RoleBinding", "iot", {
      roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "Role", name: "iot" },
      subjects: [{ kind: "ServiceAccount", namespace: "team", name: "user" }],
    });
    await fleet.until("the Role counts", async () => (await join(team, "flows", onIot, external)).status === 201);
    expect((await readGrant("flows-address")).networks).toEqual(shared);
    const describePolicy = async (tenant: Tenant, app: string) =>
      JSON.stringify((await tenant.find("NetworkPolicy", `${app}-shared-networks`))?.spec ?? {});
    await fleet.until("the owner admits the user", async () =>
      (await describePolicy(shop, "broker")).includes("flows"),
    );
    await fleet.until("the user admits the owner", async () =>
      (await describePolicy(team, "flows")).includes("broker"),
    );

    // The network outlasts its owner, and stays internal.
    await fleet.test.send("DELETE", "/api/v1/namespaces/shop/services/broker-address");
    await fleet.until("the owner has left", async () => !(await describePolicy(team, "flows")).includes("broker"));
    await team.patch("Service", "flows-address", annotated({ edited: "yes" }));
    expect((await readGrant("flows-address")).networks).toEqual(shared);
    expect(await describePolicy(team, "flows")).toContain("Egress");
  },
};
