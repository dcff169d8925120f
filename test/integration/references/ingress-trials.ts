/** Tries the references of Ingresses. */
import { expect } from "vitest";
import { IngressView } from "#capabilities/ingress/board/ingress-view.ts";
import { ingressHosts } from "#capabilities/ingress/contract/host-owners.ts";
import type { SmallFleet } from "#test/support/boards/small-fleet.ts";
import { aRule } from "#test/support/capabilities/ingress/contract/ingresses.ts";
import { annotated, expectRefused, service, type Trials } from "./trial.ts";

const host = "shop.example";
const shopName = "web.shop.svc.cluster.local";

function ingress(ruleHost: string | undefined, backend = "web", path = "/", annotations: object = {}) {
  return { metadata: { annotations }, spec: { rules: [{ ...aRule("", backend, path), host: ruleHost }] } };
}

const externalName = (name: string) => ({ spec: { type: "ExternalName", externalName: name } });
const sharedWith = (namespaces: string | null) => annotated({ "bramble.io/shared-with": namespaces });

async function viewOfBoard(fleet: SmallFleet): Promise<IngressView> {
  await fleet.pass(2000);
  const board = fleet.boards.get("b1");
  const view = new IngressView({ node: "b1", address: "192.0.2.1" });
  view.sliceChanged([...(board?.slice.values() ?? [])]);
  view.fleetChanged({ upserts: [...(board?.fleet.values() ?? [])], removes: [] });
  return view;
}

async function listServedHosts(fleet: SmallFleet): Promise<readonly string[]> {
  return [...new Set((await viewOfBoard(fleet)).served.flatMap(ingressHosts))].sort();
}

