/** Reports the progress of the fleet's upgrade, and upgrades and reboots that need a person. */

import type { UpgradeSummary } from "#protocol/telemetry/fleet-summary.ts";
import type { Trouble } from "#telemetry/attention/trouble.ts";
import type { TelemetryExtension } from "#telemetry/extension.ts";
import { upgradeName } from "../contract/orders.ts";
import { type Reboot, rebootResource } from "../contract/reboot.ts";
import { type Upgrade, upgradeResource } from "../contract/upgrade.ts";
import { countDoneBoards, upgradeRemedy } from "../contract/upgrade-status.ts";

export const upgradesTelemetry: TelemetryExtension = ({ follow }) => {
  const upgrades = follow(upgradeResource, () => [{ about: "fleet" }]);
  const reboots = follow(rebootResource);
  const summary = () => {
    const upgrade = upgrades.get(upgradeName);
    return { upgrade: upgrade && upgradeSummary(upgrade) };
  };
  return {
    fleetFields: summary,
    overviewFields: summary,
    findInFleet(found) {
      const upgrade = upgrades.get(upgradeName);
      found.add("upgrade.fleet", upgrade && findUpgradeProblem(upgrade));
      for (const reboot of reboots.values()) found.add(`reboot.${reboot.metadata.name}`, findRebootProblem(reboot));
    },
  };
};

function upgradeSummary({ spec: { version, target }, status }: Upgrade): UpgradeSummary {
  return {
    version,
    target,
    phase: status.phase ?? "Checking",
    ...countDoneBoards(status),
    message: status.message ?? "",
  };
}

export function findUpgradeProblem({ kind, metadata: { name }, spec, status }: Upgrade): Trouble | undefined {
  const { phase, message, boards = [] } = status;
  const subject = spec.back ? `Going back from ${spec.version}` : `The upgrade to ${spec.version}`;
  if (phase === "Stopped" || phase === "Refused") {
    const severity = boards.some(({ state }) => state === "Missing") ? "critical" : "warning";
    const title = `${subject} ${phase === "Stopped" ? "has stopped" : "was refused"}`;
    return { severity, title, advice: `${message}. ${upgradeRemedy(status)}`, kind, name };
  }
  const refusing = phase === "Checking" ? undefined : boards.find(({ state }) => state === "Refused");
  if (refusing === undefined) return undefined;
  const advice = `${refusing.message}. The board upgrades by itself as soon as it can.`;
  return { severity: "warning", title: `${subject} waits for ${refusing.name}`, advice, kind, name };
}

/** Reports a missing board, or a failed recurring reboot. `bramble reboot` itself prints a one-time failure. */
export function findRebootProblem({ kind, metadata: { name }, spec, status }: Reboot): Trouble | undefined {
  const board = status.boards?.find(({ state }) => state === "Missing" || (state === "Failed" && spec.whenRequired));
  if (board === undefined) return undefined;
  const title = board.state === "Missing" ? `Reboots have stopped at ${board.name}` : `${board.name} cannot reboot`;
  return { severity: "warning", title, advice: `${board.name}: ${board.message}`, kind, name, node: board.name };
}
