import { describe, expect, it } from "vitest";
import { makeNamespace, makePod, makePolicy } from "#test/support/client/objects.ts";
import type { NetworkPolicyPeer } from "../../kinds/networking/network-policy.ts";
import { podIsolation } from "./pod-isolation.ts";
import { collectAllPeers, describePeer, peerGroupId } from "./policy-peers.ts";

const ports = [
  { name: "http", containerPort: 8080 },
  { name: "dns", containerPort: 53, protocol: "UDP" },
];
const web = makePod("web", {
  metadata: { labels: { app: "web", tier: "front" } },
  spec: { containers: [{ name: "c", image: "i", ports }] },
});
const onHost = makePod("host", { metadata: { labels: { app: "web" } }, spec: { hostNetwork: true } });

describe("the peers that a policy names", () => {
  const team = makeNamespace("default", { team: "a" }).metadata.labels;
  const app = (value: string) => ({ matchLabels: { app: value } });
  const cases: readonly [string, NetworkPolicyPeer, string, boolean][] = [
    ["pods by label", { podSelector: app("web") }, "default", true],
    ["other pods", { podSelector: app("db") }, "default", false],
    ["all pods of its namespace", { podSelector: {} }, "default", true],
    ["pods of its own namespace alone", { podSelector: app("web") }, "other", false],
    ["all pods of a namespace", { namespaceSelector: { matchLabels: { team: "a" } } }, "other", true],
    ["another namespace", { namespaceSelector: { matchLabels: { team: "b" } } }, "other", false],
    ["all namespaces", { namespaceSelector: {} }, "other", true],
    [
      "pods of a namespace",
      { namespaceSelector: { matchLabels: { team: "a" } }, podSelector: app("web") },
      "other",
      true,
    ],
    [
      "others of a namespace",
      { namespaceSelector: { matchLabels: { team: "a" } }, podSelector: app("db") },
      "other",
      false,
    ],
    [
      "by expressions",
      { podSelector: { matchExpressions: [{ key: "tier", operator: "NotIn", values: ["back"] }] } },
      "default",
      true,
    ],
  ];
  it.each(cases)("are %s", (_, peer, namespace, isPeer) => {
    const named = collectAllPeers([makePolicy("p", { ingress: [{ from: [peer] }] }, namespace)]);
    expect(describePeer(web, team, named)?.groups ?? []).toEqual(isPeer ? [peerGroupId(namespace, peer)] : []);
    expect(describePeer(onHost, team, named)).toBeUndefined();
  });

  it("have the ports that egress rules name", () => {
    const rule = { ports: [{ port: "http" }, { port: "dns" }, { port: "dns", protocol: "UDP" }] };
    const peerOf = (spec: object) => describePeer(web, team, collectAllPeers([makePolicy("p", spec)]));
    expect(peerOf({ egress: [rule] })).toEqual({ groups: [], ports: { "tcp.http": 8080, "udp.dns": 53 } });
    expect(peerOf({ ingress: [rule] })).toBeUndefined();
  });

  it("are a group of each namespace's own, so that nobody can join another's", () => {
    expect(peerGroupId("a", { podSelector: {} })).not.toBe(peerGroupId("b", { podSelector: {} }));
  });
});

describe("a pod's isolation", () => {
  const isolationBy = (...specs: readonly object[]) =>
    podIsolation(
      web,
      specs.map((spec, index) => makePolicy(`p${index}`, spec)),
    );
  const everybody = { peers: undefined, ports: undefined };

  it("exists only in directions that a policy restricts", () => {
    expect(isolationBy()).toBeUndefined();
    expect(isolationBy({ podSelector: { matchLabels: { app: "db" } } })).toBeUndefined();
    expect(podIsolation(web, [makePolicy("p", {}, "other")])).toBeUndefined();
    expect(podIsolation(onHost, [makePolicy("p", {})])).toBeUndefined();
    expect(isolationBy({})).toEqual({ ingress: [], egress: undefined });
    expect(isolationBy({ policyTypes: ["Egress"] })).toEqual({ ingress: undefined, egress: [] });
    expect(isolationBy({ egress: [{}] })).toEqual({ ingress: [], egress: [everybody] });
  });

  it("is less with each policy", () => {
    expect(isolationBy({}, { ingress: [{}] }, { policyTypes: ["Egress"] })).toEqual({
      ingress: [everybody],
      egress: [],
    });
  });

  it("has blocks as prefixes, without those of IPv6", () => {
    const from = [{ ipBlock: { cidr: "10.1.2.3/8", except: ["10.9.0.0/16"] } }, { ipBlock: { cidr: "fd00::/8" } }];
    expect(isolationBy({ ingress: [{ from }] })?.ingress).toEqual([
      { peers: { groups: [], blocks: [{ cidr: "10.0.0.0/8", except: ["10.9.0.0/16"] }] }, ports: undefined },
    ]);
  });

  it("has the pod's own ports by number, and those of others by name", () => {
    const rules = [{ ports: [{ port: "http" }, { port: "none" }, { port: 90, endPort: 99 }, { protocol: "SCTP" }] }];
    const rest = [
      { protocol: "TCP", first: 90, last: 99 },
      { protocol: "SCTP", first: 0, last: 65_535 },
    ];
    expect(isolationBy({ ingress: rules, egress: rules })).toEqual({
      ingress: [{ peers: undefined, ports: [{ protocol: "TCP", first: 8080, last: 8080 }, ...rest] }],
      egress: [
        {
          peers: undefined,
          ports: [{ protocol: "TCP", name: "http" }, { protocol: "TCP", name: "none" }, ...rest],
        },
      ],
    });
    expect(isolationBy({ ingress: [{ ports: [{ port: "none" }] }] })?.ingress).toEqual([
      { peers: undefined, ports: [] },
    ]);
  });
});
