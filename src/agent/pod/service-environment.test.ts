import { describe, expect, it } from "vitest";
import { makePod, makeService } from "#test/support/client/objects.ts";
import { ServiceView } from "../services/service-view.ts";
import { serviceVariables } from "./service-environment.ts";

const ports = [
  { name: "http", port: 80 },
  { name: "name-lookup", port: 53, protocol: "UDP" },
];

function variables(podSpec: Record<string, unknown> = {}) {
  const book = new ServiceView("b1");
  const services = [
    makeService("my-shop", { spec: { clusterIP: "10.43.0.9", ports } }),
    makeService("headless", { spec: { clusterIP: "None" } }),
    makeService("far", { metadata: { namespace: "elsewhere" } }),
  ];
  book.setFleet({ services, slices: [], removes: [] });
  return Object.fromEntries(serviceVariables(makePod("web", { spec: podSpec }), book.services));
}

const ofTheApi = {
  KUBERNETES_SERVICE_HOST: "10.43.0.1",
  KUBERNETES_SERVICE_PORT: "443",
  KUBERNETES_SERVICE_PORT_HTTPS: "443",
  KUBERNETES_PORT: "tcp://10.43.0.1:443",
  KUBERNETES_PORT_443_TCP: "tcp://10.43.0.1:443",
  KUBERNETES_PORT_443_TCP_PROTO: "tcp",
  KUBERNETES_PORT_443_TCP_PORT: "443",
  KUBERNETES_PORT_443_TCP_ADDR: "10.43.0.1",
};

describe("serviceVariables", () => {
  it("names the API and the Services of the pod's namespace that have an address", () => {
    expect(variables()).toEqual({
      ...ofTheApi,
      MY_SHOP_SERVICE_HOST: "10.43.0.9",
      MY_SHOP_SERVICE_PORT: "80",
      MY_SHOP_SERVICE_PORT_HTTP: "80",
      MY_SHOP_SERVICE_PORT_NAME_LOOKUP: "53",
      MY_SHOP_PORT: "tcp://10.43.0.9:80",
      MY_SHOP_PORT_80_TCP: "tcp://10.43.0.9:80",
      MY_SHOP_PORT_80_TCP_PROTO: "tcp",
      MY_SHOP_PORT_80_TCP_PORT: "80",
      MY_SHOP_PORT_80_TCP_ADDR: "10.43.0.9",
      MY_SHOP_PORT_53_UDP: "udp://10.43.0.9:53",
      MY_SHOP_PORT_53_UDP_PROTO: "udp",
      MY_SHOP_PORT_53_UDP_PORT: "53",
      MY_SHOP_PORT_53_UDP_ADDR: "10.43.0.9",
    });
  });

  it("names the API alone where the pod wants no links", () => {
    expect(variables({ enableServiceLinks: false })).toEqual(ofTheApi);
  });
});
