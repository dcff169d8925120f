/** Holds back a revision whose objects are missing only because their file is no longer read as a manifest. Pure. */

import { judgeUnrecordedFiles } from "#migrations/contract/unrecorded-files.ts";
import type { AppliedObject, ManifestSource } from "../contract/manifest-source.ts";
import type { Snapshot } from "./ports.ts";

/** Describes the objects that the revision may have lost by accident, the cause and the remedies. */
export function describeFileRisk(snapshot: Snapshot, source: ManifestSource): string | undefined {
  const { files, objects, revision } = source.status;
  const unrecorded =
    files === undefined && objects !== undefined
      ? judgeUnrecordedFiles(snapshot, revision, source.spec.git === undefined)
      : undefined;
  const cause = files === undefined ? unrecorded?.lossCause : findUnreadFile(snapshot, files);
  // After a failure nothing is pruned, and the objects of the failed project are missing for a known reason.
  const [first, ...more] =
    cause === undefined || snapshot.failures.length > 0 ? [] : listMissingObjects(snapshot, source);
  if (first === undefined) return unrecorded?.restartRisk;
  return `it lacks the ${first.kind} ${first.name}${more.length > 0 ? ` and ${more.length} more` : ""}, and ${cause}. Correct the files, or accept the loss of these objects`;
}

function findUnreadFile({ passedOver, files: present }: Snapshot, files: readonly string[]): string | undefined {
  const hadObjects = (path: string) =>
    files.some((file) => path === "." || file === path || file.startsWith(`${path}/`));
  const found = passedOver.find(({ path }) => hadObjects(path));
  if (found !== undefined) return `${found.path}, which had objects before, is passed over (${found.why})`;
  const gone = files.find((file) => !present.includes(file));
  const damaged = gone === undefined ? undefined : passedOver.find(({ mayBeManifest }) => mayBeManifest);
  return damaged && `${damaged.path}, which may be ${gone} under a new name, is passed over (${damaged.why})`;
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
