import { describe, expect, it } from "vitest";
import { type EndpointSlice, endpointSliceResource } from "#api/kinds/discovery/endpoint-slice.ts";
import { type Service, serviceResource } from "#api/kinds/service.ts";
import { makePod, readyConditions } from "#test/support/client/objects.ts";
import { ServiceView } from "./service-view.ts";

const makeService = (name: string, spec: Record<string, unknown> = {}): Service =>
  serviceResource.schema.parse({
    apiVersion: "v1",
    kind: "Service",
    metadata: { name, namespace: "default" },
    spec: { selector: { app: name }, clusterIP: "10.43.0.7", ports: [{ port: 80, targetPort: "http" }], ...spec },
  });

const makeSlice = (service: string, places: Record<string, { node?: string; ready?: boolean }>): EndpointSlice =>
  endpointSliceResource.schema.parse({
    apiVersion: "discovery.k8s.io/v1",
    kind: "EndpointSlice",
    metadata: { name: `${service}-1`, namespace: "default", labels: { "kubernetes.io/service-name": service } },
    addressType: "IPv4",
    ports: [{ name: "", port: 8080 }],
    endpoints: Object.entries(places).map(([address, { node, ready }]) => ({
      addresses: [address],
      conditions: { ready },
      nodeName: node,
    })),
  });

const ownPod = (address: string, isReady = true) =>
  makePod(`web-${address}`, {
    metadata: { labels: { app: "web" } },
    spec: { containers: [{ name: "main", image: "hello:1", ports: [{ name: "http", containerPort: 8080 }] }] },
    status: { podIP: address, conditions: isReady ? readyConditions : [] },
  });

const addresses = (book: ServiceView) =>
  Array.from(book.services, ({ endpoints }) => endpoints.filter(({ ready }) => ready).map(({ address }) => address))[0];

function startBook(): ServiceView {
  const book = new ServiceView("b1");
  const slice = makeSlice("web", {
    "10.42.1.5": { node: "b1" },
    "10.42.2.5": { node: "b2" },
    "10.42.3.5": { node: "b3" },
  });
  book.setFleet({ services: [makeService("web")], slices: [slice], removes: [] });
  return book;
}

describe("ServiceView", () => {
  it("believes the fleet about other boards, and the board itself about its own pods", () => {
    const book = startBook();
    expect(addresses(book)).toEqual(["10.42.2.5", "10.42.3.5"]);
    book.setOwnPods([ownPod("10.42.1.9")]);
    expect(addresses(book)).toEqual(["10.42.1.9", "10.42.2.5", "10.42.3.5"]);
    book.setOwnPods([ownPod("10.42.1.9", false)]);
    expect(addresses(book)).toEqual(["10.42.2.5", "10.42.3.5"]);
  });

  it("leaves out neighbours that it cannot reach, unless nobody is left", () => {
    const book = startBook();
    expect(book.setUnreachable(new Set(["b2"])).upserts).toHaveLength(1);
    expect(addresses(book)).toEqual(["10.42.3.5"]);
    book.setUnreachable(new Set(["b2", "b3"]));
    expect(addresses(book)).toEqual(["10.42.2.5", "10.42.3.5"]);
    book.setOwnPods([ownPod("10.42.1.9")]);
    expect(addresses(book)).toEqual(["10.42.1.9"]);
  });

  it("has its own pods behind their Service when it boots without a fleet", () => {
    const book = new ServiceView("b1");
    book.setFleet({ services: [makeService("web")], slices: [], removes: [] });
    book.setOwnPods([ownPod("10.42.1.9")]);
    expect(Array.from(book.services)[0]?.endpoints).toEqual([
      expect.objectContaining({
        address: "10.42.1.9",
        isLocal: true,
        ports: [{ name: "", protocol: "TCP", port: 8080 }],
      }),
    ]);
  });

  it("shows a change only where something differs", () => {
    const book = startBook();
    const again = { services: [makeService("web")], slices: [], removes: [] };
    expect(book.setFleet(again)).toEqual({ upserts: [], removes: [] });
    expect(book.setOwnPods([ownPod("10.42.1.9")]).upserts.map(({ name }) => name)).toEqual(["web"]);
    expect(book.setFleet({ services: [], slices: [], removes: ["Service default/web"] })).toEqual({
      upserts: [],
      removes: ["default/web"],
    });
  });

  it("uses what a person listed for a Service without selector, on this board too", () => {
    const book = new ServiceView("b1");
    const slice = makeSlice("db", { "192.168.1.9": {}, "10.42.1.5": { node: "b1" } });
    book.setFleet({ services: [makeService("db", { selector: undefined })], slices: [slice], removes: [] });
    expect(addresses(book)).toEqual(["10.42.1.5", "192.168.1.9"]);
  });
});
