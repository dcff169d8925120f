/** Adds the bridges to the overview, and their problems to `attention`: one entry for each problem, whatever the number of boards. */

import type { Node } from "#api/kinds/node.ts";
import { secretResource } from "#api/kinds/secret.ts";
import { findCondition } from "#api/meta/condition.ts";
import { parseTime } from "#api/meta/time.ts";
import { volumeReportOf } from "#capabilities/volumes/contract/volume-report.ts";
import type { BridgeOverview } from "#protocol/telemetry/bridge-telemetry.ts";
import type { TroubleView } from "#telemetry/attention/plan.ts";
import type { Findings, Trouble } from "#telemetry/attention/trouble.ts";
import type { TelemetryExtension } from "#telemetry/extension.ts";
import { isTrashedBacklog, parseBridgeId } from "../contract/bridge-order.ts";
import { type BridgeProblem, countDrops, nearLimitShare, withLiveFigures } from "../contract/bridge-summary.ts";
import { listBoardSummaries, type MqttBridge, mqttBridgeResource, readyCondition } from "../contract/mqtt-bridge.ts";
import { readAgeMsMax } from "../contract/mqtt-bridge-spec.ts";
import { findCertificateExpiry } from "./certificate-expiry.ts";

const namesMax = 3;
/** The time for a bridge's Secret or Service to follow it. */
const notReadyMs = 60_000;

export const bridgesTelemetry: TelemetryExtension = ({ follow, boards }) => {
  const bridges = follow(mqttBridgeResource);
  const secrets = follow(secretResource);
  return {
    findInFleet(found, view) {
      for (const bridge of bridges.values()) {
        findBridgeTroubles(bridge, view, found);
        findCertificateExpiry(bridge, secrets, found, view.nowMs);
      }
      findTrashedBacklogs(view.nodes, found);
    },
    overviewFields: ({ presence }) => ({
      bridges: Array.from(bridges.values())
        .flatMap(listBoardSummaries)
        .map((entry) => ({ ...entry, isOffline: presence(entry.node).state === "offline" }))
        .map((entry) => withLiveFigures(entry, boards.telemetryOf(entry.node)?.bridges)),
    }),
  };
};

type Text = Pick<Trouble, "severity" | "title" | "advice">;

/** Reads the stored status, so that a problem lasts while its board is offline, and through a change of leader. */
export function findBridgeTroubles(bridge: MqttBridge, view: TroubleView, found: Findings): void {
  const { name, namespace = "" } = bridge.metadata;
  const id = `bridge.${namespace}.${name}`;
  const subject = { kind: mqttBridgeResource.kind, namespace, name };
  const command = `bramble mqtt status -n ${namespace}`;
  const summaries = listBoardSummaries(bridge);
  const listHaving = (problem: BridgeProblem) => summaries.filter(({ problems }) => problems.includes(problem));
  const addTrouble = (key: string, entries: readonly BridgeOverview[], text: Text) => {
    const [first, ...others] = entries;
    if (first === undefined) return;
    const error = first.lastError === undefined ? "" : ` The last error on ${first.node}: ${first.lastError}.`;
    found.add(`${id}.${key}`, {
      ...subject,
      severity: text.severity,
      title: `The bridge ${name} on ${formatBoards(entries)} ${text.title}`,
      advice: `${text.advice}${error} See its boards: ${command}`,
      command,
      ...(others.length === 0 && { node: first.node }),
    });
  };

  const dropping = listHaving("Dropping");
  addTrouble("drops", dropping, {
    severity: "critical",
    title: "has dropped messages",
    advice: `It has dropped at least ${dropping.reduce((sum, entry) => sum + countDrops(entry), 0)} so far.`,
  });
  const near = listHaving("NearLimit");
  addTrouble("limit", near, {
    severity: "critical",
    title: "has a backlog near its limit",
    advice: "At the limit, it drops the oldest messages: restore the connection, or raise `keep.size` or `keep.age`.",
  });
  const parked = listHaving("Parked");
  const reason = parked[0]?.parked?.reason;
  addTrouble(
    "parked",
    parked.map((entry) => ({ ...entry, lastError: reason })),
    {
      severity: "warning",
      title: "has parked messages",
      advice: "They did not get through, and are tried again until `keep` drops them.",
    },
  );
  const overdue = summaries.filter((entry) => !near.includes(entry) && isOfflineTooLong(bridge, entry, view, found));
  addTrouble("cut-off", overdue, {
    severity: "warning",
    title: "may soon drop messages",
    advice: `A board has been offline for most of \`keep.age\` (${bridge.spec.keep.age}). If it cannot reach the destination either, it drops older messages: restore its connection.`,
  });

  const ready = findCondition(bridge.status.conditions, readyCondition);
  if (ready?.status === "False") {
    const text = {
      severity: "warning",
      title: `The bridge ${name} is not ready`,
      advice: ready.message ?? "",
    } as const;
    found.addFrom(
      `${id}.not-ready`,
      { ...subject, ...text },
      (parseTime(ready.lastTransitionTime ?? "") ?? 0) + notReadyMs,
    );
    // The boards would only repeat these two causes.
    if (ready.reason === "DestinationForbidden" || ready.reason === "SecretMissing") return;
  }
  addTrouble("failing", listHaving("Failing"), {
    severity: "warning",
    title: "cannot pass messages on",
    advice: "Stored messages wait until it works again.",
  });
}

