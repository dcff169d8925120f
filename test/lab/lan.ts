/** The LAN of a lab: a bridge in a namespace of its own, a port a board, and an uplink to the machine. */
import { UsageError } from "#lib/errors.ts";
import { CommandError, runCommand } from "#platform/host/run-command.ts";
import { batchIn, runIn } from "./in-namespace.ts";
import {
  boardAddress,
  boardNamespace,
  boardPaths,
  gatewayNumber,
  hardwareAddress,
  lanNamespace,
  namespacePath,
  siteAddress,
  siteNamespace,
  uplinkAddress,
  uplinkName,
} from "./lab-names.ts";
import type { LabBoard, LabRecord } from "./lab-record.ts";
import { bridge, lanEnd, type Port } from "./link-shape.ts";

const partitionTable = "bramble_partition";

/** Lays the LAN with an unused subnet, and returns the subnet's number. */
export async function layLan(lab: string): Promise<number> {
  const lan = lanNamespace(lab);
  await laySwitch(lan);
  const subnet = await takeSubnet(lan);
  await batchIn(lan, [`link set uplink master ${bridge} up`]);
  await batch([`address add ${uplinkAddress(subnet)} dev ${uplinkName(subnet)}`, `link set ${uplinkName(subnet)} up`]);
  return subnet;
}

/** Makes a namespace with a bridge. */
export async function laySwitch(namespace: string): Promise<void> {
  await runCommand(["ip", "netns", "add", namespace]);
  // A LAN is a wire: it must not speak by itself, nor filter what it carries (`-e`: where the kernel can do that).
  const quiet = ["net.ipv6.conf.default.disable_ipv6=1", "net.bridge.bridge-nf-call-iptables=0"];
  await runIn(namespace)(["sysctl", "-qew", ...quiet]);
  await batchIn(namespace, [`link add ${bridge} type bridge forward_delay 0`, `link set ${bridge} up`]);
}

/** Where a board's cable ends: at the switch of its site, or of the main LAN. */
export function portOf(lab: LabRecord, { name, site }: LabBoard): Port {
  const namespace = site === undefined ? lanNamespace(lab.name) : siteNamespace(lab.name, site);
  return { namespace, bridge, name, logs: boardPaths(lab.name, name).logs };
}

/** The name of the uplink is the claim to its subnet: of two labs that start at once, one fails and takes the next. */
async function takeSubnet(lan: string): Promise<number> {
  const routes = await runCommand(["ip", "-4", "route", "show", "table", "all"]);
  for (let subnet = 0; subnet < 250; subnet += 1) {
    if (routes.includes(`10.99.${subnet}.`)) continue;
    try {
      await batch([`link add ${uplinkName(subnet)} type veth peer name uplink netns ${lan}`]);
      return subnet;
    } catch (error) {
      if (!(error instanceof CommandError && error.stderr.includes("File exists"))) throw error;
    }
  }
  throw new Error("every subnet of 10.99.0.0/16 is in use on this machine");
}

/** Gives the LAN's own namespace an address, for a program that visits the boards. Returns the namespace's path. */
export async function addVisitor({ name, subnet }: LabRecord): Promise<string> {
  await batchIn(lanNamespace(name), [
    // Otherwise the bridge takes the lowest hardware address of its ports, which come and go.
    `link set ${bridge} address ${hardwareAddress(subnet, gatewayNumber)}`,
    "link set lo up",
    `address replace ${boardAddress(subnet, gatewayNumber)}/24 dev ${bridge}`,
  ]);
  return namespacePath(lanNamespace(name));
}

/** A board's namespace with `eth0`, whose cable ends in a port of the board's own name; unplugged for now. */
export async function layCable(lab: LabRecord, board: LabBoard): Promise<void> {
  const namespace = boardNamespace(lab.name, board.name);
  await runCommand(["ip", "netns", "add", namespace]);
  await batchIn(portOf(lab, board).namespace, [
    `link add ${board.name} type veth peer name eth0 netns ${namespace}`,
    `link set ${board.name} master ${bridge}`,
  ]);
  const gateway = board.site === undefined ? boardAddress(lab.subnet, gatewayNumber) : siteAddress(1);
  await batchIn(namespace, [
    // The same after every power cut, as a board's is: neighbours remember it.
    `link set eth0 address ${hardwareAddress(lab.subnet, board.number)}`,
    `address add ${board.address}/24 dev eth0`,
    "link set eth0 up",
    ...(lab.sites.length > 0 ? [`route add default via ${gateway}`] : []),
  ]);
}

/** Takes cable and namespace away, in this order: a namespace that is still cabled lingers. */
export async function removeCable(lab: LabRecord, board: LabBoard): Promise<void> {
  await batchIn(portOf(lab, board).namespace, [`link del ${board.name}`]).catch(ignoreAbsent);
  await runCommand(["ip", "netns", "del", boardNamespace(lab.name, board.name)]).catch(ignoreAbsent);
}

export async function setPort(lab: LabRecord, board: LabBoard, state: "up" | "down"): Promise<void> {
  await batchIn(portOf(lab, board).namespace, [`link set ${board.name} ${state}`]);
}

/** Lets no frame pass between boards of different groups; boards of no group, and the machine, still reach all. */
export async function partitionLan(lab: LabRecord, groups: readonly (readonly LabBoard[])[]): Promise<void> {
  if (new Set(groups.flat().map(({ site }) => site)).size > 1)
    throw new UsageError("A partition divides the boards of one LAN. To cut a site off: scripts/lab uplink s1 --cut");
  await healLan(lab);
  const ports = groups.map((group) => group.flatMap(({ name }) => [`"${name}"`, `"${lanEnd(name)}"`]).join(", "));
  const rules = ports.flatMap((from) =>
    ports.filter((to) => to !== from).map((to) => `iifname { ${from} } oifname { ${to} } drop`),
  );
  const chain = `type filter hook forward priority 0; policy accept;\n${rules.join("\n")}`;
  const table = `table bridge ${partitionTable} {\nchain forward {\n${chain}\n}\n}\n`;
  for (const namespace of switchesOf(lab)) await runIn(namespace)(["nft", "-f", "-"], table);
}

export async function healLan(lab: LabRecord): Promise<void> {
  for (const namespace of switchesOf(lab))
    await runIn(namespace)(["nft", "delete", "table", "bridge", partitionTable]).catch(ignoreAbsent);
}

const switchesOf = ({ name, sites }: LabRecord) => [
  lanNamespace(name),
  ...sites.map((site) => siteNamespace(name, site)),
];

async function batch(lines: readonly string[]): Promise<void> {
  await runCommand(["ip", "-batch", "-"], `${lines.join("\n")}\n`);
}

function ignoreAbsent(error: unknown): void {
  if (!(error instanceof CommandError && /Cannot find device|No such file|Cannot open network/.test(error.stderr)))
    throw error;
}
