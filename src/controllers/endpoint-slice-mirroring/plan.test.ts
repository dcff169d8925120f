import { describe, expect, it } from "vitest";
import { type EndpointSlice, endpointSliceResource } from "#api/kinds/discovery/endpoint-slice.ts";
import { endpointsResource } from "#api/kinds/endpoints.ts";
import { makeService } from "#test/support/client/objects.ts";
import { planMirror } from "./plan.ts";

const db = makeService("db", { spec: { selector: undefined } });

const makeEndpoints = (subsets: readonly unknown[], metadata: Record<string, unknown> = {}) =>
  endpointsResource.schema.parse({
    apiVersion: "v1",
    kind: "Endpoints",
    metadata: { name: "db", namespace: "default", uid: "uid-endpoints", ...metadata },
    subsets,
  });

const stored = (slices: readonly EndpointSlice[]) =>
  slices.map((slice, index) => {
    const parsed = endpointSliceResource.schema.parse({ ...slice, metadata: { ...slice.metadata, name: `s${index}` } });
    expect(endpointSliceResource.validate(parsed)).toEqual([]);
    return parsed;
  });

const ports = [{ name: "sql", port: 5432 }];

describe("planMirror", () => {
  it("says the same as the Endpoints, with a slice for each family of addresses", () => {
    const endpoints = makeEndpoints(
      [{ addresses: [{ ip: "192.168.1.9" }, { ip: "fd00::9" }], notReadyAddresses: [{ ip: "192.168.1.8" }], ports }],
      { labels: { tier: "data" }, annotations: { note: "old box" } },
    );
    const slices = stored(planMirror(endpoints, db, []).create);
    expect(slices).toMatchObject([
      {
        metadata: {
          labels: {
            tier: "data",
            "kubernetes.io/service-name": "db",
            "endpointslice.kubernetes.io/managed-by": "endpointslicemirroring-controller.k8s.io",
          },
          annotations: { note: "old box" },
          ownerReferences: [{ kind: "Endpoints", name: "db", uid: "uid-endpoints" }],
        },
        addressType: "IPv4",
        ports: [{ name: "sql", port: 5432, protocol: "TCP" }],
        endpoints: [
          { addresses: ["192.168.1.9"], conditions: { ready: true } },
          { addresses: ["192.168.1.8"], conditions: { ready: false } },
        ],
      },
      { addressType: "IPv6", endpoints: [{ addresses: ["fd00::9"] }] },
    ]);
    expect(planMirror(endpoints, db, slices)).toEqual({ create: [], update: [], remove: [], skippedCount: 0 });
  });

  it("changes the slice that is there", () => {
    const slices = stored(planMirror(makeEndpoints([{ addresses: [{ ip: "192.168.1.9" }], ports }]), db, []).create);
    const moved = makeEndpoints([{ addresses: [{ ip: "192.168.1.10" }], ports }]);
    expect(planMirror(moved, db, slices)).toMatchObject({
      create: [],
      update: [{ metadata: { name: "s0" }, endpoints: [{ addresses: ["192.168.1.10"] }] }],
      remove: [],
    });
  });

  it.each([
    ["Services with a selector", makeService("db"), {}],
    ["Endpoints without a Service", undefined, {}],
    ["Endpoints that say so", db, { labels: { "endpointslice.kubernetes.io/skip-mirror": "true" } }],
    ["elections", db, { annotations: { "control-plane.alpha.kubernetes.io/leader": "{}" } }],
  ])("leaves out %s, and removes what was there", (_, service, metadata) => {
    const subsets = [{ addresses: [{ ip: "192.168.1.9" }], ports }];
    const before = stored(planMirror(makeEndpoints(subsets), db, []).create);
    expect(planMirror(makeEndpoints(subsets, metadata), service, before)).toMatchObject({ create: [], remove: before });
  });

  it("mirrors a thousand addresses of a subset", () => {
    const addresses = Array.from({ length: 1003 }, (_, index) => ({ ip: `10.1.${index >> 8}.${index & 255}` }));
    const { create, skippedCount } = planMirror(makeEndpoints([{ addresses, ports }]), db, []);
    expect([create.map(({ endpoints }) => endpoints.length), skippedCount]).toEqual([[1000], 3]);
  });
});
