/** Reports a firewall that drops Bramble's packets, with the command that opens it. Never changes a firewall. */

import { firewallFaults } from "#doctor/checks/firewall.ts";
import type { FilterTable } from "#doctor/packet-filter.ts";
import { msUntilNextInterval, pulseMs } from "#lib/clock.ts";
import { fnv1a } from "#lib/fnv.ts";
import type { Fault } from "#lib/parts/fault.ts";
import { rulesChangedFeed, unreachableFeed } from "#network/network-services.ts";
import { type ContextFor, definePart, type RunningPart, startLoop } from "#platform/board/board-part.ts";
import { readFirewall } from "#platform/host/doctor/firewall-facts.ts";
import { readKernelFile } from "#platform/host/measurements/kernel-text.ts";
import { defaultLink } from "#platform/host/network/default-link.ts";
import { runCommand } from "#platform/host/run-command.ts";

const checkMs = 15 * pulseMs;
/** The delay before a new fault is checked again, long enough for a firewall reload to finish. */
const confirmMs = 3_000;

const needs = { rulesChanged: rulesChangedFeed, unreachable: unreachableFeed };
type Context = ContextFor<typeof needs>;

export const firewallPart = definePart({ name: "firewall", needs, start: startFirewall });

function startFirewall(context: Context): RunningPart {
  const { services, clock } = context;
  let known: { readonly digest: number; readonly tables: readonly FilterTable[] } | undefined;
  let wasBlocked = false;
  const reconcile = async () => {
    const digest = fnv1a(await listRules());
    if (known !== undefined && digest !== known.digest) services.rulesChanged.send();
    if (digest !== known?.digest) known = { digest, tables: await readFirewall({ run: runCommand }) };
    const faults = findFirewallFaults(context, known.tables);
    const isNew = faults.length > 0 && !wasBlocked;
    wasBlocked = faults.length > 0;
    if (isNew) return { againMs: confirmMs };
    return { faults, againMs: msUntilNextInterval(clock, wasBlocked ? checkMs / 2 : checkMs) };
  };
  const failure: Fault = {
    reason: "FirewallNotChecked",
    message: "the board's firewall cannot be read",
    remedy: "see bramble doctor on the board",
    condition: "Degraded",
  };
  const loop = startLoop({ name: "firewall", failure, reconcile }, context);
  services.unreachable.subscribe((nodes) => nodes.size > 0 && loop.wake());
  return loop;
}

/** Lists the firewall rules, usually with one process. Empty if nft fails, which other parts report. */
async function listRules(): Promise<string> {
  const ofNft = await runCommand(["nft", "--stateless", "--terse", "list", "ruleset"]).catch(() => "");
  const hasLegacyTables = readKernelFile("/proc/self/net/ip_tables_names") !== "";
  return hasLegacyTables ? ofNft + (await runCommand(["iptables", "-w", "-S"]).catch(() => "")) : ofNft;
}

function findFirewallFaults(
  { node, board, desired, services }: Context,
  firewall: readonly FilterTable[],
): readonly Fault[] {
  const { ports, podCidr, voterId } = board.identity;
  const hasPeers = desired.slice.value.objects.some(({ kind, metadata }) => kind === "Node" && metadata.name !== node);
  const isVoter = voterId !== undefined;
  const lanLinks = [defaultLink(readKernelFile("/proc/self/net/route")) ?? "eth0"];
  // A board without its own broker only connects outwards, so its closed ports matter only if a peer is unreachable.
  const needsPorts =
    isVoter && board.identity.sharedBroker === undefined ? hasPeers : services.unreachable.value.size > 0;
  return firewallFaults(firewall, { ports, podCidr, isVoter, lanLinks, webPorts: [] }, { hasPeers, needsPorts });
}
