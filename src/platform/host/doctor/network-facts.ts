import { dhcpcdPath, unmanagedLinks } from "#doctor/checks/neighbours.ts";
import type { Listener, NetworkFacts } from "#doctor/facts.ts";
import type { HostRoot } from "#doctor/ports.ts";
import { formatAddress } from "#lib/ipv4.ts";
import type { Process } from "./processes.ts";
import { parseHexAddress, parseTableRows, readRoutes } from "./route-facts.ts";

/** The state code of a listening socket in `/proc/net/tcp`. */
const listening = "0A";
/** The state code of a bound socket without a peer in `/proc/net/udp`. */
const bound = "07";
const upstreamPath = "/run/systemd/resolve/resolv.conf";

export async function readNetworkFacts(root: HostRoot, processes: readonly Process[]): Promise<NetworkFacts> {
  const tables = await Promise.all(
    (["tcp", "tcp6", "udp", "udp6"] as const).map(async (name) => {
      const protocol = name.startsWith("tcp") ? "tcp" : "udp";
      return parseSockets((await root.text(`/proc/net/${name}`)) ?? "", protocol);
    }),
  );
  const owners = mapSocketsToProcesses(processes);
  return {
    routes: await readRoutes(root),
    listeners: tables.flat().map(({ inode, ...socket }) => {
      const owner = owners.get(inode);
      return { ...socket, processId: owner?.id, program: owner?.program };
    }),
    nameServers: parseNameServers((await root.text("/etc/resolv.conf")) ?? ""),
    upstreamServers: parseNameServers((await root.text(upstreamPath)) ?? ""),
    waitService: await findWaitService(root),
    networkManager: await readNetworkManager(root, processes),
    isDhcpcdUnrestricted: await isDhcpcdUnrestricted(root, processes),
    wifiLinks: await readWifiLinks(root),
  };
}

async function readNetworkManager(
  root: HostRoot,
  processes: readonly Process[],
): Promise<NetworkFacts["networkManager"]> {
  if (!processes.some(({ program }) => program === "NetworkManager")) return "absent";
  // A file in /etc hides the package's file of the same name.
  const read = (top: string) => root.text(`${top}/NetworkManager/conf.d/${unmanagedLinks.name}`);
  const text = (await read("/etc")) ?? (await read("/usr/lib"));
  return text?.includes("interface-name:bramble*") ? "restricted" : "unrestricted";
}

async function isDhcpcdUnrestricted(root: HostRoot, processes: readonly Process[]): Promise<boolean> {
  const running = processes.filter(({ program }) => program === "dhcpcd");
  const titles = await Promise.all(running.map(({ id }) => root.text(`/proc/${id}/cmdline`)));
  // ifupdown starts a dhcpcd for one interface, with a title such as `dhcpcd: eth0 [ip4]`.
  if (running.length === 0 || titles.some((title) => /^dhcpcd: [^[]/.test(title ?? ""))) return false;
  const settings = await root.text(dhcpcdPath);
  return settings !== undefined && !/^\s*(allowinterfaces\s|denyinterfaces\s[^#\n]*\bpod[*?])/m.test(settings);
}

async function readWifiLinks(root: HostRoot): Promise<NetworkFacts["wifiLinks"]> {
  const links = [];
  for (const name of await root.names("/sys/class/net")) {
    const read = async (file: string) => (await root.text(`/sys/class/net/${name}/${file}`)) ?? "";
    if (!/^DEVTYPE=wlan$/m.test(await read("uevent")) || (await read("operstate")).trim() !== "up") continue;
    const answer = await root.run(["iw", "dev", name, "get", "power_save"]).catch(() => "");
    const state = /^Power save: (on|off)$/m.exec(answer)?.[1];
    links.push({ name, savesPower: state === undefined ? undefined : state === "on" });
  }
  return links;
}

/** Finds an enabled wait-online service without a timeout override. It delays the start of the container engine. */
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

type Socket = Omit<Listener, "processId" | "program"> & { readonly inode: string };

function parseSockets(text: string, protocol: "tcp" | "udp"): readonly Socket[] {
  return parseTableRows(text).flatMap(([, local = "", , state = "", , , , , , inode = ""]) => {
    const [address = "", port = ""] = local.split(":");
    if (state !== (protocol === "tcp" ? listening : bound)) return [];
    return [{ protocol, port: Number.parseInt(port, 16), address: formatHexAddress(address), inode }];
  });
}

function formatHexAddress(hex: string): string {
  if (hex.length === 8) return formatAddress(parseHexAddress(hex));
  return /^0+$/.test(hex) ? "::" : `[${hex.toLowerCase()}]`;
}

function mapSocketsToProcesses(processes: readonly Process[]): ReadonlyMap<string, Process> {
  const owners = new Map<string, Process>();
  for (const process of processes) {
    for (const path of process.open) {
      const inode = /^socket:\[(\d+)\]$/.exec(path)?.[1];
      if (inode !== undefined) owners.set(inode, process);
    }
  }
  return owners;
}

function parseNameServers(text: string): readonly string[] {
  return Array.from(text.matchAll(/^\s*nameserver\s+(\S+)/gm), ([, address = ""]) => address);
}
