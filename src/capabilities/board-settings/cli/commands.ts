/** Gives `describe` and `rollout` their BoardSettings. */
import type { KindCommands } from "#cli/objects/kind-commands.ts";

export const boardSettingsCommands: KindCommands = {
  plural: "boardsettings",
  load: async () => (await import("./board-settings-verbs.ts")).boardSettingsVerbs,
};
