/** Counts the IPv4 packets that cross the board's default route beyond its LAN, in a dedicated nftables table. */
import { z } from "zod";
import type { Endpoint } from "#lib/endpoint.ts";
import type { RunCommand } from "#platform/host/run-command.ts";
import { runIfTableExists } from "#platform/nftables/unless-absent.ts";
import type { WireBytes } from "../board/uplink/plan.ts";

const name = "bramble-uplink";
const table = `ip ${name}`;

export interface Uplink {
  readonly link: string;
  /** The board's local networks, such as `192.168.1.0/24`. */
  readonly lans: readonly string[];
  readonly meshPort: number;
  readonly controlPorts: readonly number[];
  /** The IPv4 addresses of the brokers to which bridges connect. They often use a control port, too. */
  readonly brokers: readonly Endpoint[];
}

export function renderUplinkTable({ link, lans, meshPort, controlPorts, brokers }: Uplink): string {
  const excludeLocalRanges = (field: string) =>
    [...new Set([...lans, "0.0.0.0", "169.254.0.0/16", "224.0.0.0/3"])]
      .map((range) => `ip ${field} != ${range}`)
      .join(" ");
  const inward = `iifname ${JSON.stringify(link)} ${excludeLocalRanges("saddr")}`;
  const outward = `oifname ${JSON.stringify(link)} ${excludeLocalRanges("daddr")}`;
  const ports = `{ ${[...new Set(controlPorts)].join(", ")} }`;
  const chain = (hook: string, rules: readonly string[]) =>
    `\tchain ${hook} {\n\t\ttype filter hook ${hook} priority 100; policy accept;\n${rules.map((rule) => `\t\t${rule}\n`).join("")}\t}\n`;
  return [
    `table ${table} {\n}\ndelete table ${table}\ntable ${table} {\n`,
    ...["own", "mesh", "control", "readings", "forwarded"].map((counter) => `\tcounter ${counter} {\n\t}\n`),
    `\tchain purposes {\n\t\tcounter name own\n`,
    ...["sport", "dport"].map((port) => `\t\tudp ${port} ${meshPort} counter name mesh return\n`),
    ...brokers.flatMap(({ host, port }) =>
      ["s", "d"].map((end) => `\t\tip ${end}addr ${host} tcp ${end}port ${port} counter name readings return\n`),
    ),
    ...["sport", "dport"].map((port) => `\t\ttcp ${port} ${ports} counter name control return\n`),
    "\t}\n",
    chain("input", [`${inward} jump purposes`]),
    chain("output", [`${outward} jump purposes`]),
    chain("forward", [`${inward} counter name forwarded`, `${outward} counter name forwarded`]),
    "}\n",
  ].join("");
}

const listingSchema = z.object({
  nftables: z.array(z.object({ counter: z.object({ name: z.string(), bytes: z.number() }).optional() })),
});

/** Reads and resets the kernel's byte counters. Returns undefined if the nftables table does not exist. */
export async function takeUplinkCounts(run: RunCommand): Promise<WireBytes | undefined> {
  const listing = await runIfTableExists(run, table, ["nft", "--json", "reset", "counters", "table", "ip", name]);
  const counters = listingSchema
    .parse(JSON.parse(listing || '{"nftables":[]}'))
    .nftables.flatMap(({ counter }) => counter ?? []);
  const counterBytes = (wanted: string) => counters.find((counter) => counter.name === wanted)?.bytes ?? 0;
  if (counters.length === 0) return undefined;
  return {
    own: counterBytes("own"),
    mesh: counterBytes("mesh"),
    control: counterBytes("control"),
    readings: counterBytes("readings"),
    forwarded: counterBytes("forwarded"),
  };
}

export async function removeUplinkTable(run: RunCommand): Promise<void> {
  await runIfTableExists(run, table, ["nft", "delete", "table", "ip", name]);
}
