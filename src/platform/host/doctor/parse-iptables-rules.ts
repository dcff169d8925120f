/** Parses `iptables -S`, which prints the commands that would create the table `filter`. */
import type { FilterMatch, FilterRule, FilterTable, FilterVerdict, PacketField } from "#doctor/packet-filter.ts";

const fields: Readonly<Record<string, PacketField>> = {
  "-i": "in",
  "-o": "out",
  "-p": "protocol",
  "-s": "source",
  "-d": "destination",
  "--dport": "port",
  "--dports": "port",
  "--ctstate": "state",
  "--state": "state",
};
const verdicts: Readonly<Record<string, FilterVerdict>> = {
  ACCEPT: "accept",
  DROP: "drop",
  REJECT: "drop",
  RETURN: "return",
};
/** iptables options that do not affect which packets match. */
const neutralOptions = ["-m", "--comment"];
const protocolNames: Readonly<Record<string, string>> = { "6": "tcp", "17": "udp" };

/** Parses the output of `iptables -S`. Skips lines in other formats. */
export function parseIptablesRules(text: string): FilterTable {
  const lines = text.split("\n").map((line) => Array.from(line.match(/"(?:\\.|[^"\\])*"|\S+/g) ?? []));
  const rules = Map.groupBy(
    lines.filter(([command]) => command === "-A"),
    ([, chain]) => chain,
  );
  const chains = lines
    .filter(([command]) => command === "-P" || command === "-N")
    .map(([command, name = "", policy]) => ({
      name,
      hook: command === "-P" ? name.toLowerCase() : undefined,
      dropsByDefault: policy === "DROP",
      rules: (rules.get(name) ?? []).flatMap((words) => parseRule(words.slice(2)) ?? []),
    }));
  return { program: "iptables", name: "filter", chains };
}

function parseRule(words: readonly string[]): FilterRule | undefined {
  const end = words.findIndex((word) => word === "-j" || word === "-g");
  if (end < 0) return undefined;
  const target = words[end + 1] ?? "";
  const matches = words.slice(0, end).flatMap((option, at): readonly FilterMatch[] => {
    if (!option.startsWith("-") || neutralOptions.includes(option)) return [];
    const field = fields[option];
    const values = (words[at + 1] ?? "").split(",").map((value) => normalizeValue(field, value));
    return [{ field, values, isNegated: words[at - 1] === "!" }];
  });
  // A target such as LOG counts as a chain without rules.
  return { matches, verdict: verdicts[target] ?? { chain: target, returns: words[end] === "-j" } };
}

function normalizeValue(field: PacketField | undefined, value: string): string {
  if (field === "state") return value.toLowerCase();
  if (field === "port") return value.replace(":", "-");
  if (field === "protocol") return protocolNames[value] ?? value;
  return value.replace(/\+$/, "*");
}
