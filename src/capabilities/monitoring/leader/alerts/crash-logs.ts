/** Adds the last log lines of crashed containers to alerts that begin, for a receiver that asks for them. */

import type { Pod } from "#api/kinds/pod.ts";
import { buildLogEndRequest, readLogEnd } from "#apiserver/streams/log/read-log-end.ts";
import { epochMs } from "#lib/dates.ts";
import { untilAborted } from "#lib/until-aborted.ts";
import type { Problems } from "#telemetry/attention/lasting-problems.ts";
import { containerFailure } from "#telemetry/verdicts/container-failure.ts";
import type { Alert, AlertReceiver } from "../../contract/alert-receiver.ts";
import { type DestinationContext, withTimeout } from "../destinations/destination-work.ts";

/** More than one line, because a stack trace often ends with a line that does not name the error. */
const tailLines = 3;
/** The most logs that are read for one message. */
const logsMax = 12;
/** The timeout is short, because the alert waits for the log. */
const timeoutMs = 3_000;

/** Never rejects: an alert whose log cannot be read is sent without it. */
export async function addCrashLogs(
  context: DestinationContext,
  { spec, status }: AlertReceiver,
  alerts: readonly Alert[],
  problems: Problems,
  signal: AbortSignal,
): Promise<readonly Alert[]> {
  if (spec.logLines !== true) return alerts;
  const known = new Set(status.alerts?.map(({ id }) => id));
  const beginning = alerts.filter(({ id }) => !known.has(id)).slice(0, logsMax);
  return Promise.all(
    alerts.map(async (alert) => {
      const pods = beginning.includes(alert) ? problems.get(alert.problem)?.failingPods : undefined;
      const log = await readCrashLog(context, pods ?? [], signal).catch(() => undefined);
      return log ? { ...alert, log } : alert;
    }),
  );
}

/** Reads the log of the first container that has crashed. */
async function readCrashLog(
  { boardStreams, clock }: DestinationContext,
  pods: readonly Pod[],
  signal: AbortSignal,
): Promise<string | undefined> {
  for (const pod of pods) {
    const container = containerFailure(pod, epochMs(clock.now()))?.container;
    if (container === undefined) continue;
    const previous = container.state.running !== undefined;
    const request = buildLogEndRequest(pod, container.name, { tailLines, previous });
    return withTimeout(clock, timeoutMs, signal, (bounded) =>
      untilAborted(readLogEnd(boardStreams, pod, request, bounded), bounded),
    );
  }
  return undefined;
}
