import { expect, it } from "vitest";
import type { BoardService } from "#api/services/board-service.ts";
import type { BridgeReach } from "../contract/bridge-order.ts";
import { resolveDestination } from "./resolve-destination.ts";

const hosts: Readonly<Record<string, string[]>> = {
  "broker.example": ["203.0.113.7"],
  localhost: ["127.0.0.1"],
  "sneaky.example": ["10.42.1.9"],
};
const port = { name: "", protocol: "TCP", port: 1883 } as const;
const state = { node: "b1", isLocal: false, hostname: undefined, ready: true, serving: true, terminating: false };
const endpoints = [{ ...state, address: "10.42.0.5", ports: [port] }];
const services = [
  { name: "usual", clusterIP: "10.43.0.20", endpoints },
  { name: "headless", endpoints },
  { name: "empty", clusterIP: "10.43.0.21", endpoints: [] },
  { name: "alias", externalName: "localhost", endpoints: [] },
  { name: "exposed", loadBalancerIPs: ["192.168.1.50"], ports: [{ ...port, nodePort: 31883 }], endpoints },
  { name: "open", loadBalancerIPs: ["192.168.1.51"], ports: [{ ...port, nodePort: 31884 }], endpoints: [] },
].map(
  (service) =>
    ({ namespace: "hub", ports: [port], externalIPs: [], loadBalancerIPs: [], ...service }) as unknown as BoardService,
);
const onlyLan = { blocks: [{ cidr: "192.168.1.0/24", except: ["192.168.1.1/32"] }] };

it.each<[string, BridgeReach, string]>([
  ["broker.example", {}, "203.0.113.7"],
  ["localhost", {}, "127.0.0.1 is a loopback"],
  ["169.254.0.9", {}, "link-local"],
  ["[::1]", {}, "pods have no IPv6"],
  ["sneaky.example", {}, "10.42.1.9 is an address inside the fleet"],
  ["10.43.0.1", {}, "inside the fleet"],
  ["192.168.1.5", onlyLan, "192.168.1.5"],
  ["192.168.1.1", onlyLan, "let no pod connect to 192.168.1.1"],
  ["broker.example", onlyLan, "let no pod connect to 203.0.113.7"],
  ["192.168.1.2", { blocks: [] }, "192.168.1.2"],
  ["usual.hub", { service: "hub/usual" }, "10.43.0.20"],
  ["usual.hub", { service: "hub/usual", refusal: "no ingress rule" }, "no ingress rule"],
  ["usual.hub", { service: "hub/usual", ...onlyLan }, "let no pod connect to 10.42.0.5"],
  ["headless.hub", { service: "hub/headless" }, "10.42.0.5"],
  ["empty.hub", { service: "hub/empty" }, "has no ready pod at port 1883"],
  ["alias.hub", { service: "hub/alias" }, "127.0.0.1 is a loopback"],
  ["192.168.1.50", {}, "NetworkPolicies protect"],
  ["192.168.1.51", {}, "192.168.1.51"],
  ["192.168.1.2 31883", {}, "NetworkPolicies protect"],
  ["192.168.1.2 31884", {}, "192.168.1.2"],
  ["192.168.1.2 8883", {}, "NetworkPolicies protect"],
  ["192.168.1.3 8883", {}, "192.168.1.3"],
  ["192.168.1.3 31883", {}, "192.168.1.3"],
])("%s with %j gives %s", async (target, reach, expected) => {
  const [host = "", portText = "1883"] = target.split(" ");
  const result = resolveDestination(host, Number(portText), {
    reach,
    services,
    fleetRanges: ["10.42.0.0/16", "10.43.0.0/16"],
    boardAddress: "192.168.1.2",
    isolatedPods: [{ address: "10.42.0.5", hostPorts: [8883] }],
    isOwnAddress: (address) => address === "192.168.1.2",
    lookUp: async (name) => hosts[name] ?? [],
    random: () => 0,
  });
  if (/^[\d.]+$/.test(expected)) expect(await result).toBe(expected);
  else await expect(result).rejects.toThrow(expected);
});
