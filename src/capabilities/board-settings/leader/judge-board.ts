/** Decides how one board stands with one BoardSettings, from its answer and the other objects. Pure. */
import type { Node } from "#api/kinds/node.ts";
import { matchesLabelSelector } from "#api/selectors/label-selector.ts";
import { nodeReadiness } from "#capabilities/upgrades/contract/fleet-state.ts";
import { memoize } from "#lib/memoize.ts";
import { sameJson } from "#lib/same-json.ts";
import type { BoardSettings } from "../contract/board-settings.ts";
import type { BoardGroup } from "../contract/board-settings-status.ts";
import { settingsReportOf } from "../contract/order.ts";
import { listSettings, mayInterruptLink } from "../contract/settings.ts";

export interface Standing extends Omit<BoardGroup, "names"> {
  /** For a board that is `Pending`. `unaware`: it has not answered this order yet. */
  readonly readiness?: "ready" | "busy" | "unaware";
}

export function selectsBoard({ spec }: BoardSettings, node: Node): boolean {
  return matchesLabelSelector(spec.nodeSelector ?? {}, node.metadata.labels);
}

export function isConnected(node: Node): boolean {
  return nodeReadiness(node) !== "away";
}

/** Whether the board is trying a change that may cost it its link for a while. Its turn ends if it stays away. */
export function isTryingLink(node: Node, objects: readonly BoardSettings[]): boolean {
  const { answers } = settingsReportOf(node);
  return objects.some(
    ({ metadata, spec, status }) =>
      status.turns?.includes(node.metadata.name) &&
      mayInterruptLink(spec) &&
      answers.some(({ uid, state }) => uid === metadata.uid && state === "OnTrial"),
  );
}

/** `version` is undefined while a password is missing. */
export function judgeBoard(
  object: BoardSettings,
  version: string | undefined,
  node: Node,
  objects: readonly BoardSettings[],
): Standing {
  const { metadata, spec } = object;
  const answer = settingsReportOf(node).answers.find((each) => each.uid === metadata.uid && each.version === version);
  const { state, reason, message } = answer ?? {};
  if (state === "OnTrial" || state === "AwaitingReboot") return { state, message };
  const conflict = findConflict(object, node, objects);
  if (conflict !== undefined) return { state: "Conflict", message: conflict };
  if (state === "Applied" || state === "Prepared") return { state, message };
  const isCurrent = answer?.attempt === (spec.attempt ?? 0);
  if (state === "Unable" && (isCurrent || !isConnected(node))) {
    const heldBack = settingsOf(object).size > 1 && "until that is solved, it takes none of these settings";
    return { state, message: [message, heldBack].filter(Boolean).join("; ") || undefined };
  }
  if (isCurrent && (state === "GoneBack" || state === "Changed")) return { state, reason, message };
  if (!isConnected(node)) return { state: "Owed", message: "it is offline, and gets the change when it returns" };
  if (!isCurrent) return { state: "Pending", readiness: "unaware" };
  return { state: "Pending", readiness: state === "Ready" ? "ready" : "busy", message };
}

const settingsOf = memoize(({ spec }: BoardSettings) => listSettings(spec));

function findConflict(object: BoardSettings, node: Node, objects: readonly BoardSettings[]): string | undefined {
  for (const other of objects) {
    if (other === object || !selectsBoard(other, node)) continue;
    const theirs = settingsOf(other);
    const names = Array.from(settingsOf(object))
      .filter(([name, value]) => theirs.has(name) && !sameJson(theirs.get(name), value))
      .map(([name]) => name);
    if (names.length > 0)
      return `the BoardSettings ${other.metadata.name} sets ${names.join(", ")} differently: change one of the two, or its nodeSelector`;
  }
  return undefined;
}
