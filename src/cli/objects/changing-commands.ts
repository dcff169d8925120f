/** Registers the commands that change objects. */

import { type Command, Option } from "commander";
import { UsageError } from "#lib/errors.ts";
import type { CliExtension } from "../command-set.ts";
import { type DeleteApplicationFlags, parseApplications, yesOption } from "./application-words.ts";
import type { ApplyFlags } from "./apply-command.ts";
import { diffObjects } from "./diff-command.ts";
import { ExitCode, failedCode, givesVerdict } from "./exit-code.ts";
import type { FileFlags, InputFormat } from "./input-format.ts";
import type { labelOrAnnotate, Mark } from "./mark-commands.ts";
import {
  dryRunOption,
  type Flags,
  graceOption,
  namespacedCommand,
  type Open,
  outputOption,
  selectorOption,
} from "./object-options.ts";

type DeleteFileFlags = Omit<FileFlags, "filename"> & Partial<FileFlags>;

export function addChangingCommands(
  program: Command,
  open: Open,
  input: InputFormat,
  {
    applyStep: step,
    applications,
    beforeDeletion,
  }: Pick<CliExtension, "applyStep" | "applications" | "beforeDeletion">,
): void {
  addManifestOptions(program.command("apply").description(`create or update objects from ${input.files}`), input)
    .addOption(dryRunOption())
    .addOption(outputOption())
    .action(async (flags: Flags & FileFlags & ApplyFlags) => {
      const session = await open(flags);
      const beforeObject = await step?.(session, flags.dryRun);
      for (const batch of await input.batches(session, { ...flags, isPreview: flags.dryRun }))
        await (await import("./apply-command.ts")).applyBatch(
          session,
          { ...batch, beforeObject, retire: input.retire },
          flags,
        );
    });
  addManifestOptions(
    program.command("diff").description("show what apply would change; exit with 1 if anything would"),
    input,
  )
    .setOptionValue(givesVerdict, true)
    .action(async (flags: Flags & FileFlags & Parameters<typeof diffObjects>[2]) => {
      const session = await open(flags);
      let differs = false;
      for (const batch of await input.batches(session, { ...flags, isPreview: true })) {
        await batch.prepare?.(true);
        differs = (await diffObjects(session, { ...batch, retire: input.retire }, flags)) || differs;
      }
      if (differs) throw new ExitCode(failedCode, "");
    });
  input
    .addOptions(
      namespacedCommand(
        program.command("delete").alias("rm").description("delete objects, and wait until they are gone"),
        true,
      ),
    )
    .argument("[objects...]", "a kind and names, or KIND/NAME; app/NAME is a whole application")
    .option("-f, --filename <files...>", "delete the objects in these manifests")
    .option("-R, --recursive", "include subdirectories", false)
    .addOption(selectorOption())
    .option("--all", "all objects of the kind", false)
    .addOption(graceOption())
    .addOption(
      new Option("--cascade <how>", "how to treat the objects that these own")
        .choices(["background", "foreground", "orphan"])
        .default("background"),
    )
    .option("--force", "delete at once, without waiting for the board", false)
    .addOption(
      new Option("--wait <bool>", "wait until the objects are gone")
        .default(true)
        .argParser((text) => text !== "false"),
    )
    .option("--ignore-not-found", "do not fail if an object does not exist", false)
    .addOption(dryRunOption())
    .addOption(new Option("--data <fate>", "for an application: what happens to its claims").choices(["keep", "trash"]))
    .addOption(yesOption())
    .action(async (words: string[], flags: Flags & DeleteFileFlags & DeleteApplicationFlags) => {
      const { filename = [], kustomize } = flags;
      const session = await open(flags);
      const hasFiles = filename.length > 0 || kustomize !== undefined;
      const named = hasFiles ? undefined : parseApplications(session, words, flags);
      if (named && applications) return applications.delete(named, flags);
      if (flags.data !== undefined) throw new UsageError("--data is only for an application, as in `delete app/notes`");
      const { objects, ignoreNotFound } = hasFiles
        ? await input.toDelete(session, { ...flags, filename })
        : { objects: [], ignoreNotFound: false };
      const { deleteObjects } = await import("./delete-command.ts");
      await deleteObjects(
        session,
        words,
        objects,
        { ...flags, ...(ignoreNotFound && { ignoreNotFound }) },
        beforeDeletion,
      );
    });
  for (const [word, mark] of [
    ["label", "labels"],
    ["annotate", "annotations"],
  ] as const satisfies [string, Mark][]) {
    namespacedCommand(program.command(word).description(`set ${mark} with KEY=VALUE, or remove them with KEY-`))
      .argument("<words...>", "objects, or app/NAME for its workloads; then changes")
      .option("--overwrite", "replace existing values", false)
      .addOption(selectorOption())
      .option("--all", "all objects of the kind", false)
      .addOption(dryRunOption())
      .action(async (words: string[], flags: Flags & Parameters<typeof labelOrAnnotate>[3]) =>
        (await import("./mark-commands.ts")).labelOrAnnotate(await open(flags), mark, words, flags),
      );
  }
}

/** Adds the options that `apply` and `diff` share, so that one command line works for both. */
function addManifestOptions(command: Command, input: InputFormat): Command {
  return input
    .addOptions(namespacedCommand(command))
    .addOption(
      new Option("-f, --filename <files...>", `${input.files}: files, directories, or - for standard input`).default(
        [],
        "none",
      ),
    )
    .option("-R, --recursive", "include subdirectories", false)
    .option("--server-side", "always on; accepted as in kubectl", true)
    .option("--force-conflicts", "take over fields that other managers have set", false)
    .option("--field-manager <name>", "name of the manager that sets the fields", "bramble")
    .addOption(selectorOption())
    .option(
      "--prune",
      "delete objects that were applied earlier and are no longer in the manifests; needs -l or --all",
      false,
    )
    .option(
      "--all",
      "with --prune: prune objects regardless of their labels, in the namespaces of the manifests",
      false,
    );
}
