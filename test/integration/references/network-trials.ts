/** Trials of the row about Compose networks. */
import { expect } from "vitest";
import { converted } from "#test/support/capabilities/compose/contract/converted.ts";
import type { Tenant } from "#test/support/two-namespaces.ts";
import { annotated, expectRefused, type Trials } from "./trial.ts";

const grantKey = "bramble.io/granted-networks";

/** Creates the Service with the networks of a project's only service. */
function join(tenant: Tenant, name: string, service: string, network = "{}") {
  const file = `name: ${name}\nservices: {${name}: {image: a, ${service}}}\nnetworks: {iot: ${network}}`;
  const { all } = converted(file, { namespace: tenant.namespace });
  const member = all.find(({ metadata }) => metadata.annotations?.["bramble.io/networks"]);
  return tenant.tryCreate("Service", member.metadata.name, member);
}

/** Creates the policy that the conversion gives to a service. */
function isolate(tenant: Tenant, app: string) {
  return tenant.create("NetworkPolicy", `${app}-networks`, {
    spec: { podSelector: { matchLabels: { "app.kubernetes.io/name": app } } },
  });
}

export const networkTrials: Trials = {
  async "Kept Compose files"({ team }) {
    const record = annotated({ "bramble.io/trusted-files": "{}" });
    await expectRefused(team.tryPatch("Namespace", "team", record), 'cannot patch resource "namespaces"');
  },

  async "Compose networks"({ fleet, shop, team }) {
    const onIot = "networks: [iot]";
    const external = "{external: true}";
    const readGrant = async (name: string) =>
      JSON.parse((await team.find("Service", name)).metadata.annotations[grantKey]);
    const namespaceUid = (await shop.find("Namespace", "shop")).metadata.uid;
    const shared = [{ name: "iot", namespace: "shop", namespaceUid, internal: true }];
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
    await isolate(shop, "broker");
    await fleet.until("the owner admits the user", async () =>
      (await describePolicy(shop, "broker")).includes("flows"),
    );
    // A Service alone opens no pod.
    expect(await describePolicy(team, "flows")).toBe("{}");
    await isolate(team, "flows");
    await fleet.until("the user admits the owner", async () =>
      (await describePolicy(team, "flows")).includes("broker"),
    );

    // The network outlasts its owner, and stays internal.
    await fleet.test.send("DELETE", "/api/v1/namespaces/shop/services/broker-address");
    await fleet.until("the owner has left", async () => !(await describePolicy(team, "flows")).includes("broker"));
    await team.patch("Service", "flows-address", annotated({ edited: "yes" }));
    expect((await readGrant("flows-address")).networks).toEqual(shared);
    expect(await describePolicy(team, "flows")).toContain("Egress");

    // An administrator is warned of a name that the user took first.
    await join(team, "first", onIot, "{name: proxy}");
    const { warnings } = await join(shop, "later", onIot, "{name: proxy}");
    expect(warnings).toEqual([expect.stringContaining("belongs to a user of the namespace team")]);

    // A new namespace does not inherit the members of a deleted one's network.
    await shop.create("Namespace", "lent");
    await join(shop.in("lent"), "old", "networks: [default]");
    expect((await join(shop, "stays", onIot, "{external: true, name: old_default}")).warnings ?? []).toEqual([]);
    await fleet.test.send("DELETE", "/api/v1/namespaces/lent");
    await fleet.until("the name is free", async () => (await shop.tryCreate("Namespace", "lent")).status === 201);
    await shop.in("lent").create("RoleBinding", "user", {
      roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: "admin" },
      subjects: [{ kind: "ServiceAccount", namespace: "team", name: "user" }],
    });
    await fleet.until("the user has it", async () => (await join(team.in("lent"), "new", onIot)).status === 201);
    await expectRefused(join(team.in("lent"), "old", "networks: [default]"), "still has services in shop");
    expect((await join(shop.in("lent"), "old", "networks: [default]")).status).toBe(201);
  },
};
