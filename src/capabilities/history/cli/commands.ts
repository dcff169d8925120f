/** `bramble history`. Its code is loaded when it is called. */
import { Option } from "commander";
import type { CommandSet } from "#cli/command-set.ts";
import { namespacedCommand } from "#cli/objects/object-options.ts";
import { parseUserDate } from "#cli/option-values.ts";
import { formatOption } from "#cli/output.ts";
import { parseDurationMs } from "#lib/duration-text.ts";
import { UsageError } from "#lib/errors.ts";
import type { HistoryFlags } from "./show-history.ts";

export const historyCommands: CommandSet = {
  extend: (actions, io) => ({
    commands: {
      afterTelemetry(program) {
        namespacedCommand(program.command("history").description("show what has happened, and how long it took"), true)
          .argument("[subject]", "an application, board/NAME or site/NAME; by default the whole fleet")
          .addOption(
            new Option("--since <time>", "a duration such as 7d, or a date such as 2027-05-01 or 2027-05-01T20:00")
              .argParser(parseSince)
              .default(parseSince("1d"), "1d"),
          )
          .addOption(formatOption())
          .action(async (subject: string | undefined, flags: HistoryFlags) =>
            (await import("./show-history.ts")).showHistory(actions, io, subject, flags),
          );
      },
    },
  }),
};

function parseSince(text: string): HistoryFlags["since"] {
  const durationMs = parseDurationMs(text);
  if (durationMs !== undefined) return { text, value: { seconds: durationMs / 1000 } };
  const date = parseUserDate(text);
  if (date === undefined)
    throw new UsageError(`--since ${JSON.stringify(text)} is no time: write 90m, 7d, 2027-05-01 or 2027-05-01T20:00`);
  return { text, value: { time: date.toISOString() } };
}
