/** Holds back a revision whose objects are missing only because their file is no longer read as a manifest. Pure. */

import type { AppliedObject, ManifestSource } from "../contract/manifest-source.ts";
import type { Snapshot } from "./ports.ts";

/** Describes the objects that the revision may have lost by accident, and the cause; undefined if there are none. */
export function describeLostObjects(snapshot: Snapshot, source: ManifestSource): string | undefined {
  const cause = findUnreadFile(snapshot, source.status);
  const [first, ...more] = cause === undefined ? [] : listMissingObjects(snapshot, source);
  if (first === undefined) return undefined;
  return `it lacks the ${first.kind} ${first.name}${more.length > 0 ? ` and ${more.length} more` : ""}, and ${cause}`;
}

/**
 * Returns a kustomization that an earlier release has ignored while it applied the files beside it. Building it may
 * change pods. An upgrade changes a folder's revision, so a folder counts as unchanged.
 */
export function findIgnoredKustomization({ revision, kustomizations }: Snapshot, { spec, status }: ManifestSource) {
  const isOfEarlierRelease = status.objects !== undefined && status.files === undefined;
  return isOfEarlierRelease && (spec.git === undefined || revision === status.revision) ? kustomizations[0] : undefined;
}

function findUnreadFile(
  { revision, passedOver, kustomizations, files: present }: Snapshot,
  { files, revision: applied }: ManifestSource["status"],
): string | undefined {
  if (files !== undefined) {
    const hadObjects = (path: string) =>
      files.some((file) => path === "." || file === path || file.startsWith(`${path}/`));
    const found = passedOver.find(({ path }) => hadObjects(path));
    if (found !== undefined) return `${found.path}, which had objects before, is passed over (${found.why})`;
    const gone = files.find((file) => !present.includes(file));
    const damaged = gone === undefined ? undefined : passedOver.find(({ mayBeManifest }) => mayBeManifest);
    return damaged && `${damaged.path}, which may be ${gone} under a new name, is passed over (${damaged.why})`;
  }
  // Earlier releases did not record the files. They ran no Kustomize, and stopped at a file that they could not read,
  // except in the folder of a Compose project.
  if (kustomizations.length > 0) return `${kustomizations[0]} is now built, which earlier releases did not do`;
  const [found] = revision === applied ? [] : passedOver.filter(({ isOfProject }) => !isOfProject);
  return found && `${found.path}, which may have had objects before, is passed over (${found.why})`;
}

function listMissingObjects(snapshot: Snapshot, { metadata, status }: ManifestSource): AppliedObject[] {
  const objects = [...snapshot.objects, ...(snapshot.projects ?? []).flatMap(({ alone }) => alone?.objects ?? [])];
  const isPresent = ({ kind, name, namespace }: AppliedObject) =>
    objects.some(
      ({ object }) =>
        object.kind === kind &&
        object.metadata.name === name &&
        (namespace === undefined || namespace === (object.metadata.namespace || metadata.namespace)),
    );
  // Claims are never pruned, and those of Compose projects may have been applied under another name.
  return (status.objects ?? []).filter(
    (each) => each.kind !== "PersistentVolumeClaim" && !each.leftOver && !isPresent(each),
  );
}

/**
 * Lists the files that the source's objects come from after a round. After a failure nothing was pruned, so the earlier
 * files stay in the list, and an unknown list stays unknown.
 */
export function listAppliedFiles({ files }: Snapshot, status: ManifestSource["status"], hasFailed: boolean) {
  if (!hasFailed || status.objects === undefined) return [...files].sort();
  return status.files && [...new Set([...status.files, ...files])].sort();
}
