/** Parses the chains and rules in `nft --json list ruleset` (libnftables-json(5)), as far as they filter IPv4. */
import { z } from "zod";
import type { FilterMatch, FilterRule, FilterTable, FilterVerdict, PacketField } from "#doctor/packet-filter.ts";
import { listedObjects } from "../../nftables/listed-objects.ts";

const placeSchema = z.object({ family: z.enum(["ip", "inet"]), table: z.string() });
const chainSchema = placeSchema.extend({
  name: z.string(),
  hook: z.string().optional(),
  policy: z.string().optional(),
});
const ruleSchema = placeSchema.extend({ chain: z.string(), expr: z.array(z.record(z.string(), z.unknown())) });
const matchSchema = z.object({ op: z.enum(["==", "!=", "in"]), left: z.unknown(), right: z.unknown() });
const verdictMapSchema = z.object({
  key: z.unknown(),
  data: z.object({ set: z.array(z.tuple([z.unknown(), z.record(z.string(), z.unknown())])) }),
});
const targetSchema = z.object({ target: z.string() });
const selectorSchema = z.union([
  z.object({ meta: z.object({ key: z.string() }) }).transform(({ meta }) => `meta ${meta.key}`),
  z.object({ ct: z.object({ key: z.string() }) }).transform(({ ct }) => `ct ${ct.key}`),
  z
    .object({ payload: z.object({ protocol: z.string(), field: z.string() }) })
    .transform(({ payload }) => `${payload.protocol} ${payload.field}`),
]);
const valueSchema = z.union([
  z.number().transform(String),
  // Rejects `@name`, a reference to a named set, whose elements are not in the listing.
  z.string().regex(/^[^@]/),
  z.object({ range: z.tuple([z.number(), z.number()]) }).transform(({ range }) => range.join("-")),
  z
    .object({ prefix: z.object({ addr: z.string(), len: z.number() }) })
    .transform(({ prefix }) => `${prefix.addr}/${prefix.len}`),
]);
const valuesSchema = z.union([
  valueSchema.transform((value) => [value]),
  z.array(valueSchema),
  z.object({ set: z.array(valueSchema) }).transform(({ set }) => set),
]);

const fields: Readonly<Record<string, PacketField>> = {
  "meta nfproto": "family",
  "meta iif": "in",
  "meta iifname": "in",
  "meta oif": "out",
  "meta oifname": "out",
  "meta l4proto": "protocol",
  "ip protocol": "protocol",
  "ip saddr": "source",
  "ip daddr": "destination",
  "tcp dport": "port",
  "udp dport": "port",
  "th dport": "port",
  "ct state": "state",
  "ct status": "state",
};
/** A match on one of these headers also selects the protocol. */
const protocolHeaders = ["tcp", "udp", "sctp", "icmp", "icmpv6", "ip6", "igmp", "esp", "ah"];
const neutralStatements = ["counter", "log", "mangle"];
const unknownMatch: FilterMatch = { field: undefined, values: [], isNegated: false };

export function parseNftRules(text: string): readonly FilterTable[] {
  const tableOf = ({ family, table }: z.infer<typeof placeSchema>) => `${family} ${table}`;
  const listed = (kind: string) => listedObjects(text, kind) ?? [];
  const rules = Map.groupBy(
    listed("rule").flatMap((rule) => ruleSchema.safeParse(rule).data ?? []),
    (rule) => `${tableOf(rule)} ${rule.chain}`,
  );
  const chains = listed("chain").flatMap((chain) => chainSchema.safeParse(chain).data ?? []);
  return Array.from(Map.groupBy(chains, tableOf), ([table, ofTable]) => ({
    program: "nft",
    name: table,
    chains: ofTable.map(({ name, hook, policy }) => ({
      name,
      hook,
      dropsByDefault: policy === "drop",
      rules: (rules.get(`${table} ${name}`) ?? []).flatMap(({ expr }) => parseRule(expr)),
    })),
  }));
}

/** Parses an nft rule. Returns one rule for each entry of a verdict map, and none if there is no verdict. */
function parseRule(statements: readonly Readonly<Record<string, unknown>>[]): readonly FilterRule[] {
  const matches: FilterMatch[] = [];
  for (const statement of statements) {
    const verdict = parseVerdict(statement);
    if (verdict !== undefined) return [{ matches, verdict }];
    if ("vmap" in statement) return parseVerdictMap(statement["vmap"], matches);
    if (neutralStatements.some((name) => name in statement)) continue;
    const match = matchSchema.safeParse(statement["match"]).data;
    matches.push(...(match === undefined ? [unknownMatch] : parseMatches(match.left, match.right, match.op === "!=")));
  }
  return [];
}

function parseVerdictMap(listed: unknown, before: readonly FilterMatch[]): readonly FilterRule[] {
  const map = verdictMapSchema.safeParse(listed).data;
  if (map === undefined) return [{ matches: [...before, unknownMatch], verdict: "accept" }];
  return map.data.set.map(([value, verdict]) => ({
    matches: [...before, ...parseMatches(map.key, value, false)],
    verdict: parseVerdict(verdict) ?? "accept",
  }));
}

function parseMatches(left: unknown, right: unknown, isNegated: boolean): readonly FilterMatch[] {
  const selector = selectorSchema.safeParse(left).data ?? "";
  const values = valuesSchema.safeParse(right).data;
  const [header = ""] = selector.split(" ");
  const match = values === undefined ? unknownMatch : { field: fields[selector], values, isNegated };
  return protocolHeaders.includes(header)
    ? [{ field: "protocol", values: [header], isNegated: false }, match]
    : [match];
}

function parseVerdict(statement: Readonly<Record<string, unknown>>): FilterVerdict | undefined {
  if ("accept" in statement) return "accept";
  if ("drop" in statement || "reject" in statement) return "drop";
  if ("return" in statement) return "return";
  const target = targetSchema.safeParse(statement["jump"] ?? statement["goto"]).data?.target;
  return target === undefined ? undefined : { chain: target, returns: "jump" in statement };
}
