/** Reports the boards that wait for approval, as one problem. It has none of their own words, which go into no alert. */
import { nodeResource } from "#api/kinds/node.ts";
import { secretResource } from "#api/kinds/secret.ts";
import { epochMs } from "#lib/dates.ts";
import { hasLapsed, isListFull, readApprovalToken } from "#protocol/board-requests.ts";
import { type BoardRequest, describeFullList } from "#protocol/waiting-boards.ts";
import type { TelemetryExtension } from "#telemetry/extension.ts";

const command = "bramble boards waiting";
const common = { severity: "warning", kind: "WaitingBoard" } as const;

export const waitingTelemetry: TelemetryExtension = ({ follow, informers, clock }) => {
  const secrets = follow(secretResource);
  const nodes = informers.for(nodeResource).cache;
  const needsDecision = ({ decision }: BoardRequest) =>
    decision === undefined || (decision !== "denied" && hasLapsed(decision, nodes.get(decision.node)));
  return {
    findInFleet(found) {
      const nowMs = epochMs(clock.now());
      let count = 0;
      for (const secret of secrets.values()) {
        const token = readApprovalToken(secret, nowMs);
        if (token === undefined) continue;
        count += token.requests.filter(needsDecision).length;
        if (token.requests.length > 0) found.scheduleRecheck(Math.min(token.expiresMs - nowMs, 86_400_000));
        if (!isListFull(token.requests)) continue;
        const advice = `Boards cannot ask, because ${describeFullList(token.id)}`;
        found.add(`waiting-boards.full.${token.id}`, { ...common, title: "The waiting list is full", advice });
      }
      if (count === 0) return;
      found.add("waiting-boards", {
        ...common,
        title: count === 1 ? "A board waits for approval" : `${count} boards wait for approval`,
        advice: `Approve or deny ${count === 1 ? "it" : "them"}. To see the list: ${command}`,
        command,
      });
    },
  };
};
