import { describe, expect, it } from "vitest";
import type { AllowedTraffic } from "#api/rules/network-policy/pod-isolation.ts";
import { type Direction, trafficRules } from "./traffic-rules.ts";

const any = { peers: undefined, ports: undefined };
const tcp = (first: number, last = first) => ({ protocol: "TCP", first, last }) as const;
const whole = (cidr: string) => ({ cidr, except: [] });
const block = { cidr: "10.0.0.0/8", except: ["10.1.0.0/16", "10.1.2.0/24"] };

describe("the rules for a pod's new connections", () => {
  const cases: readonly [string, Direction, readonly AllowedTraffic[], readonly string[]][] = [
    ["nothing", "ingress", [], []],
    ["everything", "egress", [any], ["return"]],
    [
      "groups and blocks, each with its exceptions",
      "ingress",
      [{ ...any, peers: { groups: ["a.1", "a.2"], blocks: [block] } }],
      [
        "ip saddr @peers-a.1 return",
        "ip saddr @peers-a.2 return",
        "ip saddr 10.0.0.0/8 ip saddr != 10.1.0.0/16 ip saddr != 10.1.2.0/24 return",
      ],
    ],
    [
      "the blocks of all policies with one set for each choice of ports",
      "egress",
      [
        { peers: { groups: [], blocks: [whole("10.2.0.0/16"), whole("192.168.1.7/32")] }, ports: undefined },
        { peers: { groups: [], blocks: [whole("10.2.3.0/24"), whole("10.2.0.0/16")] }, ports: undefined },
        { peers: { groups: [], blocks: [whole("10.2.3.0/24")] }, ports: [tcp(80)] },
      ],
      ["ip daddr { 10.2.0.0/16, 192.168.1.7/32 } return", "ip daddr 10.2.3.0/24 tcp dport { 80 } return"],
    ],
    [
      "ports by protocol, with ranges that overlap made one",
      "egress",
      [{ ...any, ports: [tcp(90, 99), tcp(80), tcp(95, 120), tcp(121), { ...tcp(53), protocol: "UDP" }] }],
      ["tcp dport { 80, 90-121 } return", "udp dport { 53 } return"],
    ],
    ["a whole protocol", "ingress", [{ ...any, ports: [tcp(80), tcp(0, 65_535)] }], ["meta l4proto tcp return"]],
    [
      "the ports that peers have by name",
      "egress",
      [{ peers: { groups: ["a.1"], blocks: [] }, ports: [{ protocol: "TCP", name: "http" }, tcp(80)] }],
      [
        "ip daddr @peers-a.1 ip daddr . tcp dport @ports-tcp.http return",
        "ip daddr @peers-a.1 tcp dport { 80 } return",
      ],
    ],
    ["no port, where the pod has none of that name", "ingress", [{ ...any, ports: [] }], []],
    ["nobody, where all blocks are of IPv6", "ingress", [{ ...any, peers: { groups: [], blocks: [] } }], []],
    ["the same once, if two policies say so", "ingress", [any, any], ["return"]],
  ];
  it.each(cases)("allow %s", (_, direction, allowed, rules) => {
    expect(trafficRules(direction, allowed)).toEqual([...rules, "drop"]);
  });
});
