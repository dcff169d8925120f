import { describe, expect, it } from "vitest";
import { lanAddressOf, withLanAddressCondition } from "#api/services/lan-address.ts";
import { takenPortsReport } from "#api/services/taken-ports.ts";
import { isIngressService } from "#capabilities/ingress/leader/address/plan.ts";
import { makeNode, makeService } from "#test/support/client/objects.ts";
import { parseRanges } from "./address-ranges.ts";
import { assignAddresses } from "./assign-addresses.ts";
import { balancerAddresses, planLoadBalancer, withTakenPorts } from "./plan.ts";

const makeBoard = (name: string, ready = "True", labels = {}) =>
  makeNode(name, {
    metadata: { labels },
    status: {
      conditions: [{ type: "Ready", status: ready }],
      addresses: [
        { type: "InternalIP", address: `10.99.0.${name.slice(1)}` },
        { type: "Hostname", address: name },
      ],
    },
  });

describe("balancerAddresses", () => {
  it("are those of boards that are ready and not left out", () => {
    const excluded = { "node.kubernetes.io/exclude-from-external-load-balancers": "" };
    const boards = [makeBoard("b3"), makeBoard("b1"), makeBoard("b2", "Unknown"), makeBoard("b4", "True", excluded)];
    expect(balancerAddresses(boards)).toEqual(["10.99.0.1", "10.99.0.3"]);
  });
});

const now = "2026-01-01T00:00:00Z";
const shownAt = (...addresses: string[]) => ({
  loadBalancer: { ingress: addresses.map((ip) => ({ ip, ipMode: "VIP" })) },
});

describe("planLoadBalancer without a range", () => {
  const shown = shownAt("10.99.0.1");
  it.each([
    ["shows the boards", { type: "LoadBalancer" }, {}, shown],
    ["leaves other classes alone", { type: "LoadBalancer", loadBalancerClass: "example.com/metal" }, shown, shown],
    ["takes the addresses back from another type", { type: "NodePort" }, shown, { loadBalancer: {} }],
    ["needs nothing for another type", { type: "ClusterIP" }, {}, { loadBalancer: {} }],
  ])("%s", (_, spec, status, expected) => {
    expect(planLoadBalancer(makeService("web", { spec, status }), ["10.99.0.1"], undefined, now)).toEqual(expected);
  });
});

it("a port that a board leaves to its program has an error at that board's address", () => {
  const { metadata, ...board } = makeBoard("b2");
  const annotations = takenPortsReport.entry([{ port: 53, protocol: "UDP", holder: "the program dnsmasq" }]);
  const ports = (["TCP", "UDP"] as const).map((protocol) => ({ name: protocol.toLowerCase(), port: 53, protocol }));
  const service = makeService("dns", { spec: { type: "LoadBalancer", ports } });
  const status = planLoadBalancer(service, ["10.99.0.1", "10.99.0.2"], undefined, now);
  const boards = [makeBoard("b1"), { ...board, metadata: { ...metadata, annotations } }];
  expect(withTakenPorts(status, service, boards).loadBalancer.ingress?.map((entry) => entry.ports)).toEqual([
    undefined,
    [
      { port: 53, protocol: "TCP" },
      { port: 53, protocol: "UDP", error: "PortTaken" },
    ],
  ]);
});

/** A Service with the address `current` and the wish for `asked`. */
function balancedService(
  name: string,
  { current, asked, spec = {} }: { current?: string; asked?: string; spec?: object },
) {
  const conditions = withLanAddressCondition(undefined, current, now);
  return makeService(name, {
    metadata: { uid: name, ...(asked !== undefined && { annotations: { "metallb.io/loadBalancerIPs": asked } }) },
    spec: { type: "LoadBalancer", ...spec },
    ...(current !== undefined && { status: { ...shownAt(current), conditions } }),
  });
}

const ofIngresses = makeService("ingress-bramble", {
  metadata: { uid: "c", namespace: "kube-system", labels: { "bramble.io/ingress-class": "bramble" } },
  spec: { type: "LoadBalancer" },
});

