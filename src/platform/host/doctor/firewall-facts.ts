/** Reads the rules of the board's firewalls, whichever program manages them. */
import type { FilterTable } from "#doctor/packet-filter.ts";
import type { HostRoot } from "#doctor/ports.ts";
import { parseIptablesRules } from "./parse-iptables-rules.ts";
import { parseNftRules } from "./parse-nft-rules.ts";

/** Reads the iptables and nftables tables, except Bramble's own and those that cannot be listed. */
export async function readFirewall(root: Pick<HostRoot, "run">): Promise<readonly FilterTable[]> {
  const [ofIptables, ofNft] = await Promise.all([
    root.run(["iptables", "-w", "-S"]).catch(() => ""),
    root.run(["nft", "--json", "--terse", "list", "ruleset"]).catch(() => ""),
  ]);
  const iptables = parseIptablesRules(ofIptables);
  // Skip the iptables table in the output of nft, because nft cannot decode its matches.
  const isOfIptables = ({ name, chains }: FilterTable) =>
    name === "ip filter" && chains.some((chain) => ["INPUT", "FORWARD"].includes(chain.name));
  const others = parseNftRules(ofNft).filter((table) => !isOfIptables(table) && !/ bramble(-|$)/.test(table.name));
  return [iptables, ...others];
}
