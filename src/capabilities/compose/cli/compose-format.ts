/** Lets `apply`, `diff` and `delete` read Compose files beside manifests. The converter is loaded for the first project. */
import type { CliActions } from "#cli/cli-actions.ts";
import type { Batch, BatchFlags, InputFormat } from "#cli/objects/input-format.ts";
import { UsageError } from "#lib/errors.ts";
import { addComposeOptions, type ComposeActions } from "./compose-options.ts";
import { readInput } from "./read-input.ts";

export function composeFormat(actions: CliActions & ComposeActions): InputFormat {
  return {
    files: "manifests or Compose files",
    addOptions: addComposeOptions,
    /** One batch for the manifests, then one per project, because each project prunes its own objects. */
    async batches(session, flags: BatchFlags & { readonly build?: boolean }) {
      const { manifests, projects, warnings } = await readInput(flags.filename, flags, actions);
      for (const warning of warnings) session.io.err(`Warning: ${warning}\n`);
      if (flags.prune && manifests.length > 0 && projects.length > 0)
        throw new UsageError("--prune cannot tell manifests from the objects of Compose files: apply them separately");
      const builds = flags.build !== false && !flags.isPreview;
      const batches: Batch[] = manifests.length > 0 ? [{ objects: manifests }] : [];
      for (const project of projects) {
        const { prepareProject } = await import("./run-project.ts");
        const earlier = batches.flatMap(({ objects }) => objects);
        batches.push(await prepareProject(session, project, { ...flags, builds }, actions, earlier));
      }
      return batches;
    },
    async retire({ request, io }, { leftovers, applied }, isPreview) {
      const { divideLeftovers, retireLeftovers } = await import("../contract/apply/leftovers.ts");
      const divided = await divideLeftovers(request, leftovers, applied, io.err);
      if (!isPreview) await retireLeftovers(request, divided);
      return divided.remove;
    },
    async toDelete(session, flags) {
      const { manifests, projects } = await readInput(flags.filename, flags, actions);
      for (const project of projects) {
        const { objectsToDelete } = await import("./run-project.ts");
        manifests.push(...(await objectsToDelete(session, project, flags, actions)));
      }
      return { objects: manifests, ignoreNotFound: projects.length > 0 };
    },
  };
}
