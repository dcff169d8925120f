import { expect, it } from "vitest";
import { aClass } from "#test/support/capabilities/ingress/contract/ingresses.ts";
import { makeNode, makeService } from "#test/support/client/objects.ts";
import { type IngressAddressInputs, planIngressAddress } from "./plan.ts";

const makeBoard = (name: string, ports: string) =>
  makeNode(name, {
    metadata: { annotations: { "bramble.io/ingress-ports": ports } },
    status: { addresses: [{ type: "InternalIP", address: `10.99.0.${name.slice(1)}` }] },
  });
const wish = { "bramble.io/load-balancer-ip": "192.168.1.240" };
const world: IngressAddressInputs = {
  ingressClass: aClass("bramble", "bramble.io/ingress", wish),
  hasRange: true,
  boards: [makeBoard("b1", "80,443"), makeBoard("b2", "8080,8443"), makeBoard("b3", "443")],
  service: undefined,
  slices: [],
};
const { create: created } = planIngressAddress(world);

it("a class with Ingresses gets a Service that leads to the boards' proxies", () => {
  expect(created).toMatchObject({
    metadata: { name: "ingress-bramble", namespace: "kube-system", annotations: wish },
    spec: { type: "LoadBalancer", externalTrafficPolicy: "Local" },
  });
  const { create, update, slices } = planIngressAddress({ ...world, service: created });
  expect([create, update]).toEqual([undefined, undefined]);
  expect(
    slices.create.map(({ endpoints, ports }) => [
      endpoints[0]?.nodeName,
      ...ports.map(({ name, port }) => [name, port]),
    ]),
  ).toEqual([
    ["b1", ["http", 80], ["https", 443]],
    ["b2", ["http", 8080], ["https", 8443]],
    ["b3", ["https", 443]],
  ]);
});

it("the Service follows the class's request, and ends with the last Ingress or with the range", () => {
  const ingressClass = aClass("bramble", "bramble.io/ingress");
  const { update } = planIngressAddress({ ...world, ingressClass, service: created });
  expect(update?.metadata.annotations).toEqual({});
  expect(planIngressAddress({ ...world, ingressClass: undefined, service: created }).remove).toBe(created);
  expect(planIngressAddress({ ...world, hasRange: false, service: created }).remove).toBe(created);
  expect(planIngressAddress({ ...world, hasRange: false })).toEqual({ slices: { create: [], update: [], remove: [] } });
});

it("a person's Service of that name is left alone", () => {
  const service = makeService("ingress-bramble", { metadata: { namespace: "kube-system" } });
  const none = { slices: { create: [], update: [], remove: [] } };
  expect(planIngressAddress({ ...world, service })).toEqual(none);
  expect(planIngressAddress({ ...world, service, hasRange: false })).toEqual(none);
});
