import { describe, expect, it } from "vitest";
import { type Endpoints, endpointsResource } from "#api/kinds/endpoints.ts";
import { makePod, makeService, readyConditions } from "#test/support/client/objects.ts";
import { planEndpoints } from "./plan.ts";
import { truncateSubsets } from "./subsets.ts";

interface How {
  readonly ready?: boolean;
  readonly port?: number;
  readonly deleted?: boolean;
}

const makeWebPod = (host: number, { ready = true, port = 8080, deleted = false }: How = {}) =>
  makePod(`web-${host}`, {
    metadata: { labels: { app: "web" }, ...(deleted && { deletionTimestamp: "2026-01-01T00:00:00Z" }) },
    spec: {
      nodeName: "b1",
      containers: [{ name: "main", image: "hello:1", ports: [{ name: "http", containerPort: port }] }],
    },
    status: { podIP: `10.42.${1 + (host >> 8)}.${host & 255}`, conditions: ready ? readyConditions : [] },
  });

const web = makeService("web", { spec: { ports: [{ port: 80, targetPort: "http" }] } });

/** As the API stores them, and as one reads them. */
function plan(...args: Parameters<typeof planEndpoints>): Endpoints | undefined {
  const planned = planEndpoints(...args);
  if (planned === undefined) return undefined;
  const parsed = endpointsResource.schema.parse(planned);
  expect(endpointsResource.validate(parsed)).toEqual([]);
  return parsed;
}

function show(endpoints: Endpoints | undefined): readonly string[] {
  return (endpoints?.subsets ?? []).map(({ addresses = [], notReadyAddresses = [], ports = [] }) => {
    const hosts = [...addresses.map(({ ip }) => ip), ...notReadyAddresses.map(({ ip }) => `(${ip})`)];
    return `${hosts.map((host) => host.replace("10.42.1.", "")).join(" ")} : ${ports.map(({ name = "", port }) => name + port).join(" ")}`;
  });
}

describe("planEndpoints", () => {
  it("lists ready pods and, apart from them, those that are not", () => {
    const endpoints = plan(web, [makeWebPod(9), makeWebPod(5), makeWebPod(7, { ready: false })], undefined);
    expect(show(endpoints)).toEqual(["5 9 (7) : 8080"]);
    expect(endpoints?.subsets?.[0]?.addresses?.[0]).toEqual({
      ip: "10.42.1.5",
      nodeName: "b1",
      targetRef: { kind: "Pod", namespace: "default", name: "web-5", uid: "uid-web-5" },
    });
  });

  it("has a subset for each number that a named port leads to, and one for ports that the same pods have", () => {
    const ports = [
      { name: "a", port: 80, targetPort: "http" },
      { name: "b", port: 81, targetPort: 8443 },
      { name: "c", port: 82, targetPort: 8444 },
    ];
    const service = makeService("web", { spec: { ports } });
    expect(show(plan(service, [makeWebPod(5), makeWebPod(6, { port: 9090 })], undefined))).toEqual([
      "5 : a8080",
      "5 6 : b8443 c8444",
      "6 : a9090",
    ]);
  });

  it.each([
    ["leaves out what ends", {}, { deleted: true }, []],
    [
      "keeps it where unready addresses are published",
      { publishNotReadyAddresses: true },
      { deleted: true },
      ["5 : 8080"],
    ],
    ["as one that is not ready", { publishNotReadyAddresses: true }, { ready: false }, ["5 : 8080"]],
    ["needs no port for a headless Service", { clusterIP: "None", ports: undefined }, {}, ["5 : "]],
    ["leaves out pods without the named port", { ports: [{ port: 80, targetPort: "admin" }] }, {}, []],
  ])("%s", (_, spec, how, expected) => {
    const service = makeService("web", { spec: { ...web.spec, ...spec } });
    expect(show(plan(service, [makeWebPod(5, how)], undefined))).toEqual(expected);
  });

  it("plans what changes, and no more", () => {
    const current = plan(web, [makeWebPod(5)], undefined);
    expect(current?.metadata.annotations).toEqual({
      "endpoints.kubernetes.io/last-change-trigger-time": "2026-01-01T00:00:00Z",
    });
    expect(plan(web, [makeWebPod(5)], current)).toBeUndefined();
    const headless = makeService("web", { spec: { ...web.spec, clusterIP: "None" } });
    expect(plan(headless, [makeWebPod(5)], current)?.metadata.labels).toHaveProperty("service.kubernetes.io/headless");
  });

  it("has at most 1,000 addresses, ready ones first, and says so", () => {
    const pods = Array.from({ length: 1100 }, (_, host) => makeWebPod(host, { ready: host % 11 !== 0 }));
    const endpoints = plan(web, pods, undefined);
    expect(endpoints?.metadata.annotations).toHaveProperty(["endpoints.kubernetes.io/over-capacity"], "truncated");
    expect(endpoints?.subsets?.[0]?.addresses).toHaveLength(1000);
    expect(endpoints?.subsets?.[0]?.notReadyAddresses).toBeUndefined();
    expect(plan(web, pods, endpoints)).toBeUndefined();
    const fewer = plan(web, pods.slice(0, 900), endpoints);
    expect(fewer?.metadata.annotations ?? {}).not.toHaveProperty(["endpoints.kubernetes.io/over-capacity"]);
  });
});

describe("truncateSubsets", () => {
  const subset = (ready: number, notReady: number) => ({
    addresses: Array.from({ length: ready }, () => ({ ip: "10.42.1.1" })),
    notReadyAddresses: Array.from({ length: notReady }, () => ({ ip: "10.42.1.2" })),
  });
  const lengths = (...subsets: ReturnType<typeof subset>[]) =>
    truncateSubsets(subsets, 10).map(({ addresses = [], notReadyAddresses = [] }) => [
      addresses.length,
      notReadyAddresses.length,
    ]);

  it("gives each subset its share", () => {
    expect(lengths(subset(4, 2), subset(4, 0))).toEqual([
      [4, 2],
      [4, 0],
    ]);
    expect(lengths(subset(15, 3), subset(5, 9))).toEqual([
      [8, 0],
      [2, 0],
    ]);
    expect(lengths(subset(3, 8), subset(3, 8))).toEqual([
      [3, 2],
      [3, 2],
    ]);
  });
});
