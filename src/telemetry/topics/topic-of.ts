/** The topics that are about an object. */
import type { TelemetryTopic } from "../../protocol/telemetry/topics.ts";

interface Named {
  readonly name: string;
  readonly namespace?: string | undefined;
}

export function place({ name, namespace = "" }: Named) {
  return { namespace, name };
}

export function podTopic(pod: Named): TelemetryTopic {
  return { about: "pod", ...place(pod) };
}

export function claimTopic(claim: Named): TelemetryTopic {
  return { about: "claim", ...place(claim) };
}
