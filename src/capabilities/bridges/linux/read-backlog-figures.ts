/** Adds up the figures of a bridge's backlog and its parked messages. To people, both are unsent messages. */
import type { BridgeFigures, DropReason } from "#protocol/telemetry/bridge-figures.ts";
import { describeFailure } from "../board/failure-codes.ts";
import type { Route } from "../board/forwarder.ts";
import { toRemoteTopic } from "../board/routes.ts";
import type { DestinationLink } from "./destination/destination-link.ts";
import type { MessageQueue } from "./queue/message-queue.ts";
import type { ParkedMessages } from "./queue/parked-messages.ts";

type BacklogFigures = Pick<
  BridgeFigures,
  "backlogMessages" | "backlogBytes" | "oldestAgeSeconds" | "delivered" | "dropped" | "parked" | "clearSeconds"
>;

/** The causes for which a parked message can be lost. */
const parkedDrops: readonly DropReason[] = ["size", "age", "damaged"];

export function readBacklogFigures(
  backlog: MessageQueue,
  { queue: parked, latest }: ParkedMessages,
  link: DestinationLink | undefined,
  routes: readonly Route[],
): BacklogFigures {
  const measures = [backlog, parked].filter(({ length }) => length > 0).map((queue) => queue.measureBacklog());
  const dropped = { ...backlog.state.dropped };
  for (const reason of parkedDrops) dropped[reason] += parked.state.dropped[reason];
  const { retrySeconds, clearSeconds } = link?.readForecast() ?? {};
  const reason =
    latest === undefined
      ? "they are being read from the disk"
      : describeFailure(toRemoteTopic(routes, latest), latest.cause);
  const oldestAgeMs = Math.max(...measures.map((measure) => measure.oldestAgeMs));
  return {
    backlogMessages: backlog.length + parked.length,
    backlogBytes: measures.reduce((sum, { bytes }) => sum + bytes, 0),
    ...(measures.length > 0 && { oldestAgeSeconds: Math.floor(oldestAgeMs / 1_000) }),
    ...(clearSeconds !== undefined && { clearSeconds }),
    ...(parked.length > 0 && {
      parked: {
        messages: parked.length,
        reason: reason.slice(0, 1_024),
        ...(retrySeconds !== undefined && { retrySeconds }),
      },
    }),
    delivered: backlog.state.delivered + parked.state.delivered,
    dropped,
  };
}
