import { z } from "zod";
import type { Listener, NetworkFacts } from "../../../doctor/facts.ts";
import type { HostRoot } from "../../../doctor/ports.ts";
import { formatAddress } from "../../../lib/ipv4.ts";
import { knownItems } from "../network/parse-ip-listing.ts";
import type { Process } from "./processes.ts";

/** `/proc/net/tcp`: a socket that waits for connections. */
const listening = "0A";
/** `/proc/net/udp`: a bound socket without a peer. */
const bound = "07";
const upstreamPath = "/run/systemd/resolve/resolv.conf";

export async function readNetworkFacts(root: HostRoot, processes: readonly Process[]): Promise<NetworkFacts> {
  const tables = await Promise.all(
    (["tcp", "tcp6", "udp", "udp6"] as const).map(async (name) => {
      const protocol = name.startsWith("tcp") ? "tcp" : "udp";
      return parseSockets((await root.text(`/proc/net/${name}`)) ?? "", protocol);
    }),
  );
  const owners = ownersOf(processes);
  return {
    routes: await readRoutes(root),
    listeners: tables.flat().map(({ inode, ...socket }) => {
      const owner = owners.get(inode);
      return { ...socket, processId: owner?.id, program: owner?.program };
    }),
    nameServers: nameServersOf((await root.text("/etc/resolv.conf")) ?? ""),
    upstreamServers: nameServersOf((await root.text(upstreamPath)) ?? ""),
    waitService: await findWaitService(root),
  };
}

/** The engine starts after `network-online.target`, which waits for one of these. */
async function findWaitService(root: HostRoot): Promise<string | undefined> {
  const directory = "/etc/systemd/system";
  for (const name of ["NetworkManager-wait-online.service", "systemd-networkd-wait-online.service"]) {
    if ((await root.link(`${directory}/network-online.target.wants/${name}`)) === undefined) continue;
    const additions = await root.names(`${directory}/${name}.d`);
    const texts = await Promise.all(additions.map((addition) => root.text(`${directory}/${name}.d/${addition}`)));
    if (!texts.some((text) => text?.includes("TimeoutStartSec="))) return name;
  }
  return undefined;
}

const ruleListSchema = knownItems(z.object({ table: z.string().optional() }));
const routeListSchema = knownItems(
  z.object({
    dst: z.string(),
    dev: z.string().optional(),
    table: z.string().default("main"),
    nexthops: z.array(z.object({ dev: z.string().optional() })).default([]),
  }),
);

/**
 * Destinations such as `10.42.0.0/24`, and the interfaces they are reached through, of all tables that the board's rules
 * use: VPNs such as Tailscale have tables of their own. Without iproute2, only those of the main table.
 */
export async function readRoutes(root: Pick<HostRoot, "text" | "run">): Promise<NetworkFacts["routes"]> {
  const list = async (...what: string[]) => JSON.parse((await root.run(["ip", "-json", "-4", ...what])) || "[]");
  try {
    const rules = ruleListSchema.parse(await list("rule", "show"));
    const routes = routeListSchema.parse(await list("route", "show", "table", "all"));
    // The kernel's own table of the board's addresses, whose networks are in the main table.
    const tables = new Set(rules.map(({ table }) => table).filter((table) => table !== "local"));
    return routes.flatMap(({ dst, table, dev, nexthops }) => {
      const link = dev ?? nexthops[0]?.dev;
      if (link === undefined || !tables.has(table)) return [];
      return [{ prefix: dst === "default" ? "0.0.0.0/0" : dst.includes("/") ? dst : `${dst}/32`, link }];
    });
  } catch {
    return readMainTable(root);
  }
}

async function readMainTable(root: Pick<HostRoot, "text">): Promise<NetworkFacts["routes"]> {
  return rowsOf((await root.text("/proc/net/route")) ?? "").flatMap(
    ([link = "", destination = "", , , , , , mask = ""]) => {
      const bits = bitsOf(addressOf(mask));
      return bits === undefined ? [] : [{ prefix: `${formatAddress(addressOf(destination))}/${bits}`, link }];
    },
  );
}

type Socket = Omit<Listener, "processId" | "program"> & { readonly inode: string };

function parseSockets(text: string, protocol: "tcp" | "udp"): readonly Socket[] {
  return rowsOf(text).flatMap(([, local = "", , state = "", , , , , , inode = ""]) => {
    const [address = "", port = ""] = local.split(":");
    if (state !== (protocol === "tcp" ? listening : bound)) return [];
    return [{ protocol, port: Number.parseInt(port, 16), address: addressText(address), inode }];
  });
}

/** The header aside. */
function rowsOf(text: string): string[][] {
  return text
    .split("\n")
    .slice(1)
    .filter((line) => line.trim() !== "")
    .map((line) => line.trim().split(/\s+/));
}

/** The kernel writes the four bytes as a number of the machine, which is little-endian on all that is supported. */
function addressOf(hex: string): number {
  const bytes = (hex.match(/../g) ?? []).map((pair) => Number.parseInt(pair, 16)).reverse();
  return bytes.reduce((address, byte) => address * 256 + byte, 0);
}

function addressText(hex: string): string {
  if (hex.length === 8) return formatAddress(addressOf(hex));
  return /^0+$/.test(hex) ? "::" : `[${hex.toLowerCase()}]`;
}

function bitsOf(mask: number): number | undefined {
  for (let bits = 0; bits <= 32; bits += 1) if (2 ** 32 - 2 ** (32 - bits) === mask) return bits;
  return undefined;
}

function ownersOf(processes: readonly Process[]): ReadonlyMap<string, Process> {
  const owners = new Map<string, Process>();
  for (const process of processes) {
    for (const path of process.open) {
      const inode = /^socket:\[(\d+)\]$/.exec(path)?.[1];
      if (inode !== undefined) owners.set(inode, process);
    }
  }
  return owners;
}

function nameServersOf(text: string): readonly string[] {
  return Array.from(text.matchAll(/^\s*nameserver\s+(\S+)/gm), ([, address = ""]) => address);
}
