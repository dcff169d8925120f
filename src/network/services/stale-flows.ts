/**
 * Finds connections that the kernel still forwards by old rules after a change: it decides only on the first packet.
 */
import type { Difference } from "../element-table/element-ledger.ts";
import type { Elements } from "../element-table/ports.ts";
import { isMarkOfUdp } from "./connection-mark.ts";
import type { GoneEndpoint, StaleFlow } from "./ports.ts";

/**
 * Endpoints that no longer get new connections from a pool. An endpoint that only moved within the pool is not among
 * them.
 */
export function goneEndpoints({ removed, adds }: Difference): readonly GoneEndpoint[] {
  const stays = new Set(endpointTexts(adds));
  const gone = new Set(endpointTexts(removed).filter((text) => !stays.has(text)));
  return Array.from(gone, (text) => {
    const [mark = "", address = "", port = ""] = text.split(" ");
    return { mark, address, port };
  });
}

/** Formats each endpoint element as `<mark> <address> <port>`, such as `0xb7000014 10.42.1.7 8080`. */
function endpointTexts(elements: Elements): readonly string[] {
  return Array.from(elements, ([id, data]) => {
    const [map = "", mark] = id.split(" ");
    return map.startsWith("endpoint-") ? `${mark} ${data.replace(" . ", " ")}` : "";
  }).filter((text) => text !== "");
}

/**
 * Returns the conntrack entries to delete after a change: UDP flows and unanswered TCP connections to removed
 * endpoints, and older UDP flows to a new Service port or fixed address. Cluster IPs have no such older flows: packets
 * without a rule are refused.
 */
export function staleFlows(
  difference: Difference,
  isClusterAddress: (address: string) => boolean,
): readonly StaleFlow[] {
  const { adds, removed } = difference;
  const opened = Array.from(adds.keys()).flatMap((id): readonly StaleFlow[] => {
    if (removed.has(id)) return [];
    const [map, first = "", second = "", third = ""] = id.split(" ").filter((part) => part !== ".");
    if (map === "fixed-addresses") return [{ type: "newFixedAddress", client: first, address: second }];
    if (map === "lan-addresses") return [{ type: "newLanAddress", address: first }];
    if (map === "ports" && first === "udp") return [{ type: "port", address: undefined, port: second }];
    if (map !== "addresses" || second !== "udp" || isClusterAddress(first)) return [];
    return [{ type: "port", address: first, port: third }];
  });
  const gone = goneEndpoints(difference);
  const overUdp = gone.filter(({ mark }) => isMarkOfUdp(mark));
  const attempted = new Set(gone.filter(({ mark }) => !isMarkOfUdp(mark)).map(({ address }) => address));
  return [
    ...overUdp.map((endpoint): StaleFlow => ({ type: "endpoint", ...endpoint })),
    ...Array.from(attempted, (address): StaleFlow => ({ type: "attempts", address })),
    ...opened,
    ...listFixedAddressFlows(removed),
    ...listAllPortsFlows(difference),
  ];
}

function listFixedAddressFlows(removed: Elements): readonly StaleFlow[] {
  return Array.from(removed).flatMap(([id, pod]): readonly StaleFlow[] => {
    const [map, client] = id.split(" ");
    if (map === "fixed-pods") return [{ type: "fixedAddress", client, pod }];
    return map === "lan-pods" ? [{ type: "fixedAddress", client: undefined, pod }] : [];
  });
}

function listAllPortsFlows({ removed, adds }: Difference): readonly StaleFlow[] {
  return Array.from(removed).flatMap(([id, address]): readonly StaleFlow[] => {
    const [map, mark = ""] = id.split(" ");
    if (map !== "all-ports-endpoint" || adds.get(id) === address) return [];
    return [
      { type: "allPorts", mark, address },
      { type: "attempts", address },
    ];
  });
}
