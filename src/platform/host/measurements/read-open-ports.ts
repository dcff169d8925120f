/** Reads the listening sockets of a process's network namespace from `/proc`. It connects to nothing. */
import { readFile } from "node:fs/promises";
import type { OpenPort } from "#protocol/telemetry/open-ports.ts";
import { readKernelFile } from "./kernel-text.ts";

const tables = ["tcp", "tcp6", "udp", "udp6"] as const;
type Table = (typeof tables)[number];

/** The kernel's numbers for a listening TCP socket, and for a UDP socket that has no peer. */
const listeningTcp = /^ *\d+: (\w+):(\w+) \w+:\w+ 0A /gm;
const listeningUdp = /^ *\d+: (\w+):(\w+) \w+:\w+ 07 /gm;

/** Lists each port once, in ascending order. Undefined if that is unknown, as after the end of the process. */
export async function readOpenPorts(pid: number): Promise<readonly OpenPort[] | undefined> {
  const directory = `/proc/${pid}/net`;
  const counts = readKernelFile(`${directory}/sockstat6`) + readKernelFile(`${directory}/sockstat`);
  if (!counts.includes("TCP: inuse")) return undefined;
  // Even an empty table takes milliseconds to read, because the kernel searches the sockets of all namespaces.
  const used = tables.filter((table) => new RegExp(`^${table}: inuse [1-9]`, "im").test(counts));
  const texts: Partial<Record<Table, string>> = {};
  try {
    for (const table of used) texts[table] = await readFile(`${directory}/${table}`, "latin1");
  } catch {
    return undefined;
  }
  return parseOpenPorts(texts);
}

/** Parses lines such as `0: 0100007F:1F90 00000000:0000 0A …`. */
function parseOpenPorts(texts: Partial<Record<Table, string>>): OpenPort[] {
  const ports = new Map<string, OpenPort>();
  for (const table of tables) {
    const isUdp = table.startsWith("udp");
    for (const [, address = "", digits = ""] of (texts[table] ?? "").matchAll(isUdp ? listeningUdp : listeningTcp)) {
      const key = `${digits} ${isUdp}`;
      const onlyAt = parseLoopbackAddress(address);
      if (onlyAt !== undefined && ports.has(key)) continue;
      ports.set(key, {
        port: Number.parseInt(digits, 16),
        ...(isUdp && { protocol: "UDP" }),
        ...(onlyAt !== undefined && { onlyAt }),
      });
    }
  }
  return [...ports.values()].sort((one, other) => one.port - other.port);
}

/** Undefined for any other address. The kernel prints each group of four bytes in little-endian order. */
function parseLoopbackAddress(digits: string): string | undefined {
  if (digits === "00000000000000000000000001000000") return "::1";
  const ipv4 = /^(?:0{16}FFFF0000)?(\w{6}7F)$/.exec(digits)?.[1];
  return ipv4 && Buffer.from(ipv4, "hex").reverse().join(".");
}
