/** Registers the commands of `bramble telemetry`. */

import type { Command } from "commander";
import { defaultTelemetryPort } from "#protocol/join-exchange.ts";
import type { AdministratorFiles, CliActions, CliContext } from "./cli-actions.ts";
import { nameParser, portParser } from "./option-values.ts";
import { formatOption } from "./output.ts";
import { addConnectionOptions } from "./shared-options.ts";
import { grantTelemetry, listTelemetryGrants, revokeTelemetry } from "./telemetry-grants.ts";

export function addTelemetryCommands(program: Command, actions: CliActions, io: CliContext): void {
  const telemetry = program
    .command("telemetry")
    .description("let others read the public MQTT topics, or publish them on your own broker");
  addConnectionOptions(
    telemetry.command("grant").description("create a read-only token, and print a command that uses it"),
  )
    .argument("<name>", "name of the reader, as in kitchen-display", nameParser("the name"))
    .option("--port <port>", "port of the voters' telemetry brokers", portParser("--port"), defaultTelemetryPort)
    .action(async (name: string, flags: AdministratorFiles & { port: number }) => {
      await grantTelemetry(await actions.connect(flags), name, flags.port, io);
    });
  addConnectionOptions(telemetry.command("list").description("show the grants"))
    .addOption(formatOption())
    .action(async (flags: AdministratorFiles) => listTelemetryGrants(await actions.connect(flags), io));
  addConnectionOptions(telemetry.command("revoke").description("revoke a grant"))
    .argument("<name>", "name of the reader", nameParser("the name"))
    .action(async (name: string, flags: AdministratorFiles) => revokeTelemetry(await actions.connect(flags), name, io));
}
