/** `bramble telemetry publish` and `unpublish`: write and delete a TelemetryExport, which sends the public topics to a user's broker. */

import { type Command, Option } from "commander";
import { eventResource } from "#api/kinds/event.ts";
import { findCondition } from "#api/meta/condition.ts";
import type { AdministratorFiles, CliActions, CliContext, FleetConnection } from "#cli/cli-actions.ts";
import { nameParser } from "#cli/option-values.ts";
import { addConnectionOptions } from "#cli/shared-options.ts";
import { ApiClient } from "#client/api-client.ts";
import { UsageError } from "#lib/errors.ts";
import { toOneLine } from "#lib/one-line.ts";
import { telemetryRoot } from "#protocol/telemetry/topics.ts";
import { brokerSchemes, buildDestination, deliveringCondition } from "../contract/destination-settings.ts";
import {
  hasRetainedTopics,
  notClearedReason,
  type TelemetryExport,
  telemetryExportResource,
} from "../contract/telemetry-export.ts";
import {
  addCredentialOptions,
  type CredentialFlags,
  readCredentials,
  waitForLeaderResult,
  writeDestination,
} from "./destination-objects.ts";

interface PublishFlags extends AdministratorFiles, CredentialFlags {
  readonly name: string;
  readonly homeAssistant: boolean;
}

const nameOption = () =>
  new Option("--name <name>", "the broker's name, if you have several")
    .argParser(nameParser("--name"))
    .default("broker");

export function addPublishCommands(telemetry: Command, actions: CliActions, io: CliContext): void {
  addCredentialOptions(
    addConnectionOptions(telemetry.command("publish").description("publish the topics on your own broker")),
  )
    .argument("<url>", "as in mqtt://192.168.1.5 or mqtts://broker.example:8883")
    .addOption(nameOption())
    .option("--no-home-assistant", "publish no discovery messages for Home Assistant")
    .action(async (url: string, flags: PublishFlags) =>
      createTelemetryExport(await actions.connect(flags), url, flags, io),
    );
  addConnectionOptions(
    telemetry
      .command("unpublish")
      .description("stop publishing on your broker, and clear the fleet's retained topics there"),
  )
    .addOption(nameOption())
    .action(async ({ name, ...files }: PublishFlags) =>
      deleteTelemetryExport(new ApiClient((await actions.connect(files)).api), name, io),
    );
}

async function deleteTelemetryExport(client: ApiClient, name: string, io: CliContext): Promise<void> {
  const known = await client.get(telemetryExportResource, { name });
  const warnOfLeftTopics = await followLeftTopics(client, known, io);
  await client.remove(telemetryExportResource, known);
  await waitUntilGone(client, known, io);
  const isCleared = !(await warnOfLeftTopics()) && hasRetainedTopics(known);
  io.out(`the fleet no longer publishes on ${name}${isCleared ? ", and has cleared its retained topics there" : ""}\n`);
}

async function waitUntilGone(client: ApiClient, { metadata }: TelemetryExport, io: CliContext): Promise<void> {
  const isGone = async () => (await client.find(telemetryExportResource, metadata))?.metadata.uid !== metadata.uid;
  await waitForLeaderResult(io, isGone, "cleared the broker");
}

/** Returns a function that prints the leader's new warnings of topics that stay, and resolves with whether it had any. */
async function followLeftTopics(client: ApiClient, { metadata }: TelemetryExport, io: CliContext) {
  const fieldSelector = `involvedObject.uid=${metadata.uid},reason=${notClearedReason}`;
  const list = async () => (await client.list(eventResource, { namespace: "default", fieldSelector })).items;
  const earlier = new Set((await list()).map((event) => event.metadata.name));
  return async (): Promise<boolean> => {
    const events = (await list()).filter((event) => !earlier.has(event.metadata.name));
    for (const { message = "" } of events) io.err(`Warning: ${message}\n`);
    return events.length > 0;
  };
}

async function createTelemetryExport(
  { api, fleet }: FleetConnection,
  url: string,
  flags: PublishFlags,
  io: CliContext,
): Promise<void> {
  const client = new ApiClient(api);
  const { name, homeAssistant } = flags;
  const known = await client.find(telemetryExportResource, { name });
  const settings = { name, url, credentials: readCredentials(flags) };
  const objects = buildDestination("TelemetryExport", settings, brokerSchemes, { homeAssistant });
  const warnOfLeftTopics = known && (await followLeftTopics(client, known, io));
  if (known?.metadata.deletionTimestamp !== undefined) await waitUntilGone(client, known, io);
  const written = await writeDestination(client, telemetryExportResource, objects);
  // Clear the old conditions, so that the next result belongs to the new settings.
  if (known !== undefined)
    await client.mergePatchStatus(telemetryExportResource, written.metadata, { status: { conditions: null } });
  const { status, message = "" } = await waitForLeaderResult(io, async () =>
    findCondition((await client.get(telemetryExportResource, { name })).status.conditions, deliveringCondition),
  );
  await warnOfLeftTopics?.();
  if (status !== "True")
    throw new UsageError(
      `${toOneLine(message)}. The fleet keeps trying: repeat this command with other settings, or run \`bramble telemetry unpublish\``,
    );
  io.out(
    `the fleet publishes ${telemetryRoot(fleet)}/# there${homeAssistant ? ", with discovery for Home Assistant" : ""}\n`,
  );
}
