/** Prepares a Compose project for `apply`, `diff` and `delete`, which then treat its objects like any others. */

import { dirname, resolve } from "node:path";
import { nodeResource } from "#api/kinds/node.ts";
import { fullImageName } from "#api/rules/images/image-name.ts";
import { loadedImageName } from "#api/rules/images/pod-images.ts";
import { withoutServerWarnings } from "#api/typed-requests.ts";
import { loadedImageResource } from "#capabilities/images/contract/loaded-image.ts";
import type { CliActions } from "#cli/cli-actions.ts";
import type { Batch } from "#cli/objects/input-format.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import type { PlainObject } from "#cli/objects/plain-object.ts";
import { ApiClient } from "#client/api-client.ts";
import { contentVersion } from "#lib/content-version.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import { withSalt } from "../contract/apply/choose-salt.ts";
import { fetchLiveObjects } from "../contract/apply/live-objects.ts";
import { nameServices, planProject } from "../contract/apply/plan-project.ts";
import type { Build } from "../contract/convert/image.ts";
import type { ServiceChoice } from "../contract/convert/some-services.ts";
import { ComposeError } from "../contract/notes.ts";
import { findSalt } from "../contract/salt-content.ts";
import { readProjectLabel } from "../contract/workload-data.ts";
import type { ComposeActions, ComposeFlags } from "./compose-options.ts";
import { findKeptSecret } from "./keep-project.ts";
import type { ProjectPaths } from "./read-input.ts";
import { isFileOnDisk, printNotes, readProject } from "./read-project.ts";

interface ProjectFlags extends ComposeFlags {
  readonly forceConflicts: boolean;
  readonly fieldManager: string;
  readonly selector?: string;
  readonly message?: string;
  readonly isBrief?: boolean;
  /** Whether to build images. Otherwise the images already loaded are used. */
  readonly builds: boolean;
  readonly only?: ServiceChoice | undefined;
}

/**
 * Builds and loads the project's images. Returns its objects, and the steps around their apply. `earlier`
 * lists the objects that the same command applies first.
 */
export async function prepareProject(
  session: ObjectSession,
  paths: ProjectPaths,
  flags: ProjectFlags,
  actions: CliActions & ComposeActions,
  earlier: readonly PlainObject[],
): Promise<Batch> {
  if (flags.selector !== undefined)
    throw new UsageError("-l does not select within a Compose file: give its services profiles");
  const client = new ApiClient(session.api);
  const project = await readProject(paths, flags, actions);
  if (flags.board !== undefined && (await client.find(nodeResource, { name: flags.board })) === undefined)
    throw new UsageError(`there is no board ${flags.board}: see \`bramble get boards\``);
  const build = async () => {
    const { builds, builtImages } = project;
    for (const each of flags.builds ? builds : []) await buildAndLoad(session, each, builtImages, flags, actions);
    // Read after the last build, because several services may build the same image.
    const versions = new Map<string, string>();
    for (const image of builtImages) {
      const loaded = await client.find(loadedImageResource, { name: loadedImageName(image) });
      if (loaded !== undefined) versions.set(image, contentVersion(loaded.spec.platforms));
    }
    return versions;
  };
  const quiet = withoutServerWarnings(session);
  const { converted, workloads, ...steps } = await planProject(quiet, project, {
    earlier,
    isForced: flags.forceConflicts,
    force: "--force-conflicts",
    isFile: isFileOnDisk,
    fieldManager: flags.fieldManager,
    only: flags.only,
    isBrief: flags.isBrief,
    description:
      flags.message ?? (paths.input ? undefined : await actions.describeCommit(dirname(resolve(paths.paths[0])))),
    namespaceAdvice: `name one of yours, as in -n ${session.namespace}`,
    build,
  });
  printNotes(converted, session.io);
  await actions.warnOfSource(session, workloads);
  return { objects: converted.objects.map(({ object }) => object), ...steps };
}

/** Lists the file's objects that the project has, except claims and the namespace: data stays as with `docker compose down`. */
export async function objectsToDelete(
  session: ObjectSession,
  paths: ProjectPaths,
  flags: ComposeFlags,
  actions: CliActions & ComposeActions,
): Promise<PlainObject[]> {
  const project = await readProject(paths, flags, actions);
  const { named, live: before } = await nameServices(session, project, { earlier: [], isForced: false });
  const converted = await withSalt(named, findSalt(named.key, before));
  const objects = converted.objects
    .map(({ object }) => object)
    .filter(({ kind }) => kind !== "Namespace" && kind !== "PersistentVolumeClaim")
    .toReversed();
  const live = await fetchLiveObjects(session, objects);
  await actions.warnOfSource(session, live);
  const isForeign = ({ kind, metadata }: PlainObject) =>
    live.some(
      (each) => each.kind === kind && each.metadata.name === metadata.name && readProjectLabel(each) !== converted.key,
    );
  return [...objects.filter((object) => !isForeign(object)), ...(await findKeptSecret(session, converted))];
}

/** Loads only the names in `used`. The others are meant for a registry, and would pile up in the fleet. */
async function buildAndLoad(
  session: ObjectSession,
  build: Build,
  used: readonly string[],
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
    const names = [build.image, ...build.tags];
    const args = [...names.map((name) => `--tag=${name}`), `--platform=${platform}`, ...build.args];
    await actions.buildImage(args, build.input, signal).catch((error: unknown) => {
      throw new ComposeError(build.at, `${build.image} cannot be built: ${messageOf(error)}`);
    });
    const { board: _, ...files } = flags;
    // Include the tag, so that a folder of the same name is not mistaken for the image.
    for (const name of names.filter((each) => used.includes(fullImageName(each))))
      await actions.loadBuiltImage(session, files, /:[^/]*$/.test(name) ? name : `${name}:latest`, signal);
  });
}
