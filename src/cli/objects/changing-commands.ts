/** Registers the commands that change objects. */

import { type Command, Option } from "commander";
import { type ComposeFlags, composeOptions } from "../../capabilities/compose/cli/compose-options.ts";
import { UsageError } from "../../lib/errors.ts";
import type { CliActions } from "../cli-actions.ts";
import { applyObjects } from "./apply-command.ts";
import { deleteObjects } from "./delete-command.ts";
import { diffFailed, diffObjects, withDiffStatus } from "./diff-command.ts";
import { ExitCode } from "./exit-code.ts";
import type { PruneFlags } from "./find-pruned.ts";
import { readInput } from "./manifests.ts";
import { type Mark, markObjects } from "./mark-commands.ts";
import {
  dryRunOption,
  type Flags,
  graceOption,
  namespacedCommand,
  type Open,
  outputOption,
  selectorOption,
} from "./object-options.ts";
import type { ObjectSession } from "./object-session.ts";
import { naturalValue, optionalDuration } from "./object-values.ts";
import type { PlainObject } from "./plain-object.ts";
import { approveStage, restartRollout, rolloutHistory, setPaused, undoRollout } from "./rollout-commands.ts";
import { rolloutStatus } from "./rollout-status.ts";

export function addChangingCommands(program: Command, open: Open, actions: CliActions): void {
  manifestsCommand(program.command("apply").description("create or update objects from manifests or Compose files"))
    .addOption(dryRunOption())
    .addOption(outputOption())
    .option("--no-build", "Compose: build no images, and use the loaded ones")
    .action(async (given: Flags & ManifestFlags & Parameters<typeof applyObjects>[2]) => {
      const session = await open(given);
      const flags = serverDryRun(given);
      const builds = given["build"] !== false && !flags.dryRun;
      for (const { objects, pruning } of await batchesOf(session, { ...flags, builds }, actions))
        await applyObjects(session, objects, { ...flags, ...pruning });
    });
  manifestsCommand(program.command("diff").description("show what apply would change; exit with 1 if anything would"))
    .exitOverride((error) => {
      throw error.exitCode === 0 ? error : new ExitCode(diffFailed, "");
    })
    .action((flags: Flags & ManifestFlags & Parameters<typeof diffObjects>[2]) =>
      withDiffStatus(async () => {
        const session = await open(flags);
        let differs = false;
        for (const { objects, pruning } of await batchesOf(session, { ...flags, builds: false }, actions))
          differs = (await diffObjects(session, objects, { ...flags, ...pruning })) || differs;
        return differs;
      }),
    );
  composeOptions(
    namespacedCommand(program.command("delete").description("delete objects, and wait until they are gone"), true),
  )
    .argument("[objects...]", "a kind and names, or KIND/NAME")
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
    .action(async (words: string[], flags: Flags & ManifestFlags & Parameters<typeof deleteObjects>[3]) => {
      const { manifests, projects } =
        flags.filename === undefined ? { manifests: [], projects: [] } : readInput(flags.filename, flags);
      for (const project of projects) {
        const { objectsToDelete } = await import("../../capabilities/compose/cli/run-project.ts");
        manifests.push(...(await objectsToDelete(project, flags, actions)));
      }
      await deleteObjects(await open(flags), words, manifests, {
        ...serverDryRun(flags),
        ...(projects.length > 0 && { ignoreNotFound: true }),
      });
    });
  for (const [word, mark] of [
    ["label", "labels"],
    ["annotate", "annotations"],
  ] as const satisfies [string, Mark][]) {
    namespacedCommand(program.command(word).description(`set ${mark} with KEY=VALUE, or remove them with KEY-`))
      .argument("<words...>", "objects, then changes")
      .option("--overwrite", "replace existing values", false)
      .addOption(selectorOption())
      .option("--all", "all objects of the kind", false)
      .addOption(dryRunOption())
      .action(async (words: string[], flags: Flags & Parameters<typeof markObjects>[3]) =>
        markObjects(await open(flags), mark, words, serverDryRun(flags)),
      );
  }
}

