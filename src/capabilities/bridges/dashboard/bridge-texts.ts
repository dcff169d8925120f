/** The texts in which the dashboard's table of bridges differs from that of the command. */
import { formatAgo } from "#dashboard/state/format-values.ts";
import type { BridgeSession } from "#protocol/telemetry/bridge-figures.ts";
import type { BridgeSummary } from "#protocol/telemetry/bridge-telemetry.ts";
import { describeLastError, describeSession, measureAgeMs } from "../contract/bridge-summary.ts";

/** Returns the last error, unless the note on the parked messages has it already. */
export function describeOtherError(summary: BridgeSummary): string | undefined {
  return summary.lastError === summary.parked?.reason ? undefined : describeLastError(summary);
}

export function describeSessionAt(session: BridgeSession, nowMs: number): string {
  return describeSession(session, (time) => formatAgo(measureAgeMs({ time }, nowMs)));
}

/** `namespaces` are those that the page has asked; undefined for all. It knows nothing about the others. */
export function describeNoBridges(namespaces: readonly string[] | undefined): string {
  if (namespaces === undefined)
    return "No MqttBridge runs. A bridge sends the MQTT messages of pods to a broker, and keeps them during an outage.";
  if (namespaces.length === 0) return "To see the bridges of your namespace, enter its name above.";
  return `No MqttBridge runs in ${namespaces.join(" or ")}. To see those of another namespace, enter its name above.`;
}
