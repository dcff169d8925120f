/** The hosts under which people reach a board, which an Ingress may take only with a right in the whole fleet. */
import type { Ingress } from "#api/kinds/networking/ingress.ts";
import type { Node } from "#api/kinds/node.ts";
import { serverNamesAnnotation } from "#api/mesh-annotations.ts";

/** On an Ingress, by the fleet: its hosts that are served only while no board has that name, as a user has added them. */
export const yieldsAnnotation = "bramble.io/yields-to-boards";

/** The domains in which multicast DNS and common routers name the machines of a LAN. */
const lanDomains = ["local", "lan", "home", "home.arpa", "internal", "localdomain", "fritz.box"];
/** A rule's host cannot be an address, but its wildcard can match one. */
const wildcardOfAddresses = /^\*(\.\d+){3}$/;

/** The machine that the host names on a LAN: `shed` for `shed` and `shed.local`, and `*` for `*.local`. */
export function machineOfHost(host: string): string | undefined {
  const [machine, ...domain] = host.split(".");
  return domain.length === 0 || lanDomains.includes(domain.join(".")) ? machine : undefined;
}

/** Whether the host names one of these boards on a LAN. `boards` are names of Nodes, or host names. */
function namesOneOf(boards: readonly string[], host: string): boolean {
  const machine = machineOfHost(host);
  return boards.some((board) => board.toLowerCase().split(".")[0] === machine);
}

/** Whether a rule or certificate for the host would get requests that are meant for a board. */
export function isHostOfBoard(nodes: readonly Node[], host: string): boolean {
  if (machineOfHost(host) === "*" || wildcardOfAddresses.test(host)) return true;
  return nodes.some(({ metadata, status }) => {
    const further = metadata.annotations?.[serverNamesAnnotation]?.split(",") ?? [];
    const names = [metadata.name, ...further, ...(status.addresses ?? []).map(({ address }) => address)];
    const isMatch = (name: string) => host === name || host === name.replace(/^[^.]+\./, "*.");
    return namesOneOf([metadata.name], host) || names.some(isMatch);
  });
}

export function readYieldingHosts({ metadata }: Ingress): readonly string[] {
  return (metadata.annotations?.[yieldsAnnotation] ?? "").split(",").filter(Boolean);
}

/** The hosts that the Ingress has lost to boards that have joined later. */
export function listYieldedHosts(ingress: Ingress, boards: readonly string[]): readonly string[] {
  return readYieldingHosts(ingress).filter((host) => namesOneOf(boards, host));
}

/** The Ingress as it is served. */
export function withoutYieldedHosts(ingress: Ingress, boards: readonly string[]): Ingress {
  const yielded = new Set<string | undefined>(listYieldedHosts(ingress, boards));
  if (yielded.size === 0) return ingress;
  const { rules = [], tls = [] } = ingress.spec;
  const spec = {
    ...ingress.spec,
    rules: rules.filter(({ host }) => !yielded.has(host)),
    tls: tls.map((each) => (each.hosts ? { ...each, hosts: each.hosts.filter((host) => !yielded.has(host)) } : each)),
  };
  return { ...ingress, spec };
}
