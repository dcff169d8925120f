/** Registers `bramble rollout` and `bramble values`. */

import { type Command, Option } from "commander";
import {
  addBoardChoiceOptions,
  type BoardChoice,
  evenIfBusyOption,
  type OverrideFlags,
  requireOverrideForBoards,
} from "#cli/board-choice.ts";
import type { CommandSet } from "#cli/command-set.ts";
import { type ApplicationCommands, parseApplications, yesOption } from "#cli/objects/application-words.ts";
import { givesVerdict } from "#cli/objects/exit-code.ts";
import type { KindCommands } from "#cli/objects/kind-commands.ts";
import { addLogFilterOptions } from "#cli/objects/log-filter-options.ts";
import { type Flags, namespacedCommand, type Open, sessionOpener } from "#cli/objects/object-options.ts";
import { optionalDuration, parseWholeNumber } from "#cli/objects/object-values.ts";
import { withNamespaceFallback } from "#cli/objects/with-share.ts";
import { createOutputOption, formatOption } from "#cli/output.ts";
import { overrideBusyPods } from "./busy-pods.ts";
import type { FailedLogsFlags } from "./failed-logs.ts";
import { findApplicationOfService, findRollouts, type NamedRollout } from "./named-rollouts.ts";
import { pinBoards, unpinBoards } from "./pin-commands.ts";
import { type HistoryFlags, showRolloutHistory } from "./rollout-history.ts";
import { showRolloutStatus } from "./rollout-status.ts";
import { approveStages, restartRollout, setPaused, undoRollout } from "./steer-rollout.ts";
import { addValuesCommands } from "./values/values-commands.ts";

export function rolloutCommands(applications: ApplicationCommands, kinds: readonly KindCommands[]): CommandSet {
  return {
    readerRoles: { rolloutpolicies: "bramble:rollout-policy-reader" },
    extend: (actions, io) => ({
      commands: {
        afterAnnotate: (program) => addRolloutCommands(program, sessionOpener(actions, io), applications, kinds),
        afterResume: (program) => addValuesCommands(program, sessionOpener(withNamespaceFallback(actions), io)),
      },
    }),
  };
}

type FindRollouts = (words: readonly string[], flags: Flags) => Promise<readonly NamedRollout[]>;

