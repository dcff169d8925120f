/** Pins in the words that commands and pages share. Pure. */

import type { ApiObject } from "#api/meta/object-meta.ts";
import { parseTime } from "#api/meta/time.ts";
import { formatAge } from "#api/printing.ts";
import { projectNameFromKey } from "#api/rules/applications/application-ref.ts";
import { type BoardPin, type BoardPins, pinnedBoards } from "#api/rules/daemon-set/board-pins.ts";
import type { WorkloadRevision } from "#api/rules/workload-revisions.ts";
import { formatBoardNames } from "#lib/board-names.ts";
import { findRevisionOfVersion } from "./choose-revisions.ts";

const reminderDays = 90;

/** Returns a text such as `to revision 3, for 12d`. `revisions` is undefined if the user may not read them. */
export function describePin(
  { version, since }: BoardPin,
  revisions: readonly WorkloadRevision[] | undefined,
  nowMs: number,
): string {
  const age = `for ${formatAge(since, nowMs)}`;
  if (revisions === undefined) return age;
  const number = findRevisionOfVersion(revisions, version)?.revision;
  return number === undefined ? `to a revision that is gone, ${age}` : `to revision ${number}, ${age}`;
}

/** Returns a line for each group of boards with equal pins, the oldest first. */
export function listPinLines(
  pins: BoardPins,
  revisions: readonly WorkloadRevision[],
  nowMs: number,
): readonly string[] {
  const byAge = Array.from(pins).sort(([, one], [, other]) => one.since.localeCompare(other.since));
  const groups = Map.groupBy(byAge, ([, pin]) => describePin(pin, revisions, nowMs));
  return Array.from(groups, ([words, own]) => `Pinned ${words}: ${own.map(([board]) => board).join(", ")}`);
}

/** Reminds of the pins that are so old that they may be forgotten; undefined if there are none. */
export function remindOfOldPins(pins: BoardPins, nowMs: number): string | undefined {
  const isOld = ({ since }: BoardPin) => nowMs - (parseTime(since) ?? nowMs) > reminderDays * 86_400_000;
  const boards = Array.from(pins).flatMap(([board, pin]) => (isOld(pin) ? board : []));
  if (boards.length === 0) return undefined;
  return `pinned for more than ${reminderDays} days, and so without updates: ${formatBoardNames(boards)}. \`bramble rollout unpin\` ends a pin`;
}

export function unreadablePinsWarnings(
  workload: Pick<ApiObject, "metadata"> & { readonly kind?: string },
): readonly string[] {
  if (pinnedBoards.read(workload).state !== "unreadable") return [];
  const { name, namespace } = workload.metadata;
  const target = workload.kind === "Project" ? `app/${projectNameFromKey(name)}` : `daemonset/${name}`;
  const remedy = `bramble rollout unpin ${target} -n ${namespace} --all-boards`;
  return [
    `metadata.annotations[${pinnedBoards.key}] is unreadable, so no board is pinned: pin the boards again, or remove it with \`${remedy}\``,
  ];
}
