/** Merges an override into a base, both in their long form (Compose specification, "Merge and override"). */
import { Value } from "../value.ts";

/** The keys whose lists an override replaces. For other keys, the override's items are appended. */
const replaced = ["command", "entrypoint", "test"];

/** If two items have the same values under these keys, the later one wins. */
const identifyingKeys: ReadonlyMap<string, readonly string[]> = new Map([
  ["ports", ["host_ip", "published", "target", "protocol"]],
  ["volumes", ["target"]],
  ["devices", ["target"]],
  ["env_file", ["path"]],
]);
const sets = [
  "cap_add",
  "cap_drop",
  "dns",
  "dns_opt",
  "dns_search",
  "expose",
  "links",
  "profiles",
  "tmpfs",
  "aliases",
  "extra_hosts",
];

/** Returns the merged value, and modifies neither argument. */
export function mergeOverride(base: Value | undefined, override: Value): Value {
  const kept = override.tag === undefined ? base : undefined;
  if (override.data === null && kept !== undefined && !replaced.includes(override.key) && (kept.isMap || kept.isList))
    return kept;
  if (override.isList) {
    const before = kept?.isList && !replaced.includes(override.key) ? kept.items() : [];
    const items = [...before, ...override.items()];
    const unique = new Map(items.map((item, index) => [mergeKey(override.key, item) ?? index, item]));
    return new Value(override.at, override.key, [...unique.values()]);
  }
  if (!override.isMap) return Object.assign(override.copy(), { tag: undefined });
  const entries = new Map(kept?.isMap && !changesLogDriver(kept, override) ? kept.map() : []);
  for (const [key, value] of override.map()) {
    if (value.tag === "!reset") entries.delete(key);
    else entries.set(key, mergeOverride(entries.get(key), value));
  }
  return new Value((kept ?? override).at, override.key, entries);
}

function mergeKey(list: string, item: Value): string | undefined {
  if (!item.isMap) return sets.includes(list) ? JSON.stringify(item.data) : undefined;
  if (list === "secrets" || list === "configs") return (item.get("target") ?? item.get("source"))?.text();
  return identifyingKeys
    .get(list)
    ?.map((key) => item.get(key)?.text())
    .join(" ");
}

/** Whether the override changes the log driver. The old driver's options are then dropped. */
function changesLogDriver(base: Value, override: Value): boolean {
  if (override.key !== "logging") return false;
  const [before, after] = [base, override].map((logging) => logging.get("driver")?.data);
  return before !== undefined && after !== undefined && before !== after;
}