function addRolloutCommands(
  program: Command,
  open: Open,
  applications: ApplicationCommands,
  kinds: readonly KindCommands[],
): void {
  const rollout = program.command("rollout").description("follow, steer or undo a workload's rollout");
  const find: FindRollouts = async (words, flags) => findRollouts(await open(flags), words, flags, applications);
  namespacedCommand(
    rollout
      .command("status")
      .description("follow a rollout board by board, until it is complete on every reachable one"),
  )
    .argument("<object...>", "as in daemonset/web or app/notes")
    .addOption(
      new Option("-w, --watch <bool>", "wait until the rollout is complete")
        .default(true)
        .argParser((text) => text !== "false"),
    )
    .addOption(
      new Option("--timeout <duration>", "give up after this long, as in 90s")
        .default(0)
        .argParser(optionalDuration("--timeout")),
    )
    .addOption(formatOption())
    .setOptionValue(givesVerdict, true)
    .action(async (words: string[], flags: Flags & { readonly watch: boolean; readonly timeout: number }) => {
      await showRolloutStatus(await find(words, flags), { watch: flags.watch, timeoutMs: flags.timeout }, kinds);
    });
  namespacedCommand(
    rollout
      .command("restart")
      .description("replace all pods, with the same template, or try a failed change of boards again"),
  )
    .argument("<object...>", "as in deployment/web or app/notes")
    .addOption(yesOption())
    .action(async (words: string[], flags: Flags) => {
      const session = await open(flags);
      const named = parseApplications(session, words, flags);
      await (named === undefined ? restartRollout(session, words, kinds) : applications.restart(named));
    });
  namespacedCommand(rollout.command("history").description("show each revision's time, author, changes and fate"))
    .argument("<object...>", "as in daemonset/web or app/notes")
    .addOption(
      new Option("--revision <n>", "show one revision in full; 0 for a table of all")
        .default(0)
        .argParser(parseWholeNumber),
    )
    .addOption(createOutputOption(["text", "json", "yaml", "csv"]))
    .action(async (words: string[], flags: Flags & HistoryFlags) =>
      showRolloutHistory(await find(words, flags), flags),
    );
  addLogFilterOptions(
    namespacedCommand(
      rollout.command("logs").description("show the logs of the revision that failed, also after its undo"),
    ),
  )
    .argument("<object...>", "as in daemonset/web or app/notes")
    .option("--revision <n>", "show those of this revision", parseWholeNumber)
    .option("-c, --container <name>", "logs of this container")
    .option("--tail <lines>", "show only this many of each container's last lines", parseWholeNumber)
    .option("--timestamps", "show the time of each line", false)
    .action(async (words: string[], flags: Flags & FailedLogsFlags) =>
      (await import("./failed-logs.ts")).printFailedLogs(await find(words, flags), flags),
    );
  namespacedCommand(rollout.command("undo").description("return to an earlier revision"))
    .argument("<object...>", "as in deployment/web; app/NAME takes back an application's last change")
    .addOption(
      new Option("--to-revision <n>", "revision to return to; 0 for the previous one")
        .default(0)
        .argParser(parseWholeNumber),
    )
    .addOption(yesOption())
    .action(async (words: string[], flags: Flags & { readonly toRevision: number }) => {
      const session = await open(flags);
      const named = parseApplications(session, words, flags) ?? (await findApplicationOfService(session, words, flags));
      if (named === undefined) return undoRollout(session, words, flags.toRevision);
      return applications.undo(named, flags.toRevision);
    });
  addSteeringCommands(rollout, find, kinds);
  addPinCommands(rollout, find);
}

function addSteeringCommands(rollout: Command, find: FindRollouts, kinds: readonly KindCommands[]): void {
  namespacedCommand(rollout.command("approve").description("start the stage that is waiting for approval"))
    .argument("<object...>", "as in daemonset/web or app/notes")
    .action(async (words: string[], flags: Flags) => approveStages(await find(words, flags), kinds));
  namespacedCommand(
    rollout.command("pause").description("keep a workload's pods as they are while its template changes"),
  )
    .argument("<object...>", "as in deployment/web or app/notes")
    .action(async (words: string[], flags: Flags) => {
      for (const workload of await find(words, flags)) await setPaused(workload, true, kinds);
    });
  addBoardChoiceOptions(
    namespacedCommand(rollout.command("resume").description("let a paused workload roll out its changes")),
  )
    .argument("<object...>", "as in deployment/web or app/notes")
    .addOption(evenIfBusyOption("update"))
    .action(async (words: string[], flags: Flags & OverrideFlags) => {
      requireOverrideForBoards(flags);
      const workloads = await find(words, flags);
      for (const workload of workloads) await setPaused(workload, false, kinds);
      if (flags.evenIfBusy) await overrideBusyPods(workloads, flags);
    });
}

function addPinCommands(rollout: Command, find: FindRollouts): void {
  addBoardChoiceOptions(
    namespacedCommand(rollout.command("pin").description("keep boards on a revision, while the others are updated")),
  )
    .argument("<object...>", "as in daemonset/web or app/notes")
    .option(
      "--revision <n>",
      "the revision for these boards; by default, each keeps the one that it runs",
      parseWholeNumber,
    )
    .action(async (words: string[], flags: Flags & BoardChoice & { readonly revision?: number }) =>
      pinBoards(await find(words, flags), flags),
    );
  addBoardChoiceOptions(
    namespacedCommand(rollout.command("unpin").description("let pinned boards have the current revision again")),
  )
    .argument("<object...>", "as in daemonset/web or app/notes")
    .action(async (words: string[], flags: Flags & BoardChoice) => unpinBoards(await find(words, flags), flags));
}
