/**
 * Publishes the public topics on a user's own broker. All voters use the same client ID, so the broker admits only one
 * publisher at a time, and the last will signals when there is none.
 */

import { isConditionTrue } from "#api/meta/condition.ts";
import { backoffMs } from "#lib/backoff.ts";
import { epochMs } from "#lib/dates.ts";
import { messageOf } from "#lib/errors.ts";
import { sameJson } from "#lib/same-json.ts";
import { telemetryTopic } from "#protocol/telemetry/topics.ts";
import { BrokerOutlet } from "#telemetry/broker-outlet.ts";
import { isDiscoveryOf } from "#telemetry/topics/discovery.ts";
import { brokerSchemes, deliveringCondition } from "../../contract/destination-settings.ts";
import {
  hasRetainedTopics,
  retainedTopicsFinalizer,
  type TelemetryExport,
  telemetryExportResource,
} from "../../contract/telemetry-export.ts";
import type { BrokerSession, Destination } from "../ports.ts";
import { clearBroker, exportClientId, listFleetTopics } from "./clear-broker.ts";
import {
  type DestinationContext,
  type DestinationJob,
  withDeliveryCondition,
  withTimeout,
} from "./destination-work.ts";
import { findDestination } from "./find-destination.ts";

type Job = DestinationJob<TelemetryExport>;

interface Settings {
  readonly destination: Destination;
  readonly homeAssistant: boolean;
}

const retry = { delayMsMin: 1_000, delayMsMax: 30_000 };
const connectMsMax = 10_000;
/** A shorter connection counts as a failure: two fleets with the same name keep disconnecting each other. */
const stableMs = 60_000;
/** Failures before one is reported; enough for a broker to restart. */
const failuresMin = 3;

export async function exportTopics(context: DestinationContext, job: Job): Promise<void> {
  const { clock, random } = context;
  const isDeleted = () => job.current().metadata.deletionTimestamp !== undefined;
  /** The broker that has the fleet's topics. Its credentials are kept, because the Secret may change or go first. */
  let used = hasRetainedTopics(job.current()) ? resolveSettings(context, job) : undefined;
  let failures = 0;
  while (!job.signal.aborted && !isDeleted()) {
    const settings = resolveSettings(context, job);
    if (isOtherBroker(used, settings)) {
      // Clear first: both addresses may lead to the same broker.
      await clearBroker(context, job, used.destination);
      used = undefined;
      await writeFinalizer(context, job, false);
    }
    const beganMs = clock.monotonicMs();
    const isSame = () => !job.signal.aborted && !isDeleted() && sameJson(settings, resolveSettings(context, job));
    const onConnected = () => {
      used = settings;
    };
    const cause =
      typeof settings === "string"
        ? settings
        : await publishUntilDisconnected(context, job, settings, { isSame, onConnected }).catch(messageOf);
    failures = clock.monotonicMs() - beganMs >= stableMs ? 1 : failures + 1;
    const isLasting = failures >= failuresMin || !isDelivering(job);
    if (cause !== undefined && isLasting && isSame()) await writeDeliveryCondition(context, job, cause);
    const retryAtMs = clock.monotonicMs() + backoffMs(retry, failures, random);
    while (isSame() && clock.monotonicMs() < retryAtMs) await job.bell.wait(clock, retryAtMs - clock.monotonicMs());
    if (!isSame()) failures = 0;
  }
  if (job.signal.aborted) return;
  if (used !== undefined) await clearBroker(context, job, typeof used === "string" ? used : used.destination);
  while (!job.signal.aborted && !(await writeFinalizer(context, job, false)))
    await job.bell.wait(clock, retry.delayMsMin);
}

/** Unusable settings name no broker. */
function isOtherBroker(used: Settings | string | undefined, next: Settings | string): used is Settings {
  return typeof used === "object" && typeof next === "object" && used.destination.url !== next.destination.url;
}

/** Returns the settings, or why they are unusable. */
function resolveSettings(context: DestinationContext, job: Job): Settings | string {
  const { spec } = job.current();
  try {
    return { destination: findDestination(spec, brokerSchemes, context), homeAssistant: spec.homeAssistant };
  } catch (thrown) {
    return messageOf(thrown);
  }
}

