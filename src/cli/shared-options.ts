/** Options that several commands have, and the values made from them. */

import { type Command, Option } from "commander";
import { defaultPorts } from "#api/services/kept-ports.ts";
import { UsageError } from "#lib/errors.ts";
import type { BoardPorts, CliContext } from "./cli-actions.ts";
import { nameParser, parseBoardAddress, portParser } from "./option-values.ts";

export interface BoardFlags {
  readonly dataDir: string;
  readonly name?: string;
  readonly address?: string;
  readonly apiPort: number;
  readonly mqttPort: number;
  readonly wireguardPort: number;
  readonly telemetryPort: number;
}

export const defaultDataDir = "/var/lib/bramble";

export function dataDirOption(): Option {
  return new Option("--data-dir <dir>", "folder for keys, state and volumes")
    .default(defaultDataDir)
    .env("BRAMBLE_DATA_DIR");
}

export function addConnectionOptions(command: Command): Command {
  return addKubeconfigOptions(command.addOption(dataDirOption()));
}

/** Adds `--kubeconfig` and `--context` to a command that already has `--data-dir`. */
export function addKubeconfigOptions(command: Command): Command {
  return command
    .addOption(
      new Option(
        "--kubeconfig <file>",
        "kubeconfig of the fleet; by default the files in KUBECONFIG, or the board's own",
      ).env("BRAMBLE_KUBECONFIG"),
    )
    .option("--context <name>", "context of the kubeconfig; by default its current one")
    .hook("preAction", useKubeconfigVariable);
}

/** Applies the KUBECONFIG variable, unless `--data-dir` was given: that option selects the board's own fleet. */
function useKubeconfigVariable(command: Command): void {
  const { KUBECONFIG: files = "" } = process.env;
  if (files === "" || command.getOptionValueSource("dataDir") === "cli") return;
  command.setOptionValueWithSource("kubeconfigList", files, "env");
}

export function addBoardOptions(command: Command): Command {
  return command
    .addOption(dataDirOption())
    .option("--name <name>", "the board's name in the fleet; by default its host name", nameParser("--name"))
    .option(
      "--address <ip>",
      "IPv4 address at which other boards reach this one; by default detected",
      parseBoardAddress,
    )
    .option("--api-port <port>", "HTTPS port of the API", portParser("--api-port"), defaultPorts.api)
    .option("--mqtt-port <port>", "TLS port of the control broker", portParser("--mqtt-port"), defaultPorts.mqtt)
    .option("--wireguard-port <port>", "UDP port of WireGuard", portParser("--wireguard-port"), defaultPorts.wireguard)
    .option(
      "--telemetry-port <port>",
      "TLS port of a voter's public topics",
      portParser("--telemetry-port"),
      defaultPorts.telemetry,
    );
}

/** UDP ports that every board may need. */
const udpUses: Readonly<Record<number, string>> = { 5353: "multicast DNS", 8885: "Services' addresses on the LAN" };

/** Why a voter cannot open these ports; undefined if it can. With a shared broker it opens no MQTT port of its own. */
export function findPortCollision(
  ports: BoardPorts,
  hasSharedBroker: boolean,
  nameOf: (port: keyof BoardPorts) => string,
): string | undefined {
  const tcp = hasSharedBroker ? (["api", "telemetry"] as const) : (["api", "mqtt", "telemetry"] as const);
  for (const one of tcp) {
    const other = tcp.find((each) => each !== one && ports[each] === ports[one]);
    if (other !== undefined)
      return `${nameOf(one)} and ${nameOf(other)} are both ${ports[one]}: choose different ports`;
  }
  const use = udpUses[ports.wireguard];
  return use && `${nameOf("wireguard")} ${ports.wireguard} is the port of ${use}: choose another port`;
}

/** Converts the flags to the options of a new board. Throws `UsageError` if ports collide. */
export function toBoardOptions({ dataDir, name, address, ...flags }: BoardFlags & { readonly mqttUrl?: string }) {
  const { apiPort, mqttPort, wireguardPort, telemetryPort } = flags;
  const ports: BoardPorts = { api: apiPort, mqtt: mqttPort, wireguard: wireguardPort, telemetry: telemetryPort };
  const collision = findPortCollision(ports, flags.mqttUrl !== undefined, (port) => `--${port}-port`);
  if (collision !== undefined) throw new UsageError(collision);
  return { dataDir, ports, ...(name === undefined ? {} : { name }), ...(address === undefined ? {} : { address }) };
}

/**
 * Returns the shell command that starts the board. It uses the systemd service, if there is one, only for the default
 * data directory.
 */
export function startCommandLine(dataDir: string, io: Pick<CliContext, "hasService">): string {
  if (dataDir !== defaultDataDir) return `bramble run --data-dir ${dataDir}`;
  return io.hasService() ? "systemctl start bramble" : "bramble run";
}
