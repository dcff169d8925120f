/** Refuses the undo of one Compose service if it would leave today's variables and files in place, and so undo nothing of them. */

import { ApiError } from "#api/api-error.ts";
import { findGroup } from "#api/rules/applications/application-ref.ts";
import type { MutatingStep } from "#apiserver/admission/admission.ts";
import { contentAnnotation, wantsSafeRollouts } from "#capabilities/rollouts/contract/annotations.ts";
import { projectOfSet } from "#capabilities/rollouts/contract/projects/membership.ts";
import { readContentHash } from "../contract/salt-content.ts";

/** Only an apply brings the Secrets that belong to a template's hash. A global service, or one with a policy, keeps those of each revision. */
export const refusePartialUndo: MutatingStep = (_, { resource, subresource, name, object, oldObject, applied }) => {
  const project = findGroup(object.metadata);
  if (project?.type !== "compose" || oldObject === undefined || subresource !== undefined) return object;
  if (applied !== undefined || resource.kind === "ReplicaSet" || wantsSafeRollouts(object)) return object;
  if (projectOfSet(object) !== undefined) return object;
  const present = readContentHash(oldObject);
  if (present === undefined || (readContentHash(object) ?? present) === present) return object;
  const why = `that revision had other variables, files or another build (${contentAnnotation}), which only its Compose file brings back: run \`bramble rollout undo app/${project.name}\`, or apply that file`;
  throw ApiError.forbidden(resource, name, why);
};
