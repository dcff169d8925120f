/** Registers the commands that scale workloads, and that suspend and resume applications, CronJobs and Jobs. */

import { type Command, Option } from "commander";
import { type ApplicationCommands, parseApplications, yesOption } from "./application-words.ts";
import { type KindCommands, nameScheduledKinds } from "./kind-commands.ts";
import { type Flags, namespacedCommand, type Open } from "./object-options.ts";
import { parseWholeNumber } from "./object-values.ts";
import type { AutoscaleFlags, ScaleFlags } from "./scale-command.ts";

export function addWorkloadCommands(
  program: Command,
  open: Open,
  kinds: readonly KindCommands[],
  applications?: ApplicationCommands,
): void {
  namespacedCommand(program.command("scale").description("set the number of a workload's pods"))
    .argument("<objects...>", "as in app/notes or deployment/web")
    .addOption(new Option("--replicas <n>", "number of pods").argParser(parseWholeNumber).makeOptionMandatory())
    .action(async (words: string[], flags: Flags & ScaleFlags) =>
      (await import("./scale-command.ts")).scaleWorkloads(await open(flags), words, flags),
    );
  namespacedCommand(program.command("autoscale").description("let the fleet choose the number of a workload's pods"))
    .argument("<object...>", "as in app/notes or deployment/web")
    .addOption(new Option("--min <n>", "lowest number of pods; by default 1").argParser(parseWholeNumber))
    .addOption(new Option("--max <n>", "highest number of pods").argParser(parseWholeNumber).makeOptionMandatory())
    .addOption(
      new Option(
        "--cpu-percent <n>",
        "average CPU use to aim for, in % of what the pods request; by default 80",
      ).argParser(parseWholeNumber),
    )
    .option("--name <name>", "name of the HorizontalPodAutoscaler; by default the workload's")
    .action(async (words: string[], flags: Flags & AutoscaleFlags) =>
      (await import("./scale-command.ts")).autoscaleWorkload(await open(flags), words, flags),
    );
  const scheduled = nameScheduledKinds(kinds);
  for (const [word, description] of [
    ["suspend", `stop an application or a Job, or start no more runs of a ${scheduled}, until it is resumed`],
    ["resume", `start a stopped application, or let a suspended Job, ${scheduled} continue`],
  ] as const) {
    const command = namespacedCommand(program.command(word).description(description))
      .argument("<objects...>", "as in app/notes or cronjob/backup")
      .action(async (words: string[], flags: Flags) => {
        const session = await open(flags);
        const named = parseApplications(session, words, flags);
        if (named && applications) return applications.setStopped(named, word === "suspend");
        await (await import("./job-commands.ts")).setSuspended(session, words, word === "suspend", kinds);
      });
    if (word === "suspend") command.addOption(yesOption());
  }
}