export const ingressTrials: Trials = {
  async Hosts({ fleet, shop, team }) {
    await team.create("Ingress", "older", ingress("team.example"));
    await fleet.pass(1000);
    await shop.create("Ingress", "shop", ingress(host));
    await fleet.pass(1000);
    const login = ingress(host, "web", "/login");
    const refusal = "belongs to the older Ingress shop/shop: choose another host, or ask its owner to annotate";
    await expectRefused(team.tryCreate("Ingress", "login", login), refusal);
    await expectRefused(team.tryCreate("Ingress", "login", { ...login, ...sharedWith("*") }), refusal);
    await expectRefused(team.tryPatch("Ingress", "older", login), refusal);
    await expectRefused(team.tryPatch("Ingress", "older", { spec: { tls: [{ hosts: [host] }] } }), refusal);
    await team.create("Ingress", "unserved", { spec: { ...login.spec, ingressClassName: "other" } });
    await expectRefused(team.tryPatch("Ingress", "unserved", { spec: { ingressClassName: "bramble" } }), refusal);
    const solver = { ...login, metadata: { labels: { "acme.cert-manager.io/http01-solver": "true" } } };
    await expectRefused(team.tryCreate("Ingress", "solver", solver), refusal);

    expect((await shop.tryPatch("Ingress", "shop", sharedWith("blog, team"))).warnings).toBeUndefined();
    await team.create("Ingress", "login", login);
    // Without the consent, the fleet is like one of an earlier release.
    await shop.patch("Ingress", "shop", sharedWith(null));
    await fleet.until("the user is told", async () => (await team.events("login")).includes("HostNotShared"));
    await fleet.until("the owner is told", async () => (await shop.events("shop")).includes("HostUsedElsewhere"));
    await team.patch("Ingress", "login", ingress(host, "web", "/sign-in"));
    await shop.patch("Ingress", "shop", ingress(host, "next"));
    await team.create("Ingress", "solver", solver);
    await expectRefused(team.tryCreate("Ingress", "more", login), refusal);
  },

  async "Wildcards and rules without a host"({ fleet, shop, team }) {
    await shop.create("Ingress", "partial", ingress(host, "web", "/app"));
    await shop.create("Ingress", "wildcard", ingress("*.sites.test"));
    await fleet.pass(1000);
    const fallback = { spec: { defaultBackend: { service: { name: "web", port: { number: 80 } } } } };
    for (const each of [ingress(undefined), ingress("*.example"), ingress("a.sites.test"), fallback])
      await expectRefused(team.tryCreate("Ingress", "wide", each), "it would get requests for");
    await shop.in("team").create("Ingress", "by-administrator", ingress("b.sites.test"));

    await shop.patch("Ingress", "partial", ingress(host));
    await team.create("Ingress", "wide", ingress("*.example"));
    // A wildcard of another namespace does not keep a host's owner from adding paths.
    await team.create("Ingress", "more", ingress("b.sites.test", "web", "/more"));

    const certified = (name: string) => ({ spec: { ...ingress(name).spec, tls: [{ hosts: ["*.apps.test"] }] } });
    await shop.create("Ingress", "certified", certified("a.apps.test"));
    await fleet.pass(1000);
    await team.create("Ingress", "plain", ingress("b.apps.test"));
    const refusal = "the host *.apps.test belongs to the older Ingress shop/certified";
    await expectRefused(team.tryCreate("Ingress", "certified", certified("c.apps.test")), refusal);
    await shop.in("team").create("Ingress", "certified", certified("c.apps.test"));
    await expectRefused(team.tryPatch("Ingress", "certified", ingress("*.apps.test")), refusal);
    await fleet.pass(1000);
    expect(await team.events("certified")).not.toContain("HostNotShared");

    await shop.create("Ingress", "any", ingress(undefined));
    await expectRefused(team.tryCreate("Ingress", "any", ingress(undefined, "web", "/login")), "for any host");
    await fleet.pass(1000);
    await shop.in("team").create("Ingress", "any", ingress(undefined, "web", "/login"));
    const notice = /UsesOtherNamespace: .*for any host/;
    await fleet.until("the rule is reported", async () => notice.test(await team.events("any")));
  },

  async "Boards' names"({ fleet, shop, team }) {
    const refusal = "needs the right to create Ingresses in all namespaces";
    const status = { addresses: [{ type: "InternalIP", address: "192.0.2.7" }] };
    const serverNames = annotated({ "bramble.io/server-names": "gate.example.org" });
    await shop.create("Node", "shed.example.net", { ...serverNames, status });
    await shop.create("Ingress", "any", ingress(undefined));
    await team.create("Ingress", "site", ingress("b1.example"));
    const names = ["b1.local", "b1", "b1.fritz.box", "shed.local", "shed.example.net", "gate.example.org"];
    for (const name of [...names, "*.local", "*.example.net", "*.0.2.7"]) {
      await expectRefused(team.tryCreate("Ingress", "board", ingress(name)), refusal);
      await expectRefused(team.tryPatch("Ingress", "site", { spec: { tls: [{ hosts: [name] }] } }), refusal);
    }
    for (const name of ["B1.local", "b1.local.", "192.0.2.7"])
      await expectRefused(team.tryCreate("Ingress", "board", ingress(name)), "spec.rules[0].host", 422);
    await team.create("Ingress", "unserved", { spec: { ...ingress("b1.local").spec, ingressClassName: "other" } });
    await expectRefused(team.tryPatch("Ingress", "unserved", { spec: { ingressClassName: "bramble" } }), refusal);

    // An administrator's Ingress is stored like one of an earlier release.
    await shop.in("team").create("Ingress", "given", ingress("b1.local"));
    await team.patch("Ingress", "given", ingress("b1.local", "next"));
    await team.create("Ingress", "more", ingress("b1.local", "web", "/more"));

    await team.create("Ingress", "early", ingress("b2.local"));
    await team.patch("Ingress", "early", annotated({ "bramble.io/yields-to-boards": null }));
    await shop.create("Ingress", "early", ingress("b3.local"));
    expect(await listServedHosts(fleet)).toEqual(["b1.example", "b1.local", "b2.local", "b3.local"]);
    for (const name of ["b2", "b3"]) await shop.create("Node", name, { status });
    await fleet.until("the user is told", async () => (await team.events("early")).includes("HostOfBoard"));
    expect(await listServedHosts(fleet)).toEqual(["b1.example", "b1.local", "b3.local"]);
    await expectRefused(team.tryCreate("Ingress", "late", ingress("b2.local", "web", "/late")), refusal);
    await shop.create("Ingress", "board", ingress("b2.local"));
  },

  async "Names on the LAN"({ fleet, shop, team }) {
    const naming = (prefix: string, length: number) => ({
      spec: { rules: Array.from({ length }, (_, index) => aRule(`${prefix}-${index}.local`, "web")) },
    });
    const refusal = "a namespace may have 128 hosts in .local";
    await expectRefused(team.tryCreate("Ingress", "many", naming("a", 1_000)), refusal);
    await team.create("Ingress", "many", naming("a", 128));
    await expectRefused(team.tryCreate("Ingress", "more", naming("b", 1)), refusal);
    await expectRefused(team.tryPatch("Ingress", "many", naming("a", 129)), refusal);
    await team.patch("Ingress", "many", naming("b", 128));
    await shop.create("Ingress", "shop", naming("shop", 1));

    // The API does not count an Ingress whose class comes later, so this is like one of an earlier release.
    await fleet.pass(1000);
    await team.create("Ingress", "more", { spec: { ...naming("c", 2).spec, ingressClassName: "later" } });
    await shop.create("IngressClass", "later", { spec: { controller: "bramble.io/ingress" } });
    await fleet.until("the user is told", async () => (await team.events("more")).includes("TooManyNames"));
    const announced = (await viewOfBoard(fleet)).localSites.map(({ name }) => name);
    expect([announced.length, announced.includes("shop-0.local")]).toEqual([129, true]);
    await team.patch("Ingress", "more", { spec: { rules: [aRule("c-1.local", "next")] } });
  },

  async Backends({ fleet, shop, team }) {
    const refusal = "leads to the Service shop/web of another namespace";
    await shop.create("Service", "web", service());
    await team.create("Service", "direct", externalName(`${shopName}.`));
    await team.create("Service", "chained", externalName("direct.team.svc.cluster.local"));
    await team.create("Service", "of-pod", externalName(`web-0.${shopName}`));
    for (const backend of ["direct", "chained", "of-pod"])
      await expectRefused(team.tryCreate("Ingress", "site", ingress("team.example", backend)), refusal);

    await team.create("Ingress", "site", ingress("team.example", "later"));
    await expectRefused(team.tryCreate("Service", "later", externalName(shopName)), refusal);
    await team.create("Service", "later", externalName("step.team.svc.cluster.local"));
    await team.create("Service", "step", externalName("disks.invalid"));
    await expectRefused(team.tryPatch("Service", "step", externalName(shopName)), refusal);

    await shop.patch("Service", "web", sharedWith("team"));
    await team.patch("Service", "step", externalName(shopName));
    await shop.patch("Service", "web", sharedWith(null));
    await fleet.until("the use is reported", async () => (await team.events("site")).includes("ServiceNotShared"));
    await team.patch("Ingress", "site", ingress("team.example", "later", "/new"));
  },

  async "Sign-in services"({ fleet, shop, team }) {
    const asking = (url: string) =>
      ingress("team.example", "web", "/", { "nginx.ingress.kubernetes.io/auth-url": url });
    await shop.create("Service", "web", service());
    await shop.create("Ingress", "shop", ingress(host));
    await team.create("Service", "direct", externalName(shopName));
    for (const name of [shopName, "web.shop", `web-0.${shopName}`, "direct", host, "later.shop.svc"])
      await expectRefused(team.tryCreate("Ingress", "site", asking(`http://${name}/verify`)), "of another namespace");
    await expectRefused(team.tryCreate("Ingress", "site", asking("http://192.0.2.1/verify")), "use a name");
    await shop.in("team").create("Ingress", "by-administrator", asking(`http://${shopName}/verify`));
    const notice = /UsesOtherNamespace: .*auth-url leads to the Service shop\/web/;
    await fleet.until("the use is reported", async () => notice.test(await team.events("by-administrator")));
    await shop.patch("Service", "web", sharedWith("*"));
    await team.create("Ingress", "site", asking(`http://${shopName}/verify`));
  },

  async "Secrets of an Ingress"({ fleet, shop, team }) {
    await shop.create("Secret", "key");
    await team.create("Secret", "own");
    const annotations = { "ingress.bramble.io/auth-type": "basic", "ingress.bramble.io/auth-secret": "shop/key" };
    const { metadata, spec } = ingress("team.example", "web", "/", annotations);
    const tls = ["own", "key"].map((secretName) => ({ secretName }));
    const { warnings } = await team.tryCreate("Ingress", "site", { metadata, spec: { ...spec, tls } });
    expect(warnings?.join()).toContain("it must name a Secret of the Ingress's namespace");
    const slice = () => Array.from(fleet.boards.get("b1")?.slice.keys() ?? []);
    await fleet.until("the board has the own Secret", () => slice().includes("Secret team/own"));
    expect(slice()).not.toContain("Secret shop/key");
  },
};
