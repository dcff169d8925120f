/** Decides whether the board allows a connection, and finds the addresses to connect to. */
import { lookup } from "node:dns/promises";
import { BlockList, isIPv4 } from "node:net";
import { networkInterfaces } from "node:os";
import { StreamRefusal } from "#agent/streams/stream-refusal.ts";
import { isProxyable } from "#apiserver/streams/proxy/proxyable-address.ts";
import type { RunOptions } from "#cli/cli-actions.ts";
import { messageOf } from "#lib/errors.ts";
import { createLinkCommands } from "#platform/host/network/link-commands.ts";
import { type RunCommand, runCommand } from "#platform/host/run-command.ts";
import type { AccessTarget } from "../contract/access-request.ts";

export interface TargetRules {
  readonly node: string;
  readonly address: string | undefined;
  readonly settings: RunOptions["remoteAccess"] | undefined;
  /** The fleet's ranges for pods and Services. */
  readonly fleetRanges: readonly string[];
}

/** The addresses to try, in this order. */
export interface FoundTarget {
  readonly addresses: readonly string[];
  readonly port: number;
}

/** Throws `StreamRefusal` if the board does not allow the target, or cannot resolve its name. */
export async function findTarget(target: AccessTarget, rules: TargetRules, run = runCommand): Promise<FoundTarget> {
  const { node, address, settings } = rules;
  if (settings?.allowed !== "all" && settings?.allowed !== target.type) {
    const remedy = "to allow it, change remoteAccess in its /etc/bramble/config.yaml, and restart bramble there";
    throw new StreamRefusal("BadRequest", `board ${node} refuses \`bramble ${target.type}\`: ${remedy}`);
  }
  if (target.type === "ssh") {
    return { addresses: address === undefined ? ["127.0.0.1"] : ["127.0.0.1", address], port: settings.sshPort };
  }
  const resolved = await lookup(target.host, { all: true }).catch((thrown: unknown) => {
    const problem = `board ${node} cannot resolve ${target.host} (${messageOf(thrown)})`;
    throw new StreamRefusal("Unavailable", `${problem}: check the name, or give the device's address`);
  });
  // The board connects to these checked addresses, so a name cannot change its meaning in between.
  const addresses = resolved.map((each) => each.address);
  const own = await listOwnAddresses(run);
  for (const each of addresses) {
    const problem = findAddressProblem(each, own, rules);
    if (problem !== undefined) throw new StreamRefusal("BadRequest", `a tunnel may not lead to ${each}, ${problem}`);
  }
  return { addresses, port: target.port };
}

/** Node leaves out interfaces without a carrier, such as an unused `docker0`, whose IPv4 addresses still answer. */
async function listOwnAddresses(run: RunCommand): Promise<readonly string[]> {
  const withCarrier = Object.values(networkInterfaces()).flatMap((each) => each ?? []);
  return [...withCarrier, ...(await createLinkCommands(run).addresses())].map(({ address }) => address);
}

/** The board's own programs and the fleet's pods are guarded by other rights, which a tunnel must not bypass. */
function findAddressProblem(
  address: string,
  own: readonly string[],
  { node, fleetRanges }: TargetRules,
): string | undefined {
  const bySsh = `use \`bramble ssh ${node} -L PORT:HOST:PORT\`, which needs a login on the board`;
  if (!isProxyable(address)) return `a loopback, link-local or reserved address: ${bySsh}`;
  if (own.some((each) => isInRange(address, each))) return `an address of board ${node} itself: ${bySsh}`;
  if (!fleetRanges.some((range) => isInRange(address, range))) return undefined;
  return "an address of the fleet's pods or Services: use `bramble port-forward`";
}

/** `range` is a CIDR or a single address. An IPv4-mapped IPv6 address counts as its IPv4 address. */
function isInRange(address: string, range: string): boolean {
  const [network = "", bits] = range.split("/");
  const list = new BlockList();
  if (isIPv4(network)) list.addSubnet(network, Number(bits ?? 32), "ipv4");
  else list.addSubnet(network, Number(bits ?? 128), "ipv6");
  return list.check(address, isIPv4(address) ? "ipv4" : "ipv6");
}
