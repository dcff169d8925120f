/** A user's Ingress of a class that the boards do not serve, when an administrator lets them serve that class. */
import { afterEach, beforeEach, expect, it } from "vitest";
import { aRule } from "#test/support/capabilities/ingress/contract/ingresses.ts";
import { startTwoNamespaces, type TwoNamespaces } from "#test/support/two-namespaces.ts";
import { annotated, expectRefused } from "./references/trial.ts";

let namespaces: TwoNamespaces;

const ingress = (host: string, ingressClassName?: string) => ({
  spec: { ingressClassName, rules: [aRule(host, "web", "/")] },
});
const serveOther = () =>
  namespaces.shop.tryPatch("IngressClass", "bramble", annotated({ "bramble.io/also-serves": "other" }));

beforeEach(async () => {
  namespaces = await startTwoNamespaces();
  await namespaces.shop.create("Ingress", "shop", { spec: { rules: [aRule("shop.example", "web", "/shop")] } });
});
afterEach(() => namespaces.fleet.stop());

it.each(["shop.example", "*.example", "b1.local"])("does not get the host %s", async (host) => {
  const { shop, team } = namespaces;
  await team.create("Ingress", "waiting", ingress(host, "other"));
  await expectRefused(serveOther(), "would then serve the Ingress team/waiting, which needs rights outside");
  const own = { spec: { controller: "bramble.io/ingress" } };
  await expectRefused(shop.tryCreate("IngressClass", "other", own), "team/waiting");
  await team.patch("Ingress", "waiting", ingress("team.example", "other"));
  expect((await serveOther()).status).toBe(200);
});

it("does not get it by the deletion of another controller's class", async () => {
  const { fleet, shop, team } = namespaces;
  await shop.create("IngressClass", "other", { spec: { controller: "other.example/ingress" } });
  await team.create("Ingress", "waiting", ingress("shop.example", "other"));
  expect((await serveOther()).status).toBe(200);
  await expectRefused(fleet.test.send("DELETE", "/apis/networking.k8s.io/v1/ingressclasses/other"), "team/waiting");
});

it("is served as it is in a namespace without Pod Security", async () => {
  await namespaces.shop.in("default").create("Ingress", "blog", ingress("shop.example", "other"));
  expect((await serveOther()).status).toBe(200);
});
