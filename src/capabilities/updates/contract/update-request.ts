/** How the command and the dashboard take an update: by changing the workload, or by asking the leader to. Pure. */
import { findGroup } from "#api/rules/applications/application-ref.ts";
import { listWrittenData, listWrittenMounts } from "#api/rules/one-writer.ts";
import type { Workload } from "#api/rules/workload-template.ts";
import type { UpdateRequest } from "./image-update.ts";
import { overlapsWriters } from "./second-writer.ts";
import type { ChosenUpdate } from "./workload-images.ts";

/** Whether only the leader may change the workload's image, because its data must be looked after first. */
export function needsLeader(workload: Workload): boolean {
  if (workload.kind === "CronJob") return false;
  // Another service of the project or release may have a database.
  if (findGroup(workload.metadata) !== undefined) return true;
  const hasClaims = listWrittenData(workload.spec.template).some((volume) => volume.persistentVolumeClaim);
  return hasClaims || listWrittenClaimTemplates(workload).length > 0 || overlapsWriters(workload);
}

/** Lists the names of a StatefulSet's `volumeClaimTemplates` to which a container can write. */
export function listWrittenClaimTemplates(workload: Workload): readonly string[] {
  if (workload.kind !== "StatefulSet") return [];
  const { template, volumeClaimTemplates = [] } = workload.spec;
  const names = volumeClaimTemplates.map(({ metadata }) => metadata?.name);
  return [...new Set(listWrittenMounts(template))].filter((name) => names.includes(name));
}

/** It names every field, so that a merge patch leaves nothing of an earlier request. */
export function buildUpdateRequest(updates: readonly ChosenUpdate[], withoutData: boolean): UpdateRequest {
  return { images: updates.map(({ container, tag, digest }) => ({ container, tag, digest })), withoutData };
}