/**
 * Reports every backlog in the trash, with one entry for each bridge. A restore of the fleet can put one there without
 * anybody's deletion, and no record tells the two cases apart.
 */
export function findTrashedBacklogs(nodes: readonly Node[], found: Findings): void {
  const backlogs = nodes.flatMap((node) =>
    (volumeReportOf(node)?.trash ?? []).flatMap((entry) =>
      isTrashedBacklog(entry) ? { id: entry.id, bridgeId: entry.name, node: node.metadata.name } : [],
    ),
  );
  for (const [bridgeId, entries] of Map.groupBy(backlogs, (backlog) => backlog.bridgeId)) {
    const [first, ...others] = entries;
    if (first === undefined) continue;
    const { namespace, name } = parseBridgeId(bridgeId);
    const command = `bramble volume trash restore ${first.id}`;
    const more = others.length === 0 ? "" : " `bramble volume trash list` has the IDs of the other backlogs.";
    found.add(`backlog.${bridgeId}`, {
      severity: "warning",
      title: `Unsent messages of the bridge ${namespace}/${name} are in the trash of ${formatBoards(entries)}`,
      advice: `The bridge was deleted, or lost in a restore. Its messages are kept for a week. Once the bridge exists again, \`${command}\` sends them; \`bramble volume trash empty ${first.id}\` gives them up.${more}`,
      command,
      ...(others.length === 0 && { node: first.node }),
    });
  }
}

/** A board that is cut off reports nothing, so the age of its backlog is estimated from the length of its absence. */
function isOfflineTooLong({ spec }: MqttBridge, entry: BridgeOverview, view: TroubleView, found: Findings): boolean {
  if (!entry.isOffline || spec.keep.age === undefined || (spec.send ?? []).length === 0) return false;
  const node = view.nodes.find(({ metadata }) => metadata.name === entry.node);
  const lostMs = parseTime(findCondition(node?.status.conditions, "Ready")?.lastTransitionTime ?? "") ?? view.nowMs;
  const { time, oldestAgeSeconds } = entry;
  const oldestMs = oldestAgeSeconds === undefined ? lostMs : (parseTime(time) ?? lostMs) - oldestAgeSeconds * 1_000;
  const leftMs = oldestMs + nearLimitShare * readAgeMsMax(spec.keep) - view.nowMs;
  if (leftMs > 0) found.scheduleRecheck(leftMs);
  return leftMs <= 0;
}

function formatBoards(entries: readonly { readonly node: string }[]): string {
  const names = entries.slice(0, namesMax).map(({ node }) => node);
  return names.join(", ") + (entries.length > namesMax ? ` and ${entries.length - namesMax} more boards` : "");
}
