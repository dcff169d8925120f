/** `bramble rollout status boardsettings/NAME`: waits until every reachable board has the settings. */

import { RolloutError } from "#cli/objects/exit-code.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import type { PlainObject } from "#cli/objects/plain-object.ts";
import { formatBoardNames } from "#lib/board-names.ts";
import { toOneLine } from "#lib/one-line.ts";
import { anotherTryCommand, listBoardsToRetry } from "../contract/another-try.ts";
import { type BoardSettings, boardSettingsResource } from "../contract/board-settings.ts";
import {
  type BoardSettingsStatus,
  listBoardsIn,
  summarizeBoards,
  troubledStates,
} from "../contract/board-settings-status.ts";
import { formatGroups } from "./format-groups.ts";

/** Returns a function that prints new progress, and returns whether the wait is over. It throws `RolloutError` for a failure. */
export function followSettings({ io }: ObjectSession): (object: PlainObject) => Promise<boolean> {
  let shown: string | undefined;
  return async (object) => {
    const settings = boardSettingsResource.schema.parse(object);
    const { metadata, status } = settings;
    if (status.observedGeneration !== metadata.generation) return false;
    const subject = `boardsettings "${metadata.name}"`;
    if (status.phase === "Blocked") throw new RolloutError(`${subject} changes no board: ${status.message}`);
    const progress = formatProgress(status);
    if (progress !== shown) io.out(progress);
    shown = progress;

    if (!hasEnded(status)) return false;
    const { boards = [] } = status;
    if (boards.length === 0)
      throw new RolloutError(`${subject} selects no board: compare its nodeSelector with \`bramble boards list\``);
    const troubled = boards.filter(({ state }) => troubledStates.includes(state));
    const prepared = boards.filter(({ state }) => state === "Prepared");
    io.out(formatGroups([...troubled, ...prepared]));
    if (troubled.length > 0) throw new RolloutError(`${subject} ${describeFailure(settings)}`);
    const owed = listBoardsIn(status, "Owed");
    const which = owed.length === 0 ? "every board" : `every reachable board; offline: ${formatBoardNames(owed)}`;
    io.out(`${subject} ${prepared.length === 0 ? "is applied on" : "has reached"} ${which}\n`);
    return true;
  };
}

function formatProgress(status: BoardSettingsStatus): string {
  const counts = summarizeBoards(status);
  const line = `${status.phase}${counts && ` (${counts})`}`;
  return status.message === undefined ? `${line}\n` : `${line}: ${toOneLine(status.message, 600)}\n`;
}

/** An approval or a pause may still end, and so may the absence of all boards. */
function hasEnded(status: BoardSettingsStatus): boolean {
  if (status.phase === "Running") return false;
  if (status.phase === "Halted") return status.approval === undefined && listBoardsIn(status, "GoneBack").length > 0;
  return status.boards?.length === 0 || status.boards?.some(({ state }) => state !== "Owed") === true;
}

function describeFailure(settings: BoardSettings): string {
  const names = formatBoardNames(listBoardsIn(settings.status, ...troubledStates));
  const edit = `correct it with \`bramble edit boardsettings/${settings.metadata.name}\``;
  const retry =
    listBoardsToRetry(settings).length === 0 ? "" : `, or try again with \`${anotherTryCommand(settings)}\``;
  return `is not applied on ${names}: ${edit}${retry}`;
}
