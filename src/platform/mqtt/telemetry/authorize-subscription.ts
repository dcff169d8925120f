/** Decides whether a reader may have a subscription. */
import { messageOf } from "#lib/errors.ts";
import type { Logger } from "#lib/logger.ts";
import type { TelemetryGate } from "#protocol/telemetry/gate.ts";
import { parseTopicFilter } from "#protocol/telemetry/topic-filter.ts";
import type { Reason } from "../server/reasons.ts";
import { filtersMax } from "./reader-limits.ts";
import type { TelemetryReader } from "./telemetry-reader.ts";

/**
 * Returns the reason to refuse a topic filter, or undefined to grant it. `more` counts the filters already granted in
 * the same packet. Never rejects.
 */
export type SubscriptionAuthorizer = (
  reader: TelemetryReader,
  filter: string,
  more: number,
) => Promise<Reason | undefined>;

export function subscriptionAuthorizer(gate: Pick<TelemetryGate, "mayHear">, logger: Logger): SubscriptionAuthorizer {
  return async ({ identity, filters }, filter, more) => {
    if (filter.startsWith("$share/")) return "sharedSubscriptionsNotSupported";
    if (filters.length + more >= filtersMax) return "quotaExceeded";
    if (parseTopicFilter(filter) === undefined && !filter.startsWith("$")) return "topicFilterInvalid";
    try {
      if (await gate.mayHear(identity, filter)) return undefined;
    } catch (thrown) {
      logger.warn("cannot check a subscription", { filter, reason: messageOf(thrown) });
      return "unspecifiedError";
    }
    logger.info("refused an MQTT subscription", { user: identity.user, filter });
    return "notAuthorized";
  };
}
