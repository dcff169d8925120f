import { expect, it } from "vitest";
import { type Secret, secretSchema } from "#api/kinds/secret.ts";
import type { Service } from "#api/kinds/service.ts";
import { withLanAddressCondition } from "#api/services/lan-address.ts";
import { aClass, anIngress, aRule } from "#test/support/capabilities/ingress/contract/ingresses.ts";
import { makeNode, makeService, readyConditions } from "#test/support/client/objects.ts";
import { type IngressInputs, planIngresses } from "./plan.ts";

const makeBoard = (name: string, ports: string | undefined, labels = {}) =>
  makeNode(name, {
    metadata: { labels, ...(ports !== undefined && { annotations: { "bramble.io/ingress-ports": ports } }) },
    status: { conditions: readyConditions, addresses: [{ type: "InternalIP", address: `10.99.0.${name.slice(1)}` }] },
  });
const secret: Secret = secretSchema.parse({
  apiVersion: "v1",
  kind: "Secret",
  metadata: { name: "bad", namespace: "default" },
});
const named = (name: string, externalName: string): [string, Service] => [
  `default/${name}`,
  makeService(name, { spec: { type: "ExternalName", externalName } }),
];
const services = new Map([
  ["default/web", makeService("web", { spec: { ports: [{ port: 80 }] } })],
  named("outside", "a.example.org"),
  named("address", "192.0.2.1"),
]);

function worldOf(given: Partial<IngressInputs>): IngressInputs {
  return {
    ingresses: [],
    classes: [
      aClass("bramble", "bramble.io/ingress", { "bramble.io/boards": "site!=attic" }),
      aClass("nginx", "k8s.io/ingress-nginx"),
    ],
    nodes: [makeBoard("b2", "80,443"), makeBoard("b1", "80"), makeBoard("b3", ""), makeBoard("b4", undefined)],
    service: (key) => services.get(key),
    secret: (key) => (key === "default/bad" ? secret : undefined),
    certificateFault: () => "tls.key is not the key of tls.crt",
    ...given,
  };
}

it("an Ingress shows the boards that listen for it; one of another class is left alone", () => {
  const rules = [aRule("a.example.org", "web")];
  const own = anIngress("own", { ingressClassName: "bramble", rules });
  const foreign = anIngress("foreign", { ingressClassName: "nginx", rules: [aRule("b", "none")] });
  const world = worldOf({ ingresses: [own, foreign] });
  const status = { loadBalancer: { ingress: [{ ip: "10.99.0.1" }, { ip: "10.99.0.2" }] } };
  expect(planIngresses(world)).toEqual({ statuses: [{ ingress: own, status }], problems: [], notices: [] });
  expect(planIngresses({ ...world, ingresses: [{ ...own, status }] }).statuses).toEqual([]);
  const nodes = [makeBoard("b1", "80", { site: "attic" })];
  expect(planIngresses({ ...world, nodes }).statuses).toEqual([]);
});

it("an Ingress shows the address of its class's own Service, and none of a person's", () => {
  const shownWith = (labels: object, address = "10.99.0.240") => {
    const status = {
      loadBalancer: { ingress: [{ ip: address }] },
      conditions: withLanAddressCondition(undefined, address, "2026-01-01T00:00:00Z"),
    };
    const service = makeService("ingress-bramble", {
      metadata: { namespace: "kube-system", labels },
      spec: { type: "LoadBalancer" },
      status,
    });
    const ingress = anIngress("a", { ingressClassName: "bramble", rules: [] });
    const [plan] = planIngresses({ ...worldOf({ ingresses: [ingress] }), service: () => service }).statuses;
    return plan?.status.loadBalancer.ingress?.map(({ ip }) => ip);
  };
  const labels = { "bramble.io/ingress-class": "bramble" };
  expect(shownWith(labels)).toEqual(["10.99.0.240"]);
  expect(shownWith({})).toEqual(["10.99.0.1", "10.99.0.2"]);
  // No proxy is on that LAN.
  expect(shownWith(labels, "192.168.1.240")).toEqual(["192.168.1.240", "10.99.0.1", "10.99.0.2"]);
});

it("an Ingress is told of what it names and what is not there", () => {
  const port = { service: { name: "web", port: { name: "admin" } } };
  const spec = {
    ingressClassName: "bramble",
    tls: [{ hosts: ["a"], secretName: "none" }, { secretName: "bad" }],
    rules: [aRule("a", "none"), aRule("b", "web")],
    defaultBackend: port,
  };
  const { problems } = planIngresses(worldOf({ ingresses: [anIngress("a", spec)] }));
  expect(new Set(problems.map(({ reason }) => reason))).toEqual(
    new Set(["ServiceNotFound", "ServicePortNotFound", "SecretNotFound", "CertificateUnusable"]),
  );
});

it("an Ingress of a class that does not exist is told so, unless its controller may need none", () => {
  const named = (name: string) =>
    anIngress(name, { rules: [] }, { annotations: { "kubernetes.io/ingress.class": name } });
  const unknown = anIngress("a", { ingressClassName: "traefik", rules: [] });
  const older = named("Traefik");
  const message = expect.stringMatching(
    /there is no IngressClass traefik: name one of bramble, nginx .*also-serves=traefik$/i,
  );
  expect(planIngresses(worldOf({ ingresses: [unknown, older, named("gce")] })).problems).toEqual([
    { ingress: unknown, reason: "IngressClassNotFound", message },
    { ingress: older, reason: "IngressClassNotFound", message },
  ]);
});

it("an ExternalName must be a name, and needs no port", () => {
  const ingress = anIngress("a", {
    rules: [aRule("a", "outside"), aRule("b", "address")],
    ingressClassName: "bramble",
  });
  expect(planIngresses(worldOf({ ingresses: [ingress] })).problems).toEqual([
    {
      ingress,
      reason: "ServiceNotSupported",
      message:
        "requests get 503, because the externalName of Service default/address is the address 192.0.2.1, and must be a name: for an address, create a Service without a selector and an EndpointSlice",
    },
  ]);
});
