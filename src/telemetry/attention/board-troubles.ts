/** Problems of boards: offline, hot, full, under-powered or with a wrong clock. Pure. */
import type { Node } from "#api/kinds/node.ts";
import { findCondition } from "#api/meta/condition.ts";
import { parseTime } from "#api/meta/time.ts";
import { shortDuration } from "#api/printing.ts";
import { healthOf } from "#api/rules/board-health.ts";
import { isFromFuture } from "#lib/dates.ts";
import { ownValue } from "#lib/own-value.ts";
import type { Fault } from "#lib/parts/fault.ts";
import type { NodeMetrics } from "#protocol/telemetry/node-telemetry.ts";
import type { BoardPresence } from "../topics/fleet-view.ts";
import type { Trouble } from "./trouble.ts";

export interface HeardMetrics {
  readonly metrics: NodeMetrics;
  /** When the metrics were received, by this voter's clock, in milliseconds since 1970. */
  readonly heardMs: number;
}

export interface BoardFindings {
  readonly troubles: readonly (readonly [kind: string, trouble: Trouble])[];
  readonly recheckMs: number | undefined;
}

export interface BoardUnderView {
  readonly node: Node;
  readonly presence: BoardPresence;
  readonly metrics: HeardMetrics | undefined;
  readonly isVoter: boolean;
  readonly nowMs: number;
}

/** How long a voter may be offline before the problem is critical. A restart takes less time. */
export const voterAwayMs = 5 * 60_000;
/** How long a board may be not ready before it counts as a problem. An engine restart takes less time. */
const notReadyMs = 60_000;
/** The largest accepted clock difference. Beyond it, the validity checks of tokens and certificates go wrong. */
const skewMsMax = 60_000;

export function boardTroubles(view: BoardUnderView): BoardFindings {
  const away = findAvailabilityTrouble(view);
  const troubles = [...away.troubles];
  // Reports from before the board went offline are outdated.
  if (view.presence.state === "online") {
    const faults = healthOf(view.node).filter(({ condition }) => condition !== "Ready");
    troubles.push(...faults.map((fault) => faultTrouble(view, fault)));
    if (view.metrics !== undefined) troubles.push(...clockTroubles(view.node.metadata.name, view.metrics));
  }
  return { troubles, recheckMs: away.recheckMs };
}

function findAvailabilityTrouble({ node, presence, isVoter, nowMs }: BoardUnderView): BoardFindings {
  const { name } = node.metadata;
  const ready = findCondition(node.status.conditions, "Ready");
  const since =
    presence.state === "offline" ? (presence.since ?? ready?.lastTransitionTime) : ready?.lastTransitionTime;
  const sinceMs = since === undefined ? undefined : parseTime(since);
  const isWell = presence.state === "online" && ready?.status === "True";
  if (isWell || since === undefined || sinceMs === undefined) return { troubles: [], recheckMs: undefined };
  const untilMs = (delayMs: number) =>
    sinceMs + delayMs > nowMs && !isFromFuture(sinceMs, nowMs) ? sinceMs + delayMs - nowMs : undefined;
  if (presence.state === "offline") {
    const recheckMs = isVoter ? untilMs(voterAwayMs) : undefined;
    const trouble: Trouble = {
      severity: isVoter && recheckMs === undefined ? "critical" : "warning",
      title: `${name} is offline`,
      advice: "Check its power and network. While it has power, its pods keep running.",
      node: name,
      since,
    };
    return { troubles: [["offline", trouble]], recheckMs };
  }
  const recheckMs = untilMs(notReadyMs);
  if (recheckMs !== undefined) return { troubles: [], recheckMs };
  const command = "journalctl -u bramble";
  const trouble: Trouble = {
    severity: "warning",
    title: `${name} is not ready`,
    ...(ready?.message
      ? { advice: ready.message }
      : { advice: `See the agent's log on the board: ${command}`, command }),
    node: name,
    since,
  };
  return { troubles: [["not-ready", trouble]], recheckMs: undefined };
}

/** The topic ids and titles of hardware faults, by reason. */
const hardwareKinds: Readonly<
  Record<string, readonly [kind: string, title: (node: string, metrics?: NodeMetrics) => string]>
> = {
  UnderVoltage: ["under-voltage", (node) => `The supply voltage of ${node} is too low`],
  Hot: [
    "hot",
    (node, metrics) =>
      metrics?.temperatureCelsius === undefined
        ? `${node} is too hot`
        : `${node} is at ${Math.round(metrics.temperatureCelsius)} °C`,
  ],
  DiskNearlyFull: [
    "disk",
    (node, metrics) =>
      `The disk of ${node} is ${metrics === undefined ? "nearly" : `${Math.round((100 * metrics.disk.usedBytes) / metrics.disk.totalBytes)} %`} full`,
  ],
  DiskWorn: [
    "worn",
    (node, metrics) =>
      `The disk of ${node} has used ${metrics?.diskLifeUsedPercent === undefined ? "most" : `${Math.round(metrics.diskLifeUsedPercent)} %`} of its life`,
  ],
};

type BoardFault = Fault & { readonly part?: string };

function faultTrouble({ node: { metadata }, metrics }: BoardUnderView, fault: BoardFault): readonly [string, Trouble] {
  const { reason, message, condition, isCritical } = fault;
  const node = metadata.name;
  const [kind, title] = ownValue(hardwareKinds, reason) ?? [];
  const trouble: Trouble = {
    severity: isCritical === true || condition === "NetworkUnavailable" ? "critical" : "warning",
    title: title?.(node, metrics?.metrics) ?? `${node}: ${message}`,
    advice: faultAdvice(fault),
    node,
  };
  return [kind ?? faultKind(fault), trouble];
}

/** Builds a fault's id from its part and reason, without special characters, for use in an MQTT topic. */
export function faultKind({ part = "", reason }: BoardFault): string {
  return `${part}-${reason}`.toLowerCase().replaceAll(/[^a-z0-9-]/g, "");
}

export function faultAdvice({ remedy }: Fault): string {
  return `${remedy.charAt(0).toUpperCase()}${remedy.slice(1)}`;
}

function clockTroubles(node: string, { metrics, heardMs }: HeardMetrics): readonly (readonly [string, Trouble])[] {
  const kernelDateMs = (parseTime(metrics.measured) ?? heardMs) - (metrics.clockBehindSeconds ?? 0) * 1000;
  const aheadMs = kernelDateMs - heardMs;
  if (Math.abs(aheadMs) <= skewMsMax) return [];
  // Whole minutes, so that the title does not change with each measurement.
  const difference = shortDuration(Math.round(Math.abs(aheadMs) / 60_000) * 60_000);
  const title = `The clock of ${node} is ${difference} ${aheadMs > 0 ? "ahead of" : "behind"} the fleet's`;
  const command = "timedatectl set-ntp true";
  const advice = `On ${node}, run: ${command}. Without a time server, run: date -s 'YYYY-MM-DD hh:mm:ss'. If its date is right, do this on the voters.`;
  return [["clock", { severity: "warning", title, advice, command, node }]];
}
