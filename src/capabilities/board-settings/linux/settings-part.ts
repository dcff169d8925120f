/** Starts the code for settings once the board has an order for some, or has ever had one. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { restartQuestionService } from "#capabilities/rollouts/contract/not-now-names.ts";
import { Lazy } from "#lib/lazy.ts";
import { definePart } from "#platform/board/board-part.ts";

export const boardSettingsPart = definePart({
  name: "board-settings",
  needs: { openRestartQuestion: restartQuestionService },
  start(context) {
    const recordPath = join(context.board.directory.path, "board-settings.json");
    const hasRecord = existsSync(recordPath);
    const work = new Lazy(async () => (await import("./settings-work.ts")).startSettingsWork(context, recordPath));
    context.desired.slice.follow(({ objects }) => {
      if (hasRecord || objects.some(({ kind }) => kind === "BoardSettings")) work.start(context.onError);
    });
    return work;
  },
});
