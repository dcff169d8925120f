/** `bramble alerts`: adds, tests and silences receivers. Each is an AlertReceiver, which kubectl can write too. */

import { Argument, type Command, Option } from "commander";
import { formatTime } from "#api/meta/time.ts";
import type { AdministratorFiles, CliActions, CliContext } from "#cli/cli-actions.ts";
import { getObjects } from "#cli/objects/get-command.ts";
import { ObjectSession } from "#cli/objects/object-session.ts";
import { durationParser, nameParser } from "#cli/option-values.ts";
import { formatOption } from "#cli/output.ts";
import { addConnectionOptions } from "#cli/shared-options.ts";
import { ApiClient } from "#client/api-client.ts";
import { UsageError } from "#lib/errors.ts";
import { toOneLine } from "#lib/one-line.ts";
import { type AlertReceiver, alertReceiverResource } from "../contract/alert-receiver.ts";
import { buildMatch, buildReceiver, buildTestPatch } from "../contract/receiver-settings.ts";
import { type AlertSubject, alertSubjects, type ReceiverType, receiverTypes } from "../contract/receiver-types.ts";
import {
  addCredentialOptions,
  type CredentialFlags,
  readCredentials,
  waitForLeaderResult,
  writeDestination,
} from "./destination-objects.ts";

interface AddFlags extends AdministratorFiles, CredentialFlags {
  readonly name?: string;
  readonly topic?: string;
  readonly chat?: string;
  readonly timeZone?: string;
  readonly dashboardUrl?: string;
  readonly interval?: number;
  readonly severity?: "warning" | "critical";
  readonly about?: AlertSubject[];
  readonly namespace?: string[];
  readonly board?: string[];
  readonly logLines?: boolean;
}

export function addAlertCommands(program: Command, actions: CliActions, io: CliContext): void {
  const alerts = program.command("alerts").description("choose where alerts about problems are sent");
  const command = (name: string, description: string) =>
    addConnectionOptions(alerts.command(name).description(description));
  const connectClient = async (files: AdministratorFiles) => new ApiClient((await actions.connect(files)).api);
  addCredentialOptions(command("add", "add or replace a receiver, and send it a test message"))
    .addArgument(new Argument("<type>").choices(receiverTypes))
    .argument("<url>", "as in https://ntfy.example/my-topic, https://api.telegram.org or mqtt://192.168.1.5")
    .option("--name <name>", "the receiver's name; by default its type", nameParser("--name"))
    .option("--topic <topic>", "for mqtt: the topic of the messages")
    .option("--chat <id>", "for telegram: the id of the chat, or the @name of a channel")
    .option(
      "--time-zone <zone>",
      "the zone of the times in messages, as in Europe/Berlin; by default that of the boards",
    )
    .option("--dashboard-url <url>", "the address for links in messages; by default that of a voter")
    .option(
      "--interval <duration>",
      "for a heartbeat: the time between requests; by default 60s",
      durationParser("--interval"),
    )
    .addOption(
      new Option("--severity <severity>", "with critical, no warnings are sent").choices(["warning", "critical"]),
    )
    .addOption(new Option("--about <subjects...>", "only these kinds of problems").choices(alertSubjects))
    .option("--namespace <names...>", "only problems in these namespaces")
    .option("--board <names...>", "only problems on these boards")
    .option("--log-lines", "include the last log lines of a crash or a failed version; they may contain secrets")
    .action(async (type: ReceiverType, url: string, flags: AddFlags) =>
      addReceiver(await connectClient(flags), type, url, flags, io),
    );
  command("list", "show the receivers, and whether alerts reach them")
    .addOption(formatOption())
    .action(async (flags: AdministratorFiles) => {
      const session = await ObjectSession.open(await actions.connect(flags), io, {});
      await getObjects(session, ["alertreceivers"], {
        showLabels: false,
        headers: true,
        watch: false,
        ignoreNotFound: false,
      });
    });
  command("test", "send a test message from the leader")
    .argument("[name]", "a receiver; by default all")
    .action(async (name: string | undefined, flags: AdministratorFiles) => {
      const client = await connectClient(flags);
      await testReceivers(client, await selectReceivers(client, name), io);
    });
  command("silence", "send no new alerts for a while; `bramble cordon` silences one board")
    .argument("<duration>", "as in 3h; 0 ends the silence", (text) =>
      text === "0" ? 0 : durationParser("the duration")(text),
    )
    .argument("[name]", "a receiver; by default all")
    .action(async (durationMs: number, name: string | undefined, flags: AdministratorFiles) =>
      silenceReceivers(await connectClient(flags), name, durationMs, io),
    );
  command("remove", "remove a receiver")
    .argument("<name>")
    .action(async (name: string, flags: AdministratorFiles) => {
      await (await connectClient(flags)).delete(alertReceiverResource, { name });
      io.out(`${name} is removed\n`);
    });
}

async function addReceiver(
  client: ApiClient,
  type: ReceiverType,
  url: string,
  flags: AddFlags,
  io: CliContext,
): Promise<void> {
  const { name = type, topic, interval, severity, about, namespace: namespaces, board: nodes } = flags;
  const options = {
    type,
    topic,
    chat: flags.chat,
    timeZone: flags.timeZone,
    dashboardUrl: flags.dashboardUrl,
    logLines: flags.logLines,
    intervalSeconds: interval && interval / 1000,
    match: buildMatch({ severity, about, namespaces, nodes }),
  };
  const objects = buildReceiver({ name, url, credentials: readCredentials(flags) }, options);
  const receiver = await writeDestination(client, alertReceiverResource, objects);
  io.out(`the receiver ${name} is saved\n`);
  await testReceivers(client, [receiver], io);
}

/** Makes the leader send a test message to each receiver. Throws `UsageError` if one is not delivered. */
async function testReceivers(client: ApiClient, receivers: readonly AlertReceiver[], io: CliContext): Promise<void> {
  const id = io.random.below(2 ** 32).toString(36);
  const failed: string[] = [];
  await Promise.all(
    receivers.map(async ({ metadata: { name } }) => {
      await client.mergePatch(alertReceiverResource, { name }, buildTestPatch(id));
      const { error } = await waitForLeaderResult(io, async () => {
        const { test } = (await client.get(alertReceiverResource, { name })).status;
        return test?.id === id ? test : undefined;
      });
      if (error === undefined) io.out(`${name} has taken a test message\n`);
      else failed.push(`the test message has not reached ${name}: ${toOneLine(error)}`);
    }),
  );
  if (failed.length > 0) throw new UsageError(failed.sort().join("; "));
}

async function silenceReceivers(
  client: ApiClient,
  name: string | undefined,
  durationMs: number,
  io: CliContext,
): Promise<void> {
  const silencedUntil = durationMs === 0 ? null : formatTime(io.nowMs() + durationMs);
  for (const { metadata, spec } of await selectReceivers(client, name)) {
    if (spec.type === "heartbeat") continue;
    await client.mergePatch(alertReceiverResource, metadata, { spec: { silencedUntil } });
    io.out(`${metadata.name} ${silencedUntil === null ? "gets alerts again" : `is silenced until ${silencedUntil}`}\n`);
  }
}

async function selectReceivers(client: ApiClient, name: string | undefined): Promise<readonly AlertReceiver[]> {
  if (name !== undefined) return [await client.get(alertReceiverResource, { name })];
  const { items } = await client.list(alertReceiverResource);
  if (items.length === 0) throw new UsageError("the fleet has no receiver: add one with `bramble alerts add`");
  return items;
}
