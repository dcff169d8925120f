/** Finds the fleet's retained topics on a user's broker, and deletes them when the fleet leaves that broker. */

import { EventRecorder } from "#client/event-recorder.ts";
import { delay } from "#lib/clock.ts";
import { messageOf } from "#lib/errors.ts";
import { toOneLine } from "#lib/one-line.ts";
import { telemetryRoot, telemetryTopic } from "#protocol/telemetry/topics.ts";
import { BrokerOutlet } from "#telemetry/broker-outlet.ts";
import { discoveryFilter, isDiscoveryOf } from "#telemetry/topics/discovery.ts";
import { notClearedReason, type TelemetryExport } from "../../contract/telemetry-export.ts";
import type { BrokerSession, Destination } from "../ports.ts";
import { causeLengthMax, type DestinationContext, type DestinationJob, withTimeout } from "./destination-work.ts";

/** For all attempts together, because a deletion or the next broker waits meanwhile. */
const clearMsMax = 15_000;
const attemptsMax = 3;
const retryMs = 1_000;

export function exportClientId(fleet: string): string {
  return `bramble-${fleet}`;
}

/** Lists the retained topics that belong to the fleet; `onMessage` gets each one's message. */
export async function listFleetTopics(
  session: BrokerSession,
  fleet: string,
  onMessage: (topic: string, payload: Uint8Array) => void = () => {},
): Promise<string[]> {
  const root = `${telemetryRoot(fleet)}/`;
  const topics = await session.retainedTopics([`${root}#`, discoveryFilter], onMessage);
  return topics.filter((topic) => topic.startsWith(root) || isDiscoveryOf(fleet, topic));
}

/** Deletes the fleet's topics, or records a warning on the export. A text as `broker` says why it cannot be reached. */
export async function clearBroker(
  context: DestinationContext,
  job: DestinationJob<TelemetryExport>,
  broker: Destination | string,
): Promise<void> {
  const cause =
    typeof broker === "string"
      ? broker
      : await withTimeout(context.clock, clearMsMax, job.signal, (signal) =>
          clearWithRetries(context, broker, signal),
        ).catch(messageOf);
  if (cause === undefined || job.signal.aborted) return;
  const place = typeof broker === "string" ? "the broker" : new URL(broker.url).host;
  const message =
    `the fleet's retained topics stay on ${place}: ${toOneLine(cause, causeLengthMax)}. ` +
    "To clear them, publish there again when it works, and then unpublish";
  context.log.warn("cannot clear a broker", { export: job.current().metadata.name, broker: place, reason: cause });
  const events = new EventRecorder(context, "telemetry-export");
  await events.recordNow(job.current(), { type: "Warning", reason: notClearedReason, message });
}

async function clearWithRetries(context: DestinationContext, broker: Destination, signal: AbortSignal) {
  for (let attempt = 1; ; attempt += 1) {
    try {
      await deleteTopics(context, broker, signal);
      return undefined;
    } catch (thrown) {
      if (attempt === attemptsMax) throw thrown;
      await delay(context.clock, retryMs, signal);
    }
  }
}

/** This session has no last will. Its client ID ends the publishing session, whose will is then deleted too. */
async function deleteTopics(context: DestinationContext, broker: Destination, signal: AbortSignal): Promise<void> {
  const { carrier, fleet } = context;
  const session = await carrier.connect(broker, { clientId: exportClientId(fleet) }, signal);
  try {
    const topics = new Set([...(await listFleetTopics(session, fleet)), ...listCurrentTopics(context)]);
    for (const topic of topics) session.send(topic, new Uint8Array(), true);
    // A broker takes messages in order, so this acknowledgement covers the others.
    await session.publishAcknowledged(telemetryTopic(fleet, { about: "fleetAvailability" }), "", true);
  } finally {
    session.close();
  }
}

/** Lists what the fleet would retain now, for a broker that lets its user write but not read. */
function listCurrentTopics({ telemetry }: DestinationContext): string[] {
  const topics: string[] = [];
  const outlet = new BrokerOutlet({ publishRetained: (topic) => topics.push(topic), publish: () => {} });
  const remove = telemetry.outlets.add(outlet, { homeAssistant: false, hasWill: false });
  outlet.setPublishing(true);
  remove();
  return topics;
}