/** `diff` takes the options of `apply`, so that one command line serves both. */
function manifestsCommand(command: Command): Command {
  return composeOptions(namespacedCommand(command))
    .requiredOption(
      "-f, --filename <files...>",
      "manifests or Compose files: files, directories, or - for standard input",
    )
    .option("-R, --recursive", "include subdirectories", false)
    .option("--server-side", "always on; accepted as in kubectl", true)
    .option("--force-conflicts", "take over fields that other managers have set", false)
    .option("--field-manager <name>", "name of the manager that sets the fields", "bramble")
    .addOption(selectorOption())
    .option("--prune", "delete objects that were applied earlier and have left the manifests; needs -l or --all", false)
    .option("--all", "with --prune: whatever their labels, in the namespaces of the manifests", false);
}

interface Batch {
  readonly objects: readonly PlainObject[];
  readonly pruning?: Partial<PruneFlags>;
}

/** The manifests, and then each Compose project, which prunes its own objects. */
async function batchesOf(
  session: ObjectSession,
  flags: ManifestFlags & PruneFlags & { readonly forceConflicts: boolean; readonly builds: boolean },
  actions: CliActions,
): Promise<readonly Batch[]> {
  const { manifests, projects } = readInput(flags.filename ?? [], flags);
  if (flags.prune && manifests.length > 0 && projects.length > 0)
    throw new UsageError("--prune cannot tell manifests from the objects of Compose files: apply them separately");
  const batches: Batch[] = manifests.length > 0 ? [{ objects: manifests }] : [];
  for (const project of projects) {
    const { prepareProject } = await import("../../capabilities/compose/cli/run-project.ts");
    const earlier = batches.flatMap(({ objects }) => objects);
    batches.push(await prepareProject(session, project, flags, actions, earlier));
  }
  return batches;
}

interface ManifestFlags extends ComposeFlags {
  readonly filename?: readonly string[];
  readonly recursive: boolean;
}

/** Commander gives the word after `--dry-run`, or true. */
function serverDryRun<T extends { readonly dryRun: unknown }>(flags: T): T & { readonly dryRun: boolean } {
  return { ...flags, dryRun: flags.dryRun !== false && flags.dryRun !== "none" };
}

export function addRolloutCommands(program: Command, open: Open): void {
  const rollout = program.command("rollout").description("follow, steer or undo a workload's rollout");
  namespacedCommand(
    rollout
      .command("status")
      .description("follow a rollout board by board, until it is complete on every reachable one"),
  )
    .argument("<object...>", "as in daemonset/web")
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
    .action(async (words: string[], flags: Flags & { readonly watch: boolean; readonly timeout: number }) =>
      rolloutStatus(await open(flags), words, { watch: flags.watch, timeoutMs: flags.timeout }),
    );
  namespacedCommand(rollout.command("restart").description("replace all pods, with the same template"))
    .argument("<object...>")
    .action(async (words: string[], flags: Flags) => restartRollout(await open(flags), words));
  namespacedCommand(rollout.command("history").description("show the revisions to which a workload can return"))
    .argument("<object...>")
    .action(async (words: string[], flags: Flags) => rolloutHistory(await open(flags), words));
  namespacedCommand(rollout.command("undo").description("return to an earlier revision"))
    .argument("<object...>")
    .addOption(
      new Option("--to-revision <n>", "revision to return to; 0 for the previous one")
        .default(0)
        .argParser(naturalValue),
    )
    .action(async (words: string[], flags: Flags & { readonly toRevision: number }) =>
      undoRollout(await open(flags), words, flags.toRevision),
    );
  namespacedCommand(rollout.command("approve").description("let the stage begin that waits for a person"))
    .argument("<object...>", "as in daemonset/web")
    .action(async (words: string[], flags: Flags) => approveStage(await open(flags), words));
  for (const [word, description] of [
    ["pause", "keep a workload's pods as they are while its template changes"],
    ["resume", "let a paused workload roll out its changes"],
  ] as const) {
    namespacedCommand(rollout.command(word).description(description))
      .argument("<object...>", "as in deployment/web")
      .action(async (words: string[], flags: Flags) => setPaused(await open(flags), words, word === "pause"));
  }
}
