/** Checks whether one of the board's networks, such as a LAN, a VPN or Docker's, overlaps the pod or Service range. */
import { overlaps, type Prefix, parsePrefix } from "../../lib/ipv4.ts";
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

export function checkRanges({ podCidr, serviceCidr, routes, ownLinks }: RangeFacts): readonly Finding[] {
  const ranges = [
    {
      text: podCidr,
      use: "pods",
      fix: "create the fleet with another range: bramble init --pod-cidr 10.142.0.0/16",
    },
    {
      text: serviceCidr,
      use: "Services",
      fix: "create the fleet with another range: bramble init --service-cidr 10.143.0.0/16",
    },
  ];
  return ranges.flatMap(({ text, use, fix }) => {
    const range = parsePrefix(text);
    const taken = routes.filter(
      ({ prefix, link }) => !ownLinks.includes(link) && range !== undefined && overlapsWith(prefix, range),
    );
    return taken.slice(0, 1).map(({ prefix, link }) => ({
      check: "address-overlap",
      severity: "error",
      what: `the network ${prefix} on ${link} overlaps with ${text}, the range for ${use}`,
      why: `either that network or the fleet's ${use} cannot be reached from this board`,
      fix: isOtherOrchestratorLink(link)
        ? `remove the program that created ${link} (another orchestrator's network), or ${fix}`
        : fix,
    }));
  });
}

function overlapsWith(text: string, range: Prefix): boolean {
  const prefix = parsePrefix(text);
  return prefix !== undefined && prefix.bits > 0 && overlaps(prefix, range);
}

function isOtherOrchestratorLink(link: string): boolean {
  return /^(cni|flannel|cali|cilium|weave|kube)/.test(link);
}
