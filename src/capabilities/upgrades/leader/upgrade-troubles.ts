/** Upgrades and reboots that do not go on without a person. Pure. */

import type { Trouble } from "../../../telemetry/attention/trouble.ts";
import type { Reboot } from "../contract/reboot.ts";
import type { Upgrade } from "../contract/upgrade.ts";
import { upgradeRemedy } from "../contract/upgrade-status.ts";

export function upgradeTrouble({ kind, metadata: { name }, spec, status }: Upgrade): Trouble | undefined {
  const { phase, message, boards = [] } = status;
  const subject = spec.back ? `Going back from ${spec.version}` : `The upgrade to ${spec.version}`;
  if (phase === "Stopped" || phase === "Refused") {
    const severity = boards.some(({ state }) => state === "Missing") ? "critical" : "warning";
    const title = `${subject} ${phase === "Stopped" ? "has stopped" : "was refused"}`;
    return { severity, title, advice: `${message}. ${upgradeRemedy(status)}`, kind, name };
  }
  const refusing = phase === "Checking" ? undefined : boards.find(({ state }) => state === "Refused");
  if (refusing === undefined) return undefined;
  const advice = `${refusing.message}. The board follows by itself once it can.`;
  return { severity: "warning", title: `${subject} waits for ${refusing.name}`, advice, kind, name };
}

/** A single reboot that was refused has ended, and its command has said why. */
export function rebootTrouble({ kind, metadata: { name }, spec, status }: Reboot): Trouble | undefined {
  const board = status.boards?.find(({ state }) => state === "Missing" || (state === "Failed" && spec.whenRequired));
  if (board === undefined) return undefined;
  const title = board.state === "Missing" ? `Reboots have stopped at ${board.name}` : `${board.name} cannot reboot`;
  return { severity: "warning", title, advice: `${board.name}: ${board.message}`, kind, name, node: board.name };
}
