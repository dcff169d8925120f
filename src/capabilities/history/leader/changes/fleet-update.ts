/** The fleet's own writes to a workload or a Project that the history records: it takes a newer image, or undoes a version. Pure. */

import type { ApiObject } from "#api/meta/object-meta.ts";
import { nameApplication } from "#api/rules/applications/application-name.ts";
import { findGroup } from "#api/rules/applications/application-ref.ts";
import { takenUpdatesAnnotation } from "#api/rules/one-writer.ts";
import type { ObjectWrite } from "#apiserver/api-plugin.ts";
import { rollbackManager, undoneAnnotation } from "#capabilities/rollouts/contract/annotations.ts";
import { projectOfSet } from "#capabilities/rollouts/contract/projects/membership.ts";
import type { Project } from "#capabilities/rollouts/contract/projects/project.ts";
import { listGlobalServices } from "#capabilities/rollouts/contract/projects/revisions.ts";
import type { HistoryDraft } from "../../contract/draft.ts";
import { findTemplate, isProject, listImagesAndPodChanges, readField } from "./differences.ts";

const workloads = ["deployments", "daemonsets", "statefulsets", "cronjobs"];

export function describeFleetUpdate({
  resource,
  subresource,
  query,
  before,
  after,
}: ObjectWrite): HistoryDraft | undefined {
  if (subresource !== undefined || !before || !after) return undefined;
  const isWhole = isProject(after);
  // The undo of a Project puts its services back first, and has one entry for them all.
  const isPutBack = projectOfSet(after) !== undefined && query["fieldManager"] === rollbackManager;
  if (!isWhole && (!workloads.includes(resource.plural) || isPutBack)) return undefined;
  const changes = isWhole ? describeReturn(before as Project, after) : listImagesAndPodChanges(before, after);
  const { namespace, name, uid, resourceVersion, annotations } = after.metadata;
  const undo = annotations?.[undoneAnnotation];
  const isUndo = undo !== undefined && undo !== before.metadata.annotations?.[undoneAnnotation] && changes.length > 0;
  const isUpdate = readTakenUpdates(before) !== readTakenUpdates(after) && changes[0]?.startsWith("image ");
  if (!isUndo && !isUpdate) return undefined;
  const application = findGroup(after.metadata)?.name ?? name;
  const [service] = isWhole ? listChangedServices(before as Project, after) : [name];
  const workload =
    service === undefined ? undefined : { resource: isWhole ? "daemonsets" : resource.plural, name: service };
  return {
    id: `update:${uid}.${resourceVersion}`,
    type: "update",
    severity: isUndo ? "warning" : "info",
    title: `${nameApplication({ namespace, name: application })} ${isUndo ? "went back to its last good version" : "got a newer image"}`,
    detail: changes.join(", "),
    namespace,
    application,
    workload,
    page: workload && `#/workloads/${namespace}/${workload.resource}/${workload.name}`,
  };
}

function describeReturn(before: Project, after: Project): string[] {
  const from = before.spec.current?.revision;
  const to = after.spec.current?.revision;
  if (from === undefined || from === to) return [];
  const services = listChangedServices(before, after);
  return [`from revision ${from} to ${to}${services.length === 0 ? "" : `: ${services.join(", ")}`}`];
}

/** Those that `after` has come first. */
function listChangedServices(before: Project, after: Project): string[] {
  const readVersions = ({ spec: { current } }: Project) =>
    new Map(current && listGlobalServices(current.template).map(({ name, version }) => [name, version]));
  const old = readVersions(before);
  const next = readVersions(after);
  return [...new Set([...next.keys(), ...old.keys()])].filter((name) => old.get(name) !== next.get(name));
}

function readTakenUpdates(workload: ApiObject): unknown {
  return readField(findTemplate(workload), ["metadata", "annotations", takenUpdatesAnnotation]);
}