/** Publishes until the connection is lost (returns the cause) or `isSame` turns false (returns undefined). */
async function publishUntilDisconnected(
  context: DestinationContext,
  job: Job,
  { destination, homeAssistant }: Settings,
  { isSame, onConnected }: { readonly isSame: () => boolean; readonly onConnected: () => void },
): Promise<string | undefined> {
  const { clock, fleet, telemetry } = context;
  const session = await withTimeout(clock, connectMsMax, job.signal, (signal) =>
    openSession(context, destination, signal),
  );
  onConnected();
  const outlet = new BrokerOutlet({
    publishRetained: (topic, payload) => session.send(topic, payload, true),
    publish: (topic, payload) => session.send(topic, payload, false),
  });
  const remove = telemetry.outlets.add(outlet, { homeAssistant, hasWill: true });
  let cause: string | undefined;
  void session.ended.then((why) => {
    cause = why;
    job.bell.ring();
  });
  try {
    // Finds retained topics to clear: objects, entities and problems may have gone while the fleet was disconnected.
    const retained = await listFleetTopics(session, fleet, (topic, payload) => {
      if (isDiscoveryOf(fleet, topic)) telemetry.outlets.recallDiscovery(outlet, topic, payload);
    });
    outlet.setPublishing(true);
    for (const topic of retained) if (!outlet.has(topic)) outlet.retain(topic, undefined);
    while (cause === undefined && isSame()) {
      const isHeld = await writeFinalizer(context, job, true);
      const isWritten = await writeDeliveryCondition(context, job, undefined);
      await job.bell.wait(clock, isHeld && isWritten ? Number.POSITIVE_INFINITY : retry.delayMsMin);
    }
    return cause;
  } finally {
    remove();
    session.close();
  }
}

/** Connects and publishes `online`. The broker's acknowledgement shows whether this user may publish. */
async function openSession(
  { carrier, fleet }: DestinationContext,
  destination: Destination,
  signal: AbortSignal,
): Promise<BrokerSession> {
  const topic = telemetryTopic(fleet, { about: "fleetAvailability" });
  const session = await carrier.connect(
    destination,
    { clientId: exportClientId(fleet), will: { topic, payload: "offline" } },
    signal,
  );
  try {
    await session.publishAcknowledged(topic, "online", true);
    return session;
  } catch (thrown) {
    session.close();
    throw thrown;
  }
}

function isDelivering(job: Job): boolean {
  return isConditionTrue(job.current().status.conditions, deliveringCondition);
}

/** Writes the delivery condition. Resolves with whether the status now has it. */
async function writeDeliveryCondition(
  { clock, log }: DestinationContext,
  job: Job,
  cause: string | undefined,
): Promise<boolean> {
  const current = job.current();
  const status = { conditions: withDeliveryCondition(current.status.conditions, cause, epochMs(clock.now())) };
  try {
    if (!sameJson(status, current.status)) await job.writeStatus({ ...current, status });
    return true;
  } catch (thrown) {
    log.debug("cannot write the status of an export", { reason: messageOf(thrown) });
    return false;
  }
}

/** Adds or removes the finalizer. Resolves with whether the object is now as wanted. */
async function writeFinalizer({ client, log }: DestinationContext, job: Job, isWanted: boolean): Promise<boolean> {
  const current = job.current();
  if (hasRetainedTopics(current) === isWanted) return true;
  const { resourceVersion, finalizers: present = [] } = current.metadata;
  const others = present.filter((each) => each !== retainedTopicsFinalizer);
  const finalizers = isWanted ? [...others, retainedTopicsFinalizer] : others;
  const patch = { metadata: { resourceVersion, finalizers } };
  try {
    await client.mergePatch(telemetryExportResource, current.metadata, patch, job.signal);
    return true;
  } catch (thrown) {
    log.debug("cannot write the finalizer of an export", { reason: messageOf(thrown) });
    return false;
  }
}
