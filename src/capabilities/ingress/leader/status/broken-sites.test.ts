import { expect, it } from "vitest";
import type { Ingress } from "#api/kinds/networking/ingress.ts";
import type { Service } from "#api/kinds/service.ts";
import { emptyServices } from "#telemetry/attention/empty-services.ts";
import { Findings } from "#telemetry/attention/trouble.ts";
import { applicationAddresses } from "#telemetry/topics/addresses.ts";
import { anIngress, aRule } from "#test/support/capabilities/ingress/contract/ingresses.ts";
import { makeNode, makePod, makeService } from "#test/support/client/objects.ts";
import { findBrokenSites, type SiteInputs } from "./broken-sites.ts";

const createdAt = "2026-01-01T00:00:00Z";
const selector = { app: "web" };
const pod = makePod("web-1", { metadata: { labels: selector } });
const site = (name: string) =>
  anIngress(name, { rules: [aRule(`${name}.local`, "web")] }, { creationTimestamp: createdAt });
const web = (spec: object, labels = {}) => makeService("web", { metadata: { labels }, spec: { selector, ...spec } });
const headless = { clusterIP: "None", ports: [] };
const ofCompose = web(headless, { "bramble.io/compose-project": "wiki" });
const withNamedTarget = web({ ports: [{ port: 80, targetPort: "http" }] });

function check(service: Service | undefined, given: Partial<SiteInputs> = {}, found?: Findings) {
  const nowMs = given.nowMs ?? Date.parse(createdAt) + 60_000;
  const findings = found ?? new Findings(new Map(), nowMs);
  const world = { service: () => service, secret: () => undefined, hasEndpoints: () => false, pods: [pod], nowMs };
  findBrokenSites(findings, [site("wiki"), site("docs")], { ...world, boards: [], ...given });
  return [...findings.troubles.values()];
}

it.each([
  [undefined, "there is no Service default/web: create it"],
  [web({ ports: [{ port: 8080 }] }), "has no port 80: give the Ingress one that it has (8080)"],
  [web(headless), "has no port 80: add it to the Service"],
  [web({ selector: {}, ports: [{ port: 80 }] }), "has neither a selector nor an EndpointSlice"],
  [withNamedTarget, "no pod of Service default/web has a port named http"],
])("two sites with one cause are one problem (%#)", (service, cause) => {
  expect(check(service)).toMatchObject([
    {
      title: "The web site default/wiki answers 503",
      advice: expect.stringContaining(cause),
      ingresses: ["wiki", "docs"],
    },
  ]);
});

it("a Compose service, a stopped application, a server outside the fleet and a new Ingress are no problem", () => {
  expect(check(ofCompose)).toEqual([]);
  expect(check(withNamedTarget, { pods: [] })).toEqual([]);
  expect(check(web({ selector: {}, ports: [{ port: 80 }] }), { hasEndpoints: () => true })).toEqual([]);
  expect(check(undefined, { nowMs: Date.parse(createdAt) + 2_000 })).toEqual([]);
});

it("a Service without pods stays one problem, which names its sites", () => {
  const service = web({ ports: [{ port: 80 }] });
  const found = new Findings(new Map(), 0);
  found.add("service.default.web", emptyServices([service], [], [])[0]?.trouble);
  expect(check(service, { pods: [] }, found)).toMatchObject([
    { title: "The Service default/web has no pods, so the web site wiki answers 503", ingresses: ["wiki", "docs"] },
  ]);
});

it("an application's addresses leave out a site that can only answer 503", () => {
  const ingress: Ingress = { ...site("wiki"), status: { loadBalancer: { ingress: [{ ip: "192.168.1.11" }] } } };
  const addressesWith = (service: Service) =>
    applicationAddresses({ services: [service], ingresses: [ingress], pods: [pod], boards: [] });
  expect(addressesWith(ofCompose)).toEqual(["http://wiki.local"]);
  expect(addressesWith(web(headless))).toEqual([]);
  expect(addressesWith(withNamedTarget)).toEqual([]);
});

it("a name that several boards leave to another device is one problem", () => {
  const annotations = { "bramble.io/taken-names": "docs.local,gone.local" };
  const boards = ["b1", "b2"].map((name) => makeNode(name, { metadata: { annotations } }));
  expect(check(ofCompose, { boards })).toMatchObject([
    { title: "The web site default/docs cannot have its name", ingresses: ["docs"] },
  ]);
});
