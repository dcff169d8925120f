/** The options of the kernel's configuration that Bramble's nftables rules depend on. */
import { trialTableName } from "./ports.ts";

export interface KernelOption {
  /** The option's name, such as `CONFIG_NFT_NAT`. */
  readonly name: string;
  /** Undefined if the option has no module of its own. */
  readonly module: string | undefined;
  /** The option that must work before this one can be tested. */
  readonly parent: string | undefined;
  /** Matches rulesets that need the option. */
  readonly usedBy: RegExp;
  /** The smallest ruleset that needs the option. */
  readonly probe: string;
}

const hookProbeRuleset = (family: string) =>
  `add table ${family} ${trialTableName}\nadd chain ${family} ${trialTableName} probe { type filter hook forward priority 0; }\n`;
const table = `ip ${trialTableName}`;

function ruleProbeRuleset(...rules: readonly string[]): string {
  const lines = [`table ${table}`, `chain ${table} probe`, ...rules.map((rule) => `rule ${table} probe ${rule}`)];
  return lines.map((line) => `add ${line}\n`).join("");
}

function expressionOption(name: string, module: string, usedBy: RegExp, ...rules: readonly string[]): KernelOption {
  return { name, module, parent: "CONFIG_NF_TABLES_IPV4", usedBy, probe: ruleProbeRuleset(...rules) };
}

/** All kernel options that the rules use. Each is listed after its parent. */
export const kernelOptions: readonly KernelOption[] = [
  { name: "CONFIG_NF_TABLES", module: "nf_tables", parent: undefined, usedBy: /table/, probe: "list tables\n" },
  {
    name: "CONFIG_NF_TABLES_IPV4",
    module: undefined,
    parent: "CONFIG_NF_TABLES",
    usedBy: /table ip /,
    probe: hookProbeRuleset("ip"),
  },
  {
    name: "CONFIG_NF_TABLES_BRIDGE",
    module: undefined,
    parent: "CONFIG_NF_TABLES",
    usedBy: /table bridge /,
    probe: hookProbeRuleset("bridge"),
  },
  expressionOption("CONFIG_NFT_CT", "nft_ct", /\bct (state|mark)/, "ct state new"),
  {
    name: "CONFIG_NF_CONNTRACK_MARK",
    module: undefined,
    parent: "CONFIG_NFT_CT",
    usedBy: /\bct mark/,
    probe: ruleProbeRuleset("ct mark set 1"),
  },
  expressionOption("CONFIG_NFT_NAT", "nft_nat", /\b[sd]nat /, "dnat to 192.0.2.1", "snat to 192.0.2.1"),
  expressionOption("CONFIG_NFT_MASQ", "nft_masq", /\bmasquerade/, "masquerade"),
  expressionOption("CONFIG_NFT_NUMGEN", "nft_numgen", /\bnumgen /, "numgen random mod 2 == 0"),
  expressionOption("CONFIG_NFT_FIB_IPV4", "nft_fib_ipv4", /\bfib /, "fib daddr type local"),
  expressionOption("CONFIG_NFT_REJECT", "nft_reject_ipv4", /\breject\b/, "reject"),
];
