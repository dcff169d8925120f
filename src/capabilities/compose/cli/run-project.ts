/** Prepares a Compose project for `apply`, `diff` and `delete`, which then treat its objects like any others. */

import { nodeResource } from "../../../api/kinds/node.ts";
import { loadedImageName } from "../../../api/rules/images/pod-images.ts";
import type { CliActions } from "../../../cli/cli-actions.ts";
import type { ObjectSession } from "../../../cli/objects/object-session.ts";
import type { PlainObject } from "../../../cli/objects/plain-object.ts";
import { ApiClient } from "../../../client/api-client.ts";
import { contentVersion } from "../../../lib/content-version.ts";
import { messageOf, UsageError } from "../../../lib/errors.ts";
import { loadedImageResource } from "../../images/contract/loaded-image.ts";
import { adaptProjectToNamespace } from "../contract/convert/fit-project.ts";
import type { Build } from "../contract/convert/image.ts";
import { listOutdatedWorkloads } from "../contract/earlier-rules.ts";
import { projectKinds } from "../contract/is-compose.ts";
import { ComposeError } from "../contract/notes.ts";
import { parseWorkloads } from "../contract/workload-data.ts";
import type { ComposeActions, ComposeFlags } from "./compose-options.ts";
import { readLiveObjects } from "./live-objects.ts";
import type { ProjectPaths } from "./read-input.ts";
import { isFileOnDisk, printNotes, readProject } from "./read-project.ts";
import { deleteFailedRuns } from "./run-again.ts";
import { refuseDataLoss, warnOfOlderBoards, wouldReplacePods } from "./unkept-data.ts";

interface ProjectFlags extends ComposeFlags {
  readonly forceConflicts: boolean;
  readonly fieldManager: string;
  readonly selector?: string;
  /** Whether to build images. Otherwise the images already loaded are used. */
  readonly builds: boolean;
}

/**
 * Builds and loads the project's images. Returns its objects, and the flags that prune its removed services. `earlier`
 * lists the objects that the same command applies first.
 */
export async function prepareProject(
  session: ObjectSession,
  paths: ProjectPaths,
  flags: ProjectFlags,
  actions: CliActions & ComposeActions,
  earlier: readonly PlainObject[],
) {
  if (flags.selector !== undefined)
    throw new UsageError("-l does not select within a Compose file: give its services profiles");
  const client = new ApiClient(session.api);
  const project = await readProject(paths, flags, actions);
  // Convert first, to fail before minutes are spent on builds.
  let converted = project.convert();
  if (flags.board !== undefined && (await client.find(nodeResource, { name: flags.board })) === undefined)
    throw new UsageError(`there is no board ${flags.board}: see \`bramble get nodes\``);
  const live = await readLiveObjects(session, converted);
  const options = { live, earlier, isForced: flags.forceConflicts, force: "--force-conflicts", isFile: isFileOnDisk };
  converted = adaptProjectToNamespace(converted, options);
  const versions = new Map<string, string>();
  for (const build of project.builds) {
    if (flags.builds) await buildAndLoad(session, build, flags, actions);
    const loaded = await client.find(loadedImageResource, { name: loadedImageName(build.image) });
    if (loaded !== undefined) versions.set(build.service, contentVersion(loaded.spec.platforms));
  }
  if (versions.size > 0) converted = adaptProjectToNamespace(project.convert(versions), options);
  await refuseDataLoss(session, converted, flags);
  await warnOfOlderBoards(session);
  printNotes(converted, session.io);
  const objects = converted.objects.map(({ object }) => object);
  await announceRestarts(session, objects, live, flags.fieldManager);
  return {
    objects,
    prepare: (isPreview: boolean) => deleteFailedRuns(session, converted.namespace, objects, isPreview),
    pruning: { prune: true, all: false, selector: converted.selector, onlyKinds: [...projectKinds.keys()] },
  };
}

/** Names the services of an earlier release that the apply restarts, because the user may not have changed them. */
async function announceRestarts(
  session: ObjectSession,
  objects: readonly PlainObject[],
  live: readonly PlainObject[],
  fieldManager: string,
): Promise<void> {
  const restarted: string[] = [];
  for (const workload of parseWorkloads(objects)) {
    const isOutdated = listOutdatedWorkloads([workload.object], live).length > 0;
    if (isOutdated && (await wouldReplacePods(session, workload, fieldManager))) restarted.push(workload.service);
  }
  if (restarted.length > 0)
    session.io.err(
      `Warning: an earlier release applied this project, and this apply restarts ${restarted.join(", ")}: \`bramble diff\` shows why\n`,
    );
}

/** Lists the project's objects except claims and the namespace, so data stays as with `docker compose down`. */
export async function objectsToDelete(
  paths: ProjectPaths,
  flags: ComposeFlags,
  actions: CliActions & ComposeActions,
): Promise<PlainObject[]> {
  const { objects } = (await readProject(paths, flags, actions)).convert();
  return objects
    .map(({ object }) => object)
    .filter(({ kind }) => kind !== "Namespace" && kind !== "PersistentVolumeClaim")
    .toReversed();
}

async function buildAndLoad(
  session: ObjectSession,
  build: Build,
  flags: ComposeFlags,
  actions: CliActions & ComposeActions,
): Promise<void> {
  const { api, io } = session;
  const { items: nodes } = await new ApiClient(api).list(nodeResource);
  const [usual] = [...Map.groupBy(nodes, ({ status }) => status.nodeInfo.architecture)].sort(
    ([, one], [, other]) => other.length - one.length,
  );
  const platform = build.platform ?? `linux/${usual?.[0] ?? "arm64"}`;
  io.err(`Building ${build.image} for ${platform}\n`);
  await io.interruptible(async (signal) => {
    const args = [`--tag=${build.image}`, `--platform=${platform}`, ...build.args];
    await actions.buildImage(args, build.input, signal).catch((error: unknown) => {
      throw new ComposeError(build.at, `${build.image} cannot be built: ${messageOf(error)}`);
    });
    // Include the tag, so that a folder of the same name is not mistaken for the image.
    const tagged = /:[^/]*$/.test(build.image) ? build.image : `${build.image}:latest`;
    const { board: _, ...files } = flags;
    await actions.loadBuiltImage(session, files, tagged, signal);
  });
}
