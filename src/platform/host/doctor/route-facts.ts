/** Reads the board's routes. Every running board does that, and needs none of the doctor's other facts about networks. */
import { z } from "zod";
import type { NetworkFacts } from "#doctor/facts.ts";
import type { HostRoot } from "#doctor/ports.ts";
import { formatAddress } from "#lib/ipv4.ts";
import { lenientArraySchema } from "../network/parse-ip-listing.ts";

const ruleListSchema = lenientArraySchema(z.object({ table: z.string().optional() }));
const routeListSchema = lenientArraySchema(
  z.object({
    dst: z.string(),
    dev: z.string().optional(),
    table: z.string().default("main"),
    nexthops: z.array(z.object({ dev: z.string().optional() })).default([]),
  }),
);

/**
 * Reads each route's destination and interface, from all routing tables in use: VPNs such as Tailscale have their own.
 * Without iproute2, reads only the main table.
 */
export async function readRoutes(root: Pick<HostRoot, "text" | "run">): Promise<NetworkFacts["routes"]> {
  const list = async (...what: string[]) => JSON.parse((await root.run(["ip", "-json", "-4", ...what])) || "[]");
  try {
    const rules = ruleListSchema.parse(await list("rule", "show"));
    const routes = routeListSchema.parse(await list("route", "show", "table", "all"));
    // Skip the table `local`: it holds the board's own addresses, whose networks are in the main table.
    const tables = new Set(rules.map(({ table }) => table).filter((table) => table !== "local"));
    return routes.flatMap(({ dst, table, dev, nexthops }) => {
      const link = dev ?? nexthops[0]?.dev;
      if (link === undefined || !tables.has(table)) return [];
      return [{ prefix: dst === "default" ? "0.0.0.0/0" : dst.includes("/") ? dst : `${dst}/32`, link }];
    });
  } catch {
    return parseMainTable((await root.text("/proc/net/route")) ?? "");
  }
}

/** Parses `/proc/net/route`. */
export function parseMainTable(text: string): NetworkFacts["routes"] {
  return parseTableRows(text).flatMap(([link = "", destination = "", , , , , , mask = ""]) => {
    const bits = prefixLengthOf(parseHexAddress(mask));
    return bits === undefined ? [] : [{ prefix: `${formatAddress(parseHexAddress(destination))}/${bits}`, link }];
  });
}

/** Splits a `/proc/net` table into rows of fields, without the header line. */
export function parseTableRows(text: string): string[][] {
  return text
    .split("\n")
    .slice(1)
    .filter((line) => line.trim() !== "")
    .map((line) => line.trim().split(/\s+/));
}

/** Parses an IPv4 address from `/proc/net`. It is in host byte order: little-endian on all supported machines. */
export function parseHexAddress(hex: string): number {
  const bytes = (hex.match(/../g) ?? []).map((pair) => Number.parseInt(pair, 16)).reverse();
  return bytes.reduce((address, byte) => address * 256 + byte, 0);
}

function prefixLengthOf(mask: number): number | undefined {
  for (let bits = 0; bits <= 32; bits += 1) if (2 ** 32 - 2 ** (32 - bits) === mask) return bits;
  return undefined;
}
