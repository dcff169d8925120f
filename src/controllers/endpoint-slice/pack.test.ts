import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { type EndpointSlice, endpointSliceResource } from "#api/kinds/discovery/endpoint-slice.ts";
import { packSlices, type SliceContent } from "./pack.ts";

const endpointsMax = 4;

const group = (port: number, hosts: readonly number[]): SliceContent => ({
  addressType: "IPv4",
  ports: [{ name: "", protocol: "TCP", port }],
  endpoints: hosts.map((host) => ({ addresses: [`10.42.0.${host}`], conditions: { ready: true } })),
});

/** The slices as they are once `groups` have been packed into them and written. */
function write(groups: readonly SliceContent[], current: readonly EndpointSlice[]): readonly EndpointSlice[] {
  const taken = new Set(current.map(({ metadata }) => metadata.name));
  return packSlices(groups, current, endpointsMax).map(({ slice, ...content }) => {
    let number = 0;
    while (slice === undefined && taken.has(`s${number}`)) number += 1;
    const name = slice?.metadata.name ?? `s${number}`;
    taken.add(name);
    const meta = { apiVersion: "discovery.k8s.io/v1", kind: "EndpointSlice", metadata: { name } };
    return endpointSliceResource.schema.parse({ ...meta, ...content });
  });
}

const show = (slices: readonly EndpointSlice[]) =>
  slices.map(({ metadata: { name }, ports, endpoints }) => {
    const hosts = endpoints.flatMap(({ addresses }) => addresses.map((address) => address.split(".").at(-1)));
    return `${name}:${ports[0]?.port} ${hosts.join(" ")}`;
  });

describe("packSlices", () => {
  it("fills one slice after the other", () => {
    expect(show(write([group(80, [1, 2, 3, 4, 5, 6])], []))).toEqual(["s0:80 1 2 3 4", "s1:80 5 6"]);
  });

  it("writes one slice where one endpoint comes or goes", () => {
    const before = write([group(80, [1, 2, 3, 4, 5, 6])], []);
    expect(show(write([group(80, [1, 2, 4, 5, 6])], before))).toEqual(["s0:80 1 2 4", "s1:80 5 6"]);
    expect(show(write([group(80, [1, 2, 3, 4, 5, 6, 7])], before))).toEqual(["s0:80 1 2 3 4", "s1:80 5 6 7"]);
    expect(show(write([group(80, [1, 2, 3, 5, 6, 9])], before))).toEqual(["s0:80 1 2 3 9", "s1:80 5 6"]);
  });

  it("gives a slice that became empty to other ports", () => {
    const before = write([group(80, [1])], []);
    expect(show(write([group(8080, [2])], before))).toEqual(["s0:8080 2"]);
  });

  it("holds every endpoint once, whatever was there, and leaves all as it is when asked again", async () => {
    const hosts = fc.uniqueArray(fc.integer({ min: 1, max: 30 }), { maxLength: 14 });
    const step = fc.tuple(hosts, hosts);
    await fc.assert(
      fc.property(fc.array(step, { minLength: 1, maxLength: 6 }), (steps) => {
        let slices: readonly EndpointSlice[] = [];
        for (const [web, api] of steps) {
          const groups = [group(80, web), group(90, api)].filter(({ endpoints }) => endpoints.length > 0);
          slices = write(groups, slices);
          for (const [port, wanted] of [
            [80, web],
            [90, api],
          ] as const) {
            const held = slices.filter(({ ports }) => ports[0]?.port === port).flatMap(({ endpoints }) => endpoints);
            expect(held.map(({ addresses }) => Number(addresses[0]?.split(".")[3])).sort()).toEqual([...wanted].sort());
          }
          expect(slices.every(({ endpoints }) => endpoints.length > 0 && endpoints.length <= endpointsMax)).toBe(true);
          expect(new Set(slices.map(({ metadata }) => metadata.name)).size).toBe(slices.length);
          expect(write(groups, slices)).toEqual(slices);
        }
      }),
      { numRuns: 200 },
    );
  });
});
