/** Runs `bramble telemetry` and the leader's exports against an API server in this process, in real time. */
import { setTimeout as pause } from "node:timers/promises";
import { Command } from "commander";
import { onTestFinished } from "vitest";
import { secretResource } from "#api/kinds/secret.ts";
import { serviceResource } from "#api/kinds/service.ts";
import { addPublishCommands } from "#capabilities/monitoring/cli/publish-commands.ts";
import { alertReceiverResource } from "#capabilities/monitoring/contract/alert-receiver.ts";
import { telemetryExportResource } from "#capabilities/monitoring/contract/telemetry-export.ts";
import { serveDestinations } from "#capabilities/monitoring/leader/destinations/serve-destinations.ts";
import { outsideCarrier } from "#capabilities/monitoring/linux/outside-carrier.ts";
import type { CliActions, CliContext } from "#cli/cli-actions.ts";
import { ApiClient } from "#client/api-client.ts";
import { SharedInformers } from "#client/shared-informers.ts";
import { silentLogger } from "#lib/logger.ts";
import { seededRandom } from "#lib/random.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import { Outlets } from "#telemetry/outlets.ts";
import { administrator, TestApi } from "#test/support/apiserver/test-api.ts";

/** The fleet `home`, which retains `online` on these topics, and has one device for Home Assistant. */
export async function openExportBench(topics: readonly string[], deviceTopic: string) {
  const api = (await TestApi.open()).api.asTransport(administrator);
  const client = new ApiClient(api);
  const outlets: Outlets = new Outlets((begins) => {
    if (!begins) return;
    for (const topic of topics) outlets.retain(topic, "online");
    outlets.publishDiscovery(deviceTopic, () => ({ components: {} }));
  });
  let term = new AbortController();
  const resign = () => term.abort(new Error("this voter no longer leads"));
  const elect = async () => {
    term = new AbortController();
    const environment = { clock: systemClock, random: seededRandom(1), log: silentLogger };
    const informers = new SharedInformers(client, environment);
    informers.for(alertReceiverResource);
    informers.for(telemetryExportResource);
    informers.for(secretResource);
    informers.for(serviceResource);
    void informers.run(term.signal);
    const options = {
      ...environment,
      fleet: "home",
      boardStreams: { open: () => Promise.reject(new Error("no board is connected")) },
      ownApi: { address: "127.0.0.1", port: 6443, serverNames: [] },
      client,
      informers,
      telemetry: { outlets, watchAttention: () => () => {} },
      openCarrier: async () => outsideCarrier,
      fail(error: unknown) {
        throw error;
      },
    };
    await serveDestinations(options, term.signal);
  };
  onTestFinished(resign);
  await elect();

  /** Runs a subcommand, and resolves with all that it has printed. */
  const telemetry = async (...words: string[]): Promise<string> => {
    const printed: string[] = [];
    const print = (text: string) => void printed.push(text);
    const io: Partial<CliContext> = { nowMs: () => performance.now(), pause, out: print, err: print };
    const actions = { connect: async () => ({ api, fleet: "home" }) };
    const command = new Command("telemetry");
    addPublishCommands(command, actions as unknown as CliActions, io as CliContext);
    await command.parseAsync(words, { from: "user" });
    return printed.join("");
  };
  return { client, telemetry, resign, elect };
}
