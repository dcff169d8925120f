/** What the commands for objects do with a BoardSettings. */
import { apiPath } from "#api/api-path.ts";
import { mergePatch } from "#api/requests/plain-objects.ts";
import { describeObject } from "#cli/objects/describe-command.ts";
import type { KindVerbs } from "#cli/objects/kind-commands.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import type { PlainObject } from "#cli/objects/plain-object.ts";
import { formatBoardNames } from "#lib/board-names.ts";
import { UsageError } from "#lib/errors.ts";
import { anotherTryCommand, anotherTryPatch, listBoardsToRetry } from "../contract/another-try.ts";
import { boardSettingsResource } from "../contract/board-settings.ts";
import { summarizeBoards } from "../contract/board-settings-status.ts";
import { followSettings } from "./follow-settings.ts";
import { formatGroups } from "./format-groups.ts";

export const boardSettingsVerbs: KindVerbs = {
  describe: async (_, object) => describeSettings(object),
  followRollout: followSettings,
  readApproval: (object) => boardSettingsResource.schema.parse(object).status,
  restart: askForAnotherTry,
};

/** Replaces the status, which has a line for each board, by the boards in groups. */
function describeSettings(object: PlainObject): string {
  const settings = boardSettingsResource.schema.parse(object);
  const { phase = "<none>", message, stages = [], boards = [] } = settings.status;
  const begun = stages.map(({ name, hasPassed }) => (hasPassed ? `${name} (passed)` : name));
  const status = { phase, ...(message !== undefined && { message }), begunStages: begun.join(", ") || "<none>" };
  const retry = listBoardsToRetry(settings).length === 0 ? "" : `Another try: ${anotherTryCommand(settings)}\n`;
  const groups = boards.length === 0 ? " <none>\n" : `\n${formatGroups(boards)}`;
  return `${describeObject({ ...object, status })}Boards:${groups}${retry}`;
}

async function askForAnotherTry({ request, io }: ObjectSession, object: PlainObject): Promise<void> {
  const settings = boardSettingsResource.schema.parse(object);
  const { name } = settings.metadata;
  const boards = listBoardsToRetry(settings);
  if (boards.length === 0)
    throw new UsageError(
      `no board has gone back, is unable or was changed by hand (${summarizeBoards(settings.status) || "none is selected"}), so there is nothing to try again: see \`bramble describe boardsettings/${name}\``,
    );
  await mergePatch(request, apiPath({ resource: boardSettingsResource.plural, name }), anotherTryPatch(settings));
  io.out(`boardsettings.bramble.io/${name}: another try on ${formatBoardNames(boards)}\n`);
}
