/** Follows the first packet of a connection through a firewall's rules, to find out whether it is certainly dropped. */
import { includesAddress, parseNetwork } from "#lib/ipv4.ts";

/** An iptables or nftables table. */
export interface FilterTable {
  readonly program: "iptables" | "nft";
  /** An nftables name includes the family: `inet filter`. */
  readonly name: string;
  readonly chains: readonly FilterChain[];
}

export interface FilterChain {
  readonly name: string;
  /** Undefined for a chain that only other chains use. */
  readonly hook: string | undefined;
  readonly dropsByDefault: boolean;
  readonly rules: readonly FilterRule[];
}

export interface FilterRule {
  readonly matches: readonly FilterMatch[];
  readonly verdict: FilterVerdict;
}

export type FilterVerdict = "accept" | "drop" | "return" | { readonly chain: string; readonly returns: boolean };

export interface FilterMatch {
  /** Undefined for a match that the doctor does not understand. */
  readonly field: PacketField | undefined;
  /** The values of which one must match, such as `tcp`, `eth*`, `80-90` or `10.0.0.0/8`. */
  readonly values: readonly string[];
  readonly isNegated: boolean;
}

export type PacketField = "family" | "in" | "out" | "protocol" | "port" | "source" | "destination" | "state";

/** A packet to test. A missing field may have any value. `state` lists conntrack states, such as `new` and `dnat`. */
export type Packet = { readonly hook: "input" | "forward" | "output" } & {
  readonly [Field in PacketField]?: readonly string[];
};

/** A limit on nested jumps between chains, above the kernel's own. */
const jumpsMax = 20;
/** Bramble itself adds the rules for its packets to this chain. */
const dockerUserChain = "DOCKER-USER";

/** Returns the table's base chains that drop the packet. An uncertain match is assumed to let the packet pass. */
export function droppingChains(table: FilterTable, packet: Packet): readonly FilterChain[] {
  return table.chains.filter((chain) => {
    if (chain.hook !== packet.hook) return false;
    const outcome = evaluateChain(table, chain, packet, 0);
    return outcome === "drop" || (outcome === "return" && chain.dropsByDefault);
  });
}

function evaluateChain(
  table: FilterTable,
  chain: FilterChain,
  packet: Packet,
  jumps: number,
): "accept" | "drop" | "return" {
  if (jumps > jumpsMax || chain.name === dockerUserChain) return "accept";
  for (const { matches, verdict } of chain.rules) {
    const results = matches.map((match) => isMatch(match, packet));
    if (results.includes(false)) continue;
    const isCertain = !results.includes(undefined);
    if (typeof verdict === "string") {
      if (isCertain || verdict === "accept" || (verdict === "return" && jumps > 0)) return verdict;
      continue;
    }
    const target = table.chains.find(({ name }) => name === verdict.chain);
    const outcome = target === undefined ? "return" : evaluateChain(table, target, packet, jumps + 1);
    if (outcome === "accept" || (isCertain && (outcome === "drop" || !verdict.returns))) return outcome;
  }
  return "return";
}

/** Whether a rule's condition matches the packet; undefined if that cannot be determined. */
function isMatch({ field, values, isNegated }: FilterMatch, packet: Packet): boolean | undefined {
  const actual = field === undefined ? undefined : packet[field];
  if (actual === undefined) return undefined;
  return values.some((value) => actual.some((each) => matchesValue(value, each))) !== isNegated;
}

function matchesValue(value: string, actual: string): boolean {
  if (value.endsWith("*")) return actual.startsWith(value.slice(0, -1));
  const [, first, last] = /^(\d+)-(\d+)$/.exec(value) ?? [];
  if (first !== undefined) return Number(actual) >= Number(first) && Number(actual) <= Number(last);
  const network = value.includes("/") ? parseNetwork(value) : undefined;
  return network === undefined ? value === actual : includesAddress(network, actual);
}
