/** Starts and removes the board's network, with the tools of this board. */

import { join } from "node:path";
import type { PartContext } from "#lib/parts/part-loop.ts";
import {
  type BoardNetwork,
  type BoardNetworkOptions,
  type BoardTools,
  openBoardNetwork,
  tearDownBoardNetwork,
} from "#network/board-network.ts";
import { policyBridgeTableName, policyTableName } from "#network/policies/table-shape.ts";
import type { NetworkProbes } from "#network/ports.ts";
import { createCheckRules } from "../../nftables/check-rules.ts";
import { createConnections } from "../../nftables/connections.ts";
import { createElementTable } from "../../nftables/element-table.ts";
import { createFlows } from "../../nftables/flows.ts";
import { createRuleTable } from "../../nftables/rule-table.ts";
import { createServiceTable } from "../../nftables/service-table.ts";
import { createPeerRecord, peerRecordPath } from "../../wireguard/peer-record.ts";
import { createWireguardTunnel } from "../../wireguard/wireguard-tunnel.ts";
import { runInShell } from "../command-shell.ts";
import { type RunCommand, runCommand } from "../run-command.ts";
import { createDockerForwardFilter } from "./docker-forward-filter.ts";
import { createLinkCommands } from "./link-commands.ts";
import { createPodCutoff } from "./pod-cutoff.ts";
import { createPodLinks } from "./pod-links.ts";
import { setPromiscuousRadios } from "./promiscuous-radios.ts";

export interface NetworkOptions extends PartContext {
  /** The board's own Node name. */
  readonly node: string;
  /** The fleet's address range for pods, such as `10.42.0.0/16`. */
  readonly podCidrFleet: string;
  /** The address range for Services, such as `10.43.0.0/16`. */
  readonly serviceCidr: string;
  /** The directory that holds `wireguard.key`. */
  readonly dataDir: string;
  /** WireGuard's UDP port, usually 51820. */
  readonly listenPort: number;
  /** This option and the following ones are described in `BoardNetworkOptions`. */
  readonly keptPorts: readonly number[];
  readonly ownAddress?: string;
  readonly portGate?: NonNullable<BoardNetworkOptions["portGate"]>;
  readonly quietPaths: BoardNetworkOptions["quietPaths"];
  readonly onAnnotations?: NonNullable<BoardNetworkOptions["onAnnotations"]>;
  readonly onRefusal?: NonNullable<BoardNetworkOptions["onRefusal"]>;
  readonly probes: NetworkProbes;
  /** With `ownNet`, lets tests run the commands in another board's network namespace. */
  readonly run?: RunCommand;
  readonly ownNet?: string;
}

type ToolOptions = Pick<NetworkOptions, "dataDir" | "listenPort" | "clock" | "log" | "run" | "ownNet">;

/** Starts the board's network. If a tool is missing, throws `UsageError` with the name of its Debian package. */
export async function startNetwork(options: NetworkOptions): Promise<BoardNetwork> {
  await requireTools(options.run ?? runCommand);
  return openBoardNetwork({ ...options, ...boardTools(options) }, options);
}

/** Removes the network of a board on which bramble does not run any more. */
export async function removeNetwork(options: ToolOptions): Promise<void> {
  await setPromiscuousRadios(options.run ?? runCommand, []);
  await tearDownBoardNetwork(boardTools(options));
}

function boardTools(options: ToolOptions): BoardTools {
  const { run = runCommand, dataDir, listenPort, clock, log, ownNet } = options;
  return {
    tunnel: createWireguardTunnel({ run, keyPath: join(dataDir, "wireguard.key"), listenPort, clock, log }),
    peerRecord: createPeerRecord(options.run === undefined ? peerRecordPath : join(dataDir, "peers.json")),
    links: createLinkCommands(run),
    ruleTable: createRuleTable(run),
    serviceTable: createServiceTable(run),
    policyTable: createElementTable(run, policyTableName),
    policyBridgeTable: createElementTable(run, policyBridgeTableName),
    checkRules: createCheckRules(run),
    connections: createConnections(run),
    flows: createFlows(run),
    cutoff: createPodCutoff(run),
    forwardFilter: createDockerForwardFilter(run),
    podLinks: createPodLinks({ run: options.run ?? runInShell, ...(ownNet === undefined ? {} : { ownNet }) }),
  };
}

/** Checks that ip, wg and nft are installed. wireguard-go is required later, only if the kernel lacks WireGuard. */
async function requireTools(run: RunCommand): Promise<void> {
  await run(["ip", "-Version"]);
  await run(["wg", "--version"]);
  await run(["nft", "--version"]);
}