describe("assignAddresses", () => {
  const ranges = parseRanges("192.168.1.240-192.168.1.241, 192.168.1.0/31");
  const assign = (services: Parameters<typeof assignAddresses>[0], boards: string[] = []) => {
    if (typeof ranges === "string") throw new Error(ranges);
    const assignments = assignAddresses(services, ranges, new Set(boards), isIngressService);
    return Object.fromEntries(
      Array.from(assignments, ([uid, each]) => [uid, each.kind === "assigned" ? each.address : each.reason]),
    );
  };

  it("gives each Service an address until none is free", () => {
    const services = ["a", "b", "c", "d"].map((name) => balancedService(name, {}));
    expect(assign(services)).toEqual({
      a: "192.168.1.240",
      b: "192.168.1.241",
      c: "192.168.1.1",
      d: "no address is free in 192.168.1.240-192.168.1.241, 192.168.1.0-192.168.1.1: enlarge the range, or delete a Service of the type LoadBalancer",
    });
  });

  it("leaves a Service its address, and gives nobody a board's", () => {
    const services = [balancedService("a", {}), balancedService("b", { current: "192.168.1.240" })];
    expect(assign(services, ["192.168.1.241"])).toEqual({ a: "192.168.1.1", b: "192.168.1.240" });
  });

  it("gives the Ingresses an address only after every other Service", () => {
    const later = balancedService("d", {});
    later.metadata.creationTimestamp = "2026-01-01T00:00:00Z";
    const holders = ["192.168.1.240", "192.168.1.241"].map((current) => balancedService(current, { current }));
    expect(assign([ofIngresses, later, ...holders])).toMatchObject({
      d: "192.168.1.1",
      c: expect.stringContaining("no address is free"),
    });
    expect(assign([ofIngresses, ...holders])).toMatchObject({ c: "192.168.1.1" });
  });

  it("takes an address away that is not in the range any more", () => {
    expect(assign([balancedService("a", { current: "192.168.1.7" })])).toEqual({ a: "192.168.1.240" });
  });

  it("gives a Service the address that it asks for, or says why not", () => {
    const services = [
      balancedService("a", {}),
      balancedService("b", { spec: { loadBalancerIP: "192.168.1.240" } }),
      balancedService("c", { asked: "192.168.1.240" }),
      balancedService("d", { asked: "10.0.0.1" }),
      balancedService("e", { asked: "none" }),
      balancedService("f", { asked: "192.168.1.1" }),
    ];
    const range = "192.168.1.240-192.168.1.241, 192.168.1.0-192.168.1.1";
    const advice = "ask for another one, or for none";
    expect(assign(services, ["192.168.1.1"])).toEqual({
      a: "192.168.1.241",
      b: "192.168.1.240",
      c: `cannot assign the address 192.168.1.240: the Service default/b has it (to share it, give both the same annotation bramble.io/share-address); ${advice}`,
      d: `cannot assign the address 10.0.0.1: it is not in the range ${range}; ${advice}`,
      e: `cannot assign the address none: it is not in the range ${range}; ${advice}`,
      f: `cannot assign the address 192.168.1.1: it is a board's own address; ${advice}`,
    });
  });
});

describe("a Service's own address", () => {
  it("is marked in its status, and gone with the range", () => {
    const service = balancedService("web", {});
    const status = planLoadBalancer(service, ["10.99.0.1"], { kind: "assigned", address: "192.168.1.240" }, now);
    expect(status).toMatchObject(shownAt("192.168.1.240"));
    expect(lanAddressOf({ ...service, status })).toBe("192.168.1.240");
    const later = planLoadBalancer({ ...service, status }, ["10.99.0.1"], undefined, now);
    expect(later).toEqual(shownAt("10.99.0.1"));
    expect(lanAddressOf({ ...service, status: later })).toBeUndefined();
  });

  it("is the only one at which the Ingresses' Service leads to the boards' proxies", () => {
    expect(planLoadBalancer(ofIngresses, ["10.99.0.1"], undefined, now, isIngressService)).toEqual({
      loadBalancer: {},
    });
  });

  it("is shown nowhere if it was refused", () => {
    const refused = { kind: "refused", reason: "none is free" } as const;
    expect(planLoadBalancer(balancedService("web", {}), ["10.99.0.1"], refused, now)).toEqual({ loadBalancer: {} });
  });
});

describe("parseRanges", () => {
  it.each(["192.168.1.240-192.168.1.2", "192.168.1.1/24", "home", "1.2.3.4-", "1.2.3.4-5", "10.0.0.0/8", "a-b-c"])(
    "refuses %s",
    (text) => {
      expect(parseRanges(text)).toContain(text);
    },
  );
  it("reads ranges, prefixes and single addresses, on one line or several", () => {
    const ranges = parseRanges("\n192.168.1.240 - 192.168.1.250\n192.168.2.96/28,192.168.3.7");
    expect(typeof ranges === "string" ? ranges : ranges.map(({ first, last }) => last - first + 1)).toEqual([
      11, 16, 1,
    ]);
    expect(parseRanges(" ")).toEqual([]);
  });
});

describe("Services with the same sharing key", () => {
  const ranges = [{ first: 0xc0a801f0, last: 0xc0a801fa }];
  const pihole = (name: string, port: number, protocol: string, annotations: object = {}, spec: object = {}) =>
    makeService(name, {
      metadata: {
        uid: name,
        annotations: {
          "metallb.universe.tf/allow-shared-ip": "pihole",
          "metallb.io/loadBalancerIPs": "fd00::249, 192.168.1.249",
          ...annotations,
        },
      },
      spec: {
        type: "LoadBalancer",
        externalTrafficPolicy: "Local",
        selector: { app: "pihole" },
        ports: [{ port, protocol }],
        ...spec,
      },
    });
  const assigned = (...services: Parameters<typeof assignAddresses>[0]) =>
    Array.from(assignAddresses(services, ranges, new Set()).values(), (each) =>
      each.kind === "assigned" ? each.address : each.reason,
    );

  it("share an address, whether they ask for it or not", () => {
    const any = { "metallb.io/loadBalancerIPs": "" };
    expect(assigned(pihole("a", 53, "TCP"), pihole("b", 53, "UDP"), pihole("c", 80, "TCP", any))).toEqual(
      Array(3).fill("192.168.1.249"),
    );
  });

  it.each([
    [pihole("b", 53, "TCP"), "the Service default/a has it with port 53/TCP"],
    [pihole("b", 80, "TCP", { "metallb.universe.tf/allow-shared-ip": "other" }), "give both the same annotation"],
    [pihole("b", 80, "TCP", {}, { selector: { app: "other" } }), "the same pods"],
  ])("do not where one of them would lose its traffic: %#", (other, reason) => {
    expect(assigned(pihole("a", 53, "TCP"), other)).toEqual(["192.168.1.249", expect.stringContaining(reason)]);
  });
});
