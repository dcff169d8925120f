/** Registers `bramble create boardjob`, and gives the other commands for objects their BoardJobs. */
import { Option } from "commander";
import { addBoardChoiceOptions } from "#cli/board-choice.ts";
import type { KindCommands } from "#cli/objects/kind-commands.ts";
import { collectValues } from "#cli/objects/object-values.ts";
import { durationParser } from "#cli/option-values.ts";
import type { BoardJobFlags } from "./draft-board-job.ts";

export const boardJobCommands: KindCommands = {
  plural: "boardjobs",
  load: async () => (await import("./board-job-verbs.ts")).boardJobVerbs,
  job: {
    kind: "BoardJob",
    resultsWord: "runs",
    showResults: async (...given) => (await import("./show-runs.ts")).showRuns(...given),
    printLogs: async (...given) => (await import("./print-run-logs.ts")).printRunLogs(...given),
    addCreateCommand(create, addKind, open) {
      const command = addKind(
        create,
        "boardjob",
        "run an image on each board, once or on a schedule, also without a link",
        async (flags: BoardJobFlags, name, words) =>
          (await import("./draft-board-job.ts")).draftBoardJob(open, flags, name, words),
      )
        .argument("[command...]", "the container's command, after --")
        .requiredOption("--image <image>", "the container's image")
        .option("--env <key=value>", "a variable; may be repeated", collectValues)
        .option(
          "-v, --volume <source:path[:ro]>",
          "mount each board's volume, or a path of it; may be repeated",
          collectValues,
        )
        .option("--schedule <cron>", 'as in "0 6 * * *"; by default once')
        .option("--time-zone <zone>", "of the schedule; by default each board's own")
        .option("--time-limit <duration>", "stop a run after this long; by default 1h", durationParser("--time-limit"))
        .option("--deadline <duration>", "start no run later than this", durationParser("--deadline"))
        .addOption(
          new Option("--rollout-policy <name>", "run once in stages: gradual, or a RolloutPolicy").conflicts(
            "schedule",
          ),
        );
      addBoardChoiceOptions(command).addHelpText(
        "after",
        "\nIt runs on all boards unless you choose some. `bramble get runs NAME` shows the results.",
      );
    },
  },
};
