/** The kinds for which capabilities add to `create`, `get`, `describe`, `logs`, `suspend` and `rollout`. */
import { boardJobCommands } from "#capabilities/board-jobs/cli/commands.ts";
import { boardSettingsCommands } from "#capabilities/board-settings/cli/commands.ts";
import type { KindCommands } from "#cli/objects/kind-commands.ts";

export const kindCommands: readonly KindCommands[] = [boardJobCommands, boardSettingsCommands];
