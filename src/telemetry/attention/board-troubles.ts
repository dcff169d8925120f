/** Problems of boards: offline, hot, full, under-powered or with a wrong clock. Pure. */
import type { Node } from "../../api/kinds/node.ts";
import { findCondition } from "../../api/meta/condition.ts";
import { parseTime } from "../../api/meta/time.ts";
import type { NodeMetrics } from "../../protocol/telemetry/node-telemetry.ts";
import type { BoardPresence } from "../topics/fleet-view.ts";
import type { Trouble } from "./trouble.ts";

export interface HeardMetrics {
  readonly metrics: NodeMetrics;
  /** By this voter's clock, in milliseconds since 1970. */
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
  /** Whether a trouble of that kind has been told of already. */
  readonly lasts: (kind: string) => boolean;
}

/** A voter that restarts is back by then; one that stays away leaves the fleet with less to spare. */
const voterAwayMs = 5 * 60_000;
/** An engine that restarts is back by then. */
const notReadyMs = 60_000;
/** A Raspberry Pi slows down at 80 °C, and more so at 85. */
const hotCelsius = 80;
const tooHotCelsius = 85;
const cooledCelsius = 75;
const fullShare = 0.9;
const nearlyNoneLeftShare = 0.97;
const freedShare = 0.87;
/** Of the life that the disk's maker expects; the doctor warns at the same mark. */
const wornPercent = 81;
/** Beyond it, tokens and certificates are judged wrongly. */
const skewMsMax = 60_000;

export function boardTroubles(view: BoardUnderView): BoardFindings {
  const away = awayTrouble(view);
  const troubles = [...away.troubles];
  // Measurements from before the board went offline are outdated.
  if (view.presence.state === "online" && view.metrics !== undefined) {
    troubles.push(...measuredTroubles(view, view.metrics));
  }
  return { troubles, recheckMs: away.recheckMs };
}

function awayTrouble({ node, presence, isVoter, nowMs }: BoardUnderView): BoardFindings {
  const { name } = node.metadata;
  const ready = findCondition(node.status.conditions, "Ready");
  const since =
    presence.state === "offline" ? (presence.since ?? ready?.lastTransitionTime) : ready?.lastTransitionTime;
  const sinceMs = since === undefined ? undefined : parseTime(since);
  const isWell = presence.state === "online" && ready?.status === "True";
  if (isWell || since === undefined || sinceMs === undefined) return { troubles: [], recheckMs: undefined };
  const untilMs = (delayMs: number) => (sinceMs + delayMs > nowMs ? sinceMs + delayMs - nowMs : undefined);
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

function* measuredTroubles(
  { node, lasts }: BoardUnderView,
  { metrics, heardMs }: HeardMetrics,
): Iterable<readonly [string, Trouble]> {
  const { name } = node.metadata;
  const { underVoltage, temperatureCelsius, disk, diskLifeUsedPercent, measured } = metrics;
  if (underVoltage === true) {
    const advice = "Use the power supply that the manufacturer recommends, and a short, thick cable.";
    yield [
      "under-voltage",
      { severity: "critical", title: `The supply voltage of ${name} is too low`, advice, node: name },
    ];
  }
  if (temperatureCelsius !== undefined && temperatureCelsius >= (lasts("hot") ? cooledCelsius : hotCelsius)) {
    const severity = temperatureCelsius >= tooHotCelsius ? "critical" : "warning";
    const advice = "Add a heat sink or a fan, and let air circulate; the board slows down to protect itself.";
    yield ["hot", { severity, title: `${name} is at ${Math.round(temperatureCelsius)} °C`, advice, node: name }];
  }
  const used = disk.totalBytes === 0 ? 0 : disk.usedBytes / disk.totalBytes;
  if (used >= (lasts("disk") ? freedShare : fullShare)) {
    const severity = used >= nearlyNoneLeftShare ? "critical" : "warning";
    const advice = "Remove unused images and volumes: docker system df shows what uses the space.";
    yield ["disk", { severity, title: `The disk of ${name} is ${Math.floor(used * 100)} % full`, advice, node: name }];
  }
  if (diskLifeUsedPercent !== undefined && diskLifeUsedPercent >= wornPercent) {
    const severity = diskLifeUsedPercent > 100 ? "critical" : "warning";
    const advice =
      "Move the board to a new disk before this one fails, and take a snapshot first: bramble snapshot save";
    const title = `The disk of ${name} has used ${Math.round(diskLifeUsedPercent)} % of its life`;
    yield ["worn", { severity, title, advice, node: name }];
  }
  const measuredMs = parseTime(measured);
  if (measuredMs !== undefined && Math.abs(measuredMs - heardMs) > skewMsMax) {
    const advice = "Connect it to a time server (timedatectl), or add a clock with a battery.";
    yield ["clock", { severity: "warning", title: `The clock of ${name} is wrong`, advice, node: name }];
  }
}
