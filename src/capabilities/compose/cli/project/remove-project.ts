/** `bramble compose down`: deletes a project's objects by their label. Its claims stay, unless `--volumes` is given. */

import { pathOfObject } from "#api/api-path.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { mergePatch, readObject } from "#api/requests/plain-objects.ts";
import { projectNameFromKey } from "#api/rules/applications/application-ref.ts";
import { isBoardClaim } from "#api/rules/applications/board-claim.ts";
import { planPrune } from "#api/rules/manifests/plan-prune.ts";
import { ownBoardOf, perBoardVolumeOf, summarizeClaims } from "#api/rules/volumes/per-board-claims.ts";
import { deviceResource } from "#capabilities/devices/contract/device.ts";
import { describeWayBack } from "#capabilities/volumes/contract/restore-command.ts";
import { warnBeforeDeletingClaims } from "#capabilities/volumes/contract/trash-space.ts";
import type { CliActions } from "#cli/cli-actions.ts";
import { deleteObjects } from "#cli/objects/delete-command.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import type { PlainObject } from "#cli/objects/plain-object.ts";
import { readFormerFolder } from "#migrations/contract/former-folders.ts";
import { appNameLabel, projectLabel } from "../../contract/annotations.ts";
import { ignoreForbidden, listKind } from "../../contract/apply/live-objects.ts";
import { readImageVolumeRecord } from "../../contract/image-volumes.ts";
import { projectKinds } from "../../contract/is-compose.ts";
import { isEntryOf, isProjectObject, readProjectSpec } from "../../contract/seal-project.ts";
import { externalAnnotation, isClaimUsedBy, readConvertedName } from "../../contract/separate-project.ts";
import { type DataWorkload, isClaimObject, parseWorkloads, workloadKinds } from "../../contract/workload-data.ts";
import type { ComposeActions } from "../compose-options.ts";
import { findKeptSecret } from "../keep-project.ts";
import { readProject } from "../read-project.ts";
import { type EndFlags, listPodsToEnd, waitUntilEnded } from "./end-pods.ts";
import {
  chooseWorkloads,
  findProject,
  findProjectPaths,
  type LiveProject,
  type ProjectChoice,
} from "./find-project.ts";
import { warnOfSharedPods } from "./steer-services.ts";

interface DownFlags extends ProjectChoice, EndFlags {
  readonly volumes?: boolean;
  readonly dryRun?: boolean;
}

export async function removeProject(
  session: ObjectSession,
  flags: DownFlags,
  actions: CliActions & ComposeActions,
): Promise<void> {
  const { names, dryRun = false } = flags;
  const project = await findProject(session, flags, actions);
  const isWhole = names.length === 0;
  const workloads = isWhole ? parseWorkloads(project.objects) : chooseWorkloads(project, names);
  const isOfService = ({ metadata }: PlainObject) =>
    isWhole || workloads.some(({ service }) => service === metadata.labels?.[appNameLabel]);
  const listed = await listOtherObjects(session, project);
  const stored = listed.find(isProjectObject);
  const others = listed.filter((object) => object !== stored && isOfService(object));
  if (isWhole) others.push(...(await findKeptSecret(session, project)));
  const isLast = workloads.length === parseWorkloads(project.objects).length;
  const last = stored !== undefined && isLast ? [stored] : [];
  const claims = project.objects
    .filter(isClaimObject)
    .filter((claim) => isOfService(claim) || isClaimUsedBy(claim, workloads));
  if (workloads.length + others.length + claims.length + last.length === 0) {
    session.io.err(`Warning: the fleet has no project ${project.name}: see \`bramble compose ls --all\`\n`);
    return;
  }
  const volumes = flags.volumes
    ? await chooseVolumes(session, project, { claims, workloads }, () => listOwnVolumes(project, flags, actions))
    : [];
  const volumeNames = volumes.flatMap(
    (claim) => persistentVolumeClaimResource.schema.safeParse(claim).data?.spec.volumeName ?? [],
  );
  if (!dryRun) await warnBeforeDeletingClaims(session, volumeNames);
  const pods = await listPodsToEnd(session, workloads, flags);
  warnOfSharedPods(session, workloads, names);
  if (flags.volumes) warnOfFormerFolders(session, pods);
  await actions.warnOfSource(
    session,
    workloads.map(({ object }) => object),
  );
  const remove = async (objects: readonly PlainObject[]) => {
    const options = {
      all: false,
      cascade: "background",
      force: false,
      wait: false,
      ignoreNotFound: true,
      dryRun,
    } as const;
    if (objects.length > 0) await deleteObjects(session, [], objects, options);
  };
  if (stored !== undefined && !isLast && !dryRun) await removeEntries(session, stored, workloads);
  await remove(workloads.map(({ object }) => object));
  // The pods keep their names, files and isolation until they have ended.
  await waitUntilEnded(session, workloads, dryRun ? [] : pods, flags);
  await remove([...others, ...volumes, ...last]);
  const kept = summarizeClaims(
    claims.filter((claim) => !volumes.includes(claim) && !isBoardClaim(claim.metadata.name)),
  );
  if (kept.length > 0) session.io.out(`The data stays in these claims of ${project.namespace}: ${kept.join(", ")}\n`);
  if (isWhole && !dryRun && volumes.length > 0)
    session.io.out(`${describeWayBack({ name: projectNameFromKey(project.key), namespace: project.namespace })}\n`);
}

