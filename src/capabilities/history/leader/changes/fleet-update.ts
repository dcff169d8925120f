/** The fleet's own writes to a workload that the history records: it takes a newer image, or undoes a version. Pure. */

import type { ApiObject } from "#api/meta/object-meta.ts";
import { nameApplication } from "#api/rules/applications/application-name.ts";
import { findGroup } from "#api/rules/applications/application-ref.ts";
import { takenUpdatesAnnotation } from "#api/rules/one-writer.ts";
import type { ObjectWrite } from "#apiserver/api-plugin.ts";
import { undoneAnnotation } from "#capabilities/rollouts/contract/annotations.ts";
import type { HistoryDraft } from "../../contract/draft.ts";
import { findTemplate, listImagesAndPodChanges, readField } from "./differences.ts";

const workloads = ["deployments", "daemonsets", "statefulsets", "cronjobs"];

export function describeFleetUpdate({ resource, subresource, before, after }: ObjectWrite): HistoryDraft | undefined {
  if (!workloads.includes(resource.plural) || subresource !== undefined || !before || !after) return undefined;
  const changes = listImagesAndPodChanges(before, after);
  const { namespace, name, uid, resourceVersion, annotations } = after.metadata;
  const undo = annotations?.[undoneAnnotation];
  const isUndo = undo !== undefined && undo !== before.metadata.annotations?.[undoneAnnotation] && changes.length > 0;
  const isUpdate = readTakenUpdates(before) !== readTakenUpdates(after) && changes[0]?.startsWith("image ");
  if (!isUndo && !isUpdate) return undefined;
  const application = findGroup(after.metadata)?.name ?? name;
  return {
    id: `update:${uid}.${resourceVersion}`,
    type: "update",
    severity: isUndo ? "warning" : "info",
    title: `${nameApplication({ namespace, name: application })} ${isUndo ? "went back to its last good version" : "got a newer image"}`,
    detail: changes.join(", "),
    namespace,
    application,
    workload: { resource: resource.plural, name },
    page: `#/workloads/${namespace}/${resource.plural}/${name}`,
  };
}

function readTakenUpdates(workload: ApiObject): unknown {
  return readField(findTemplate(workload), ["metadata", "annotations", takenUpdatesAnnotation]);
}
