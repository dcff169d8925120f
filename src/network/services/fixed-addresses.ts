/**
 * The rules for the fixed addresses of Services. Each element names a pod of the Service's namespace, so an address
 * has no effect on other namespaces or on the board. An address of the LAN is forwarded only by the board that holds it.
 */
import type { BoardService } from "#api/services/board-service.ts";
import { isAllowedTarget } from "#api/services/usable-endpoints.ts";
import type { Elements, TableChain, TableMap } from "../element-table/ports.ts";
import { fixedAddressMark } from "./connection-mark.ts";
import type { ForwardingRules } from "./forwarding-rules.ts";

const pair = "ip saddr . ip daddr";
const pairType = "type ipv4_addr . ipv4_addr";

export const fixedAddressMaps: readonly TableMap[] = [
  { name: "fixed-addresses", kind: "set", type: pairType },
  { name: "fixed-pods", kind: "map", type: `${pairType} : ipv4_addr` },
  { name: "fixed-sources", kind: "map", type: `${pairType} : ipv4_addr` },
  { name: "lan-addresses", kind: "set", type: "type ipv4_addr" },
  { name: "lan-pods", kind: "map", type: "type ipv4_addr : ipv4_addr" },
];

/** Sends a connection to the pod that has the address, or refuses it while there is no such pod. */
export const fixedAddressChain: TableChain = {
  name: "lead-fixed",
  rules: [
    `ct mark set ${fixedAddressMark}`,
    `dnat ip to ${pair} map @fixed-pods`,
    "dnat ip to ip daddr map @lan-pods",
    "goto refuse",
  ],
};

export const fixedAddressLookups: readonly string[] = [
  `${pair} @fixed-addresses goto ${fixedAddressChain.name}`,
  `ip daddr @lan-addresses fib daddr type local goto ${fixedAddressChain.name}`,
];

/** Shows a pod's fixed address to the pods that it connects to. It runs on their board: WireGuard would drop the packet. */
export const fixedSourceRule = `snat ip to ${pair} map @fixed-sources`;

/** Returns the elements for a Service's fixed addresses. `neighbours` are the board's pods in the Service's namespace. */
export function fixedAddressElements(
  { fixedAddresses = [], endpoints, lan }: BoardService,
  neighbours: readonly string[],
  rules: ForwardingRules,
): Elements {
  const addresses = fixedAddresses.filter((address) => findFixedAddressProblem(address, rules) === undefined);
  const pods = endpoints.filter(({ address, ready }) => ready && rules.isPodAddress(address));
  const pod = (pods.find(({ terminating }) => !terminating) ?? pods[0])?.address;
  const elements = new Map<string, string>();
  for (const address of addresses) {
    for (const neighbour of neighbours) {
      elements.set(`fixed-addresses ${neighbour} . ${address}`, "");
      if (pod !== undefined) elements.set(`fixed-pods ${neighbour} . ${address}`, pod);
    }
    if (address !== lan?.address) continue;
    elements.set(`lan-addresses ${address}`, "");
    if (pod !== undefined) elements.set(`lan-pods ${address}`, pod);
  }
  const [source] = addresses;
  if (pod !== undefined && source !== undefined)
    for (const neighbour of neighbours) elements.set(`fixed-sources ${pod} . ${neighbour}`, source);
  return elements;
}

/** Explains why the boards do not serve a fixed address; undefined if they serve it. */
export function findFixedAddressProblem(address: string, rules: ForwardingRules): string | undefined {
  const explain = (cause: string) => `the fixed address ${address} is not served, because ${cause}: choose another one`;
  if (rules.isClusterAddress(address) || rules.isPodAddress(address))
    return explain("it lies in the fleet's range for pods or Services");
  if (rules.boardAddresses.has(address)) return explain("it is a board's own address");
  return isAllowedTarget(address) ? undefined : explain("it is a loopback, link-local or multicast address");
}
