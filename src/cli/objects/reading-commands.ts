/** Registers the commands that show objects. */

import { type Command, Option } from "commander";
import { listFacts } from "../answer.ts";
import type { FallBack } from "../local/without-fleet.ts";
import { createOutputOption, formatOption, textTable } from "../output.ts";
import { addConnectionOptions } from "../shared-options.ts";
import { parseApplications } from "./application-words.ts";
import type { describeObjects } from "./describe-command.ts";
import type { showEvents } from "./events-command.ts";
import { type GetFlags, getObjects, localPodNames } from "./get-command.ts";
import type { KindCommands } from "./kind-commands.ts";
import { type Flags, listOutputOption, namespacedCommand, type Open, selectorOption } from "./object-options.ts";
import { optionalDuration } from "./object-values.ts";
import { kindWords } from "./targets.ts";
import type { topPods } from "./top-command.ts";
import type { WaitFlags } from "./wait-command.ts";

export function addReadingCommands(
  program: Command,
  open: Open,
  fallBack: FallBack,
  loadKinds: () => Promise<readonly KindCommands[]>,
): void {
  namespacedCommand(program.command("get").alias("ls").description("show objects"), true)
    .argument(
      "<objects...>",
      "a kind, a kind and names, or KIND/NAME; `apps` lists applications, `runs NAME` a BoardJob's results",
    )
    .addOption(listOutputOption())
    .addOption(selectorOption())
    .option("--field-selector <fields>", "objects with these fields, as in spec.nodeName=b1")
    .option("--show-labels", "show the labels", false)
    .option("--no-headers", "omit the column headings")
    .option("-w, --watch", "keep showing changes", false)
    .option("--ignore-not-found", "do not fail if an object does not exist", false)
    .action(async (words: string[], flags: Flags & GetFlags) => {
      try {
        const session = await open(flags, kindWords(words));
        const [word = "", ...names] = words.length === 1 ? words.join().split("/") : words;
        const kinds = kindWords(words).every((each) => session.kinds.has(each)) ? [] : await loadKinds();
        const added = kinds.find(({ job }) => job?.resultsWord === word)?.job;
        if (added !== undefined) return await added.showResults(session, names, flags);
        const named = parseApplications(session, words, flags);
        if (named === undefined) await getObjects(session, words, flags);
        else await (await import("./get-applications.ts")).getApplications(named, flags);
      } catch (error) {
        const pods = localPodNames(words, flags);
        if (pods === undefined) throw error;
        await (await fallBack(error, flags)).list(pods, flags);
      }
    });
  namespacedCommand(program.command("describe").description("show objects in detail, with their events"), true)
    .argument("<objects...>", "a kind, a kind and names, KIND/NAME, or an application")
    .addOption(selectorOption())
    .addOption(new Option("--show-events <bool>", "show events").default(true).argParser((text) => text !== "false"))
    .action(async (words: string[], flags: Flags & Parameters<typeof describeObjects>[2]) =>
      (await import("./describe-command.ts")).describeObjects(await open(flags), words, flags, await loadKinds()),
    );
  namespacedCommand(program.command("events").description("show recent events"), true)
    .option("--for <object>", "events of this object, as in pod/web-0; app/NAME includes its pods")
    .addOption(
      new Option("--types <types>", "events of these types, as in Warning").argParser((text) => text.split(",")),
    )
    .option("-w, --watch", "keep showing new events", false)
    .addOption(formatOption())
    .action(async (flags: Flags & Parameters<typeof showEvents>[1]) =>
      (await import("./events-command.ts")).showEvents(await open(flags), flags),
    );
  addConnectionOptions(program.command("api-resources").description("show the kinds that the fleet serves"))
    .addOption(createOutputOption(["name", "json", "csv"]))
    .addOption(
      new Option("--verbs <verbs>", "only kinds that allow these, as in list,delete")
        .default([], "all kinds")
        .argParser((text) => text.split(",")),
    )
    .action(async (flags: Flags & { readonly output?: string; readonly verbs: readonly string[] }) => {
      const { kinds, io } = await open(flags);
      const shown = kinds.preferredKinds(flags.verbs);
      if (flags.output === "name") {
        for (const { plural, group } of shown) io.out(`${plural}${group === "" ? "" : `.${group}`}\n`);
        return;
      }
      const items = listFacts(
        shown,
        { name: ({ plural }) => plural },
        "shortNames",
        { apiVersion: ({ group, version }) => (group === "" ? version : `${group}/${version}`) },
        "namespaced",
        "kind",
      );
      const rows = items.rows.map((row) => Object.values(row).map(String));
      await io.show({ text: textTable([items.columns.map((name) => name.toUpperCase()), ...rows]), items });
    });
  addConnectionOptions(program.command("explain").description("show the fields of a kind"))
    .argument("<field>", "a kind, or the path of a field, as in deployment.spec.strategy")
    .action(async (path: string, flags: Flags) =>
      (await import("./explain-command.ts")).explainField(await open(flags), path),
    );
  namespacedCommand(program.command("wait").description("wait until objects have a condition, or are gone"))
    .argument("<objects...>", "a kind and names, KIND/NAME, or app/NAME for its workloads")
    .requiredOption("--for <state>", "condition=NAME, condition=NAME=VALUE, or delete")
    .addOption(selectorOption())
    .option("--all", "all objects of the kind", false)
    .addOption(
      new Option("--timeout <duration>", "give up after this long; 0 checks once")
        .default(30_000, "30s")
        .argParser(optionalDuration("--timeout")),
    )
    .action(async (words: string[], flags: Flags & WaitFlags) =>
      (await import("./wait-command.ts")).waitForObjects(await open(flags), words, flags),
    );
  const top = program.command("top").description("show the CPU and memory use of boards and pods");
  namespacedCommand(
    top.command("node").aliases(["nodes", "board", "boards"]).description("show the CPU and memory use of boards"),
  )
    .argument("[name]")
    .addOption(formatOption())
    .action(async (name: string | undefined, flags: Flags) =>
      (await import("./top-command.ts")).topNodes(await open(flags), name),
    );
  namespacedCommand(top.command("pod").alias("pods").description("show the CPU and memory use of pods"), true)
    .argument("[name]", "a pod, or app/NAME")
    .addOption(selectorOption())
    .option("--containers", "show each container separately", false)
    .addOption(formatOption())
    .action(async (name: string | undefined, flags: Flags & Parameters<typeof topPods>[1]) =>
      (await import("./top-command.ts")).topPods(await open(flags), { ...flags, ...(name !== undefined && { name }) }),
    );
}
