/** Lets users steer a Project only by its annotations: not by those of one service, and not by its `spec.current`. */

import { ApiError } from "#api/api-error.ts";
import type { DaemonSet } from "#api/kinds/apps/daemon-set.ts";
import { leaderIdentity } from "#api/leader-identity.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { composeProjectLabel, projectNameFromKey } from "#api/rules/applications/application-ref.ts";
import { pinnedBoards } from "#api/rules/daemon-set/board-pins.ts";
import { forbidden } from "#api/validation/cause.ts";
import { isWithinNamespace } from "#api/within-namespace.ts";
import type { AdmissionRequest, MutatingStep, ValidatingStep } from "#apiserver/admission/admission.ts";
import { objectKey } from "#apiserver/storage/object-key.ts";
import { sameJson } from "#lib/same-json.ts";
import { approvedAnnotation, pausedAnnotation } from "../contract/annotations.ts";
import { projectOfSet } from "../contract/projects/membership.ts";
import { type Project, projectResource } from "../contract/projects/project.ts";

/** The command for each annotation, and the one for its removal. Only pins are copied, so only their removal matters. */
const verbs = [
  { key: pinnedBoards.key, set: "pin", remove: "unpin" },
  { key: pausedAnnotation, set: "pause" },
  { key: approvedAnnotation, set: "approve" },
];

/** A new DaemonSet passes, because a restored one has the leader's copy of the pins. */
export const refuseSteeredService: ValidatingStep = ({ fleet }, request) => {
  const { resource, subresource, namespace, name, object, oldObject } = request;
  const project = object?.kind === "DaemonSet" ? object.metadata.labels?.[composeProjectLabel] : undefined;
  if (!object || !oldObject || project === undefined || subresource || isByFleet(request)) return undefined;
  const [change] = verbs.flatMap(({ key, set, remove }) => {
    const read = ({ metadata }: ApiObject) => metadata.annotations?.[key];
    const verb = read(object) === undefined ? remove : set;
    return verb === undefined || read(object) === read(oldObject) ? [] : { key, verb };
  });
  if (change === undefined) return undefined;
  return fleet.get(objectKey(projectResource, { namespace, name: project })).then((stored) => {
    if (stored === undefined) return undefined;
    const application = projectNameFromKey(project);
    const command = `bramble rollout ${change.verb} app/${application} -n ${namespace}`;
    const why = `${name} is a service of the application ${application}, which rolls out as a whole: use \`${command}\``;
    throw ApiError.invalid(resource, name, [forbidden(`metadata.annotations[${change.key}]`, why)]);
  });
};

/** A board replaces the services of a revision together, so none can wait for its pod's deletion. */
export const refuseOnDelete: ValidatingStep = (_, { resource, name, object, oldObject }) => {
  const waits = (set: ApiObject | undefined) =>
    set && projectOfSet(set) !== undefined && (set as DaemonSet).spec.updateStrategy.type === "OnDelete";
  if (resource.group !== "apps" || !waits(object) || waits(oldObject)) return undefined;
  const why = `${name} is a service of an application that rolls out as a whole: use RollingUpdate, and hold boards with \`bramble rollout pin\` or \`pause\``;
  throw ApiError.invalid(resource, name, [forbidden("spec.updateStrategy.type", why)]);
};

/** An earlier revision would reach the boards without the checks of a pin or an undo. An exported manifest still applies. */
export const keepCurrentRevision: MutatingStep = (_, request) => {
  const { subresource, object, oldObject, identity, query, settle, warn } = request;
  const hasAllRights = identity.groups.includes("system:masters") && !isWithinNamespace(query);
  if (!isProjectRequest(request) || subresource || hasAllRights) return object;
  const { current: given, ...applied } = (object as Project).spec;
  const current = (oldObject as Project | undefined)?.spec.current;
  if (given === undefined || sameJson(given, current)) return object;
  warn("spec.current is ignored, because only the fleet sets it: use `bramble rollout undo`");
  return settle({ ...object, spec: { ...applied, ...(current && { current }) } } as Project);
};

export function isProjectRequest({ resource: { group, plural } }: AdmissionRequest): boolean {
  return group === projectResource.group && plural === projectResource.plural;
}

export function isByFleet({ identity }: AdmissionRequest): boolean {
  return identity.user === leaderIdentity.user;
}
