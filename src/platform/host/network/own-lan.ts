/** Identifies the LAN of the board's address by its network and its router. */
import { createSocket } from "node:dgram";
import { networkInterfaces } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import type { Lan } from "#api/board-place.ts";
import { fnv1a } from "#lib/fnv.ts";
import { formatPrefix, includesAddress, type Prefix } from "#lib/ipv4.ts";
import { readKernelFile } from "../measurements/kernel-text.ts";
import { lanLinks } from "./own-address.ts";

/** The discard port (RFC 863). */
const discardPort = 9;
const routerAnswerMs = 100;

/** Returns a function that reads the LAN. The first call sends the router an empty datagram, if the kernel does not know it. */
export function ownLanReader(address: string): () => Promise<Lan> {
  let known: Lan | undefined;
  return async () => {
    const prefix = lanLinks(networkInterfaces()).find((link) => includesAddress(link.prefix, address))?.prefix;
    // An interface without a carrier is not listed. The board has not moved.
    if (prefix === undefined) return known ?? { lan: `${address}/32` };
    const gateway = findGateway(readKernelFile("/proc/self/net/route"), prefix);
    const read = () => gateway && findHardwareAddress(readKernelFile("/proc/self/net/arp"), gateway);
    if (gateway !== undefined && known === undefined && read() === undefined) await askFor(gateway);
    const hardware = read();
    const router = hardware === undefined ? known?.router : fnv1a(hardware).toString(16);
    known = { lan: formatPrefix(prefix), ...(router !== undefined && { router }) };
    return known;
  };
}

/** Makes the kernel ask for the hardware address. */
async function askFor(address: string): Promise<void> {
  const socket = createSocket("udp4").on("error", () => {});
  socket.send("", discardPort, address, () => {});
  await sleep(routerAnswerMs);
  socket.close();
}

/** Finds the default router within a LAN. `routes` is the text of `/proc/net/route`, whose addresses are little-endian. */
function findGateway(routes: string, lan: Prefix): string | undefined {
  return routes
    .split("\n")
    .map((line) => line.split(/\s+/))
    .filter(([, destination]) => destination === "00000000")
    .map(([, , gateway = ""]) => Buffer.from(gateway, "hex").reverse().join("."))
    .find((gateway) => includesAddress(lan, gateway));
}

/** `table` is the text of `/proc/net/arp`. */
function findHardwareAddress(table: string, address: string): string | undefined {
  const rows = table.split("\n").map((line) => line.split(/\s+/));
  return rows.find(([ip, , flags]) => ip === address && flags !== "0x0")?.[3];
}
