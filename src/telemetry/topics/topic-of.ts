/** The topics that are about an object. */
import type { TelemetryTopic } from "#protocol/telemetry/topics.ts";

interface Named {
  readonly name: string;
  readonly namespace?: string | undefined;
}

export function namespacedName({ name, namespace = "" }: Named) {
  return { namespace, name };
}

export function podTopic(pod: Named): TelemetryTopic {
  return { about: "pod", ...namespacedName(pod) };
}

export function claimTopic(claim: Named): TelemetryTopic {
  return { about: "claim", ...namespacedName(claim) };
}
