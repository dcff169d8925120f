/** `bramble history`. Its code is loaded when it is called. */
import type { CommandSet } from "#cli/command-set.ts";
import { namespacedCommand } from "#cli/objects/object-options.ts";
import { formatOption } from "#cli/output.ts";
import type { HistoryFlags } from "./show-history.ts";

export const historyCommands: CommandSet = {
  extend: (actions, io) => ({
    commands: {
      afterTelemetry(program) {
        namespacedCommand(program.command("history").description("show what has happened, and how long it took"), true)
          .argument("[subject]", "an application, board/NAME or site/NAME; by default the whole fleet")
          .option("--since <time>", "a duration such as 7d, or a date such as 2027-05-01 or 2027-05-01T20:00", "1d")
          .addOption(formatOption())
          .action(async (subject: string | undefined, flags: HistoryFlags) =>
            (await import("./show-history.ts")).showHistory(actions, io, subject, flags),
          );
      },
    },
  }),
};
