/** Refuses to pin, pause or approve one service of a Project, whose boards follow only the Project's annotations. */

import { ApiError } from "#api/api-error.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { composeProjectLabel, projectNameFromKey } from "#api/rules/applications/application-ref.ts";
import { pinnedBoards } from "#api/rules/daemon-set/board-pins.ts";
import { forbidden } from "#api/validation/cause.ts";
import type { AdmissionRequest, ValidatingStep } from "#apiserver/admission/admission.ts";
import { objectKey } from "#apiserver/storage/object-key.ts";
import { approvedAnnotation, pausedAnnotation } from "../contract/annotations.ts";
import { projectResource } from "../contract/projects/project.ts";

/** The field manager of the pins that the leader copies from a Project. */
export const pinCopyManager = "project-pins";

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
  if (request.query["fieldManager"] === pinCopyManager) return undefined;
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

export function isProjectRequest({ resource: { group, plural } }: AdmissionRequest): boolean {
  return group === projectResource.group && plural === projectResource.plural;
}

export function isByFleet({ identity }: AdmissionRequest): boolean {
  return identity.user === "system:bramble-controller";
}
