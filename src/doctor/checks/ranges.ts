/** Checks whether one of the board's networks, such as a LAN, a VPN or Docker's, overlaps the pod or Service range. */
import { hotspotRange } from "#lib/hotspot-range.ts";
import { contains, overlaps, type Prefix, parsePrefix } from "#lib/ipv4.ts";
import type { Fault } from "#lib/parts/fault.ts";
import type { NetworkFacts } from "../facts.ts";
import type { Finding } from "../finding.ts";

export interface RangeFacts {
  /** The address range of pods, such as `10.42.0.0/16`. */
  readonly podCidr: string;
  /** The address range of Services, such as `10.43.0.0/16`. */
  readonly serviceCidr: string;
  readonly routes: NetworkFacts["routes"];
  /** Interfaces of the fleet's own network. */
  readonly ownLinks: readonly string[];
}

interface Overlap {
  readonly what: string;
  readonly why: string;
  readonly fix: string;
  /** Whether the network lies within the fleet's range, and shares addresses with one of the fleet's routes. */
  readonly collides: boolean;
}

export function checkRanges(facts: RangeFacts): readonly Finding[] {
  return findOverlaps(facts)
    .flatMap((ofRange) => ofRange.slice(0, 1))
    .map(({ what, why, fix }) => ({ check: "address-overlap", severity: "error", what, why, fix }));
}

/** Reports only overlaps that do harm now. A wider network, such as a VPN's 10.0.0.0/8, works beside the fleet. */
export function rangeFaults(facts: RangeFacts): readonly Fault[] {
  const found = findOverlaps(facts)
    .flat()
    .find(({ collides }) => collides);
  if (found === undefined) return [];
  const message = `${found.what}, so ${found.why}`;
  return [{ reason: "AddressOverlap", message, remedy: found.fix, condition: "Degraded" }];
}

/** Returns the overlaps with the range for pods, and those with the range for Services. */
function findOverlaps({ podCidr, serviceCidr, routes, ownLinks }: RangeFacts): readonly (readonly Overlap[])[] {
  const used = routes.flatMap(({ prefix, link }) => (ownLinks.includes(link) ? (parsePrefix(prefix) ?? []) : []));
  const ranges = [
    { text: podCidr, use: "pods", option: "--pod-cidr 10.142.0.0/16" },
    { text: serviceCidr, use: "Services", option: "--service-cidr 10.143.0.0/16" },
  ];
  return ranges.map(({ text, use, option }) => {
    const range = parsePrefix(text);
    return routes.flatMap(({ prefix, link }) => {
      const network = ownLinks.includes(link) ? undefined : parsePrefix(prefix);
      if (range === undefined || network === undefined || network.bits === 0 || !overlaps(network, range)) return [];
      const isUsed = used.some((own) => overlaps(own, network));
      const isLeftFree = text === podCidr && contains(hotspotRange, network) && !isUsed;
      if (isLeftFree && !isOtherOrchestratorLink(link)) return [];
      return {
        what: `the network ${prefix} on ${link} overlaps with ${text}, the range for ${use}`,
        why: `either that network or the fleet's ${use} cannot be reached from this board`,
        fix: `${describeChange(network, link)}, or create the fleet with another range: bramble init ${option}`,
        collides: isUsed && contains(range, network),
      };
    });
  });
}

function describeChange(network: Prefix, link: string): string {
  if (isOtherOrchestratorLink(link)) return `remove the program that created ${link} (another orchestrator's network)`;
  const change = `give the network on ${link} other addresses`;
  if (!contains(hotspotRange, network)) return change;
  return `${change} (for a hotspot: nmcli connection modify Hotspot ipv4.addresses 192.168.42.1/24, then nmcli connection up Hotspot)`;
}

function isOtherOrchestratorLink(link: string): boolean {
  return /^(cni|flannel|cali|cilium|weave|kube)/.test(link);
}