/** The Project makes no revision while it lists a workload that is missing. The next apply may overwrite this manager. */
async function removeEntries({ request }: ObjectSession, project: PlainObject, workloads: readonly DataWorkload[]) {
  const path = pathOfObject(project);
  const services = readProjectSpec(await readObject(request, path)).services.filter(
    (entry) => !workloads.some(({ object }) => isEntryOf(entry, object)),
  );
  await mergePatch(request, path, { spec: { services } }, { fieldManager: "bramble-patch" });
}

/** A folder that no claim has taken over yet cannot be deleted from here. */
function warnOfFormerFolders({ io }: ObjectSession, pods: readonly Pod[]): void {
  for (const { metadata, spec } of pods)
    for (const volume of spec.volumes?.filter((each) => readFormerFolder(each, metadata.namespace ?? "")) ?? [])
      io.err(
        `Warning: ${volume.hostPath?.path} stays on ${spec.nodeName}, because it is no claim yet: remove it there, or the next \`up\` uses it again\n`,
      );
}

/** Lists the project's objects other than workloads and claims. */
async function listOtherObjects(session: ObjectSession, { namespace, key }: LiveProject): Promise<PlainObject[]> {
  const found: PlainObject[] = [];
  for (const kind of projectKinds.filter((each) => !workloadKinds.has(each))) {
    const items = await ignoreForbidden(listKind(session, kind, namespace, `${projectLabel}=${key}`));
    // Devices have no namespace. A user of one namespace could not have created any.
    if (items === undefined && kind !== "Device")
      session.io.err(`Warning: objects of the kind ${kind} are not deleted, because you may not list them\n`);
    found.push(...(items ?? []).filter((object) => kind !== "Device" || isDeviceOf(object, namespace)));
  }
  return planPrune(
    found.map((live) => ({ live })),
    new Set(),
  ).remove.map(({ live }) => live);
}

/** The label is not enough: a namespace's user can give a workload the label of another namespace's project. */
function isDeviceOf(device: PlainObject, namespace: string): boolean {
  return deviceResource.schema.parse(device).spec.namespaces.includes(namespace);
}

interface Removal {
  readonly claims: readonly PlainObject[];
  readonly workloads: readonly DataWorkload[];
}

/** Chooses the claims that `--volumes` deletes. As with Docker, folders, external volumes and volumes in use stay. */
async function chooseVolumes(
  session: ObjectSession,
  { namespace }: LiveProject,
  { claims, workloads }: Removal,
  listOwn: () => Promise<readonly string[]>,
): Promise<readonly PlainObject[]> {
  const lists = await Promise.all(Array.from(workloadKinds.keys(), (kind) => listKind(session, kind, namespace)));
  const staying = parseWorkloads(lists.flat()).filter(
    ({ object }) => !workloads.some((each) => each.object.metadata.uid === object.metadata.uid),
  );
  const unused = claims.filter((claim) => !isClaimUsedBy(claim, staying) && !isFolder(claim));
  // If a claim does not record whether its volume is external, only the file has that.
  const isUnknown = (claim: PlainObject) =>
    claim.metadata.annotations?.[externalAnnotation] === undefined &&
    (readImageVolumeRecord(claim) ?? ownBoardOf(claim)) === undefined;
  const own = unused.some(isUnknown) ? await listOwn() : [];
  return unused.filter((claim) =>
    isUnknown(claim) ? own.includes(readConvertedName(claim)) : !claim.metadata.annotations?.[externalAnnotation],
  );
}

/** Whether the claim stands for a folder of the project. The volume of a global service may have the project's name in front. */
function isFolder(claim: PlainObject): boolean {
  return /(^|\.)folder-/.test(perBoardVolumeOf(claim) ?? readConvertedName(claim));
}

/** Lists the claims that the project's Compose file has, except external ones. Without that file, it lists none. */
async function listOwnVolumes({ namespace, key }: LiveProject, flags: DownFlags, actions: CliActions & ComposeActions) {
  const paths = flags.projectName && flags.file === undefined ? undefined : findProjectPaths(flags);
  const converted = paths && (await readProject(paths, { ...flags, namespace }, actions)).convert();
  if (converted?.key !== key) return [];
  const names = converted.objects.flatMap(({ object }) => (isClaimObject(object) && object.metadata.name) || []);
  return names.filter((name) => converted.shared.get(name)?.isExternal !== true);
}
