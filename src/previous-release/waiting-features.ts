/** The features that release 0.9.0 would ignore. They are refused while a voter has it, because any voter may lead next. */

import { ApiError } from "#api/api-error.ts";
import { isNode } from "#api/kinds/kind-guards.ts";
import { nodeResource } from "#api/kinds/node.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { addedVariablesAnnotation } from "#api/rules/added-variables.ts";
import { containerOrderAnnotation } from "#api/rules/container-order.ts";
import { perBoardClaimsAnnotation } from "#api/rules/volumes/per-board-claims.ts";
import type { AdmissionContext, MutatingStep, ObjectAdmissionRequest } from "#apiserver/admission/admission.ts";
import type { ApiPlugin } from "#apiserver/api-plugin.ts";
import { readCollection } from "#apiserver/storage/object-store.ts";
import { projectOfSet } from "#capabilities/rollouts/contract/projects/membership.ts";
import { outdatedBoardsAnnotation } from "#capabilities/rollouts/contract/values/variant.ts";
import { formatNames } from "#capabilities/upgrades/contract/fleet-state.ts";
import { previousRelease, runsPreviousRelease } from "./contract/runs-previous-release.ts";
import { listPreviousVoters } from "./previous-voters.ts";

interface Feature {
  /** A plural noun, which is the subject of the messages. */
  readonly name: string;
  readonly onPreviousBoards: string;
  isUsedBy(object: ApiObject): boolean;
}

interface Workload {
  readonly spec?: { readonly template?: { readonly metadata?: Partial<ApiObject["metadata"]> } };
}

const features: readonly Feature[] = [
  {
    name: "the revisions of Compose projects",
    onPreviousBoards: 'their global services fetch images, say "not now" and go back one by one there',
    // Without its Project, such a DaemonSet would have no policy.
    isUsedBy: (object) => object.kind === "Project" || projectOfSet(object) !== undefined,
  },
  {
    name: "the volumes of global services",
    onPreviousBoards: "such a service is neither started nor updated there",
    isUsedBy(object) {
      const metadata = object.kind === "Pod" ? object.metadata : (object as Workload).spec?.template?.metadata;
      return metadata?.annotations?.[perBoardClaimsAnnotation] !== undefined;
    },
  },
  {
    name: "the first values of a variable for some boards",
    onPreviousBoards: "a workload with stages gets them there after the upgrade",
    isUsedBy: ({ metadata: { annotations = {} } }) =>
      addedVariablesAnnotation in annotations || outdatedBoardsAnnotation in annotations,
  },
  {
    name: "stops and restarts of Compose services",
    onPreviousBoards: "the containers run on there",
    isUsedBy: (object) => (containerOrderAnnotation.read(object).value?.action ?? "start") !== "start",
  },
];

/** An object that has a feature already can still be changed. One with a controller was checked with its owner. */
const checkNewFeatures: MutatingStep = (context, request) => {
  const { resource, subresource, object, oldObject } = request;
  if (subresource !== undefined || resource.isCustom === true) return object;
  if (object.metadata.ownerReferences?.some(({ controller }) => controller)) return object;
  const added = features.find(({ isUsedBy }) => isUsedBy(object) && !(oldObject && isUsedBy(oldObject)));
  return added === undefined ? object : requireUpgrade(context, request, added);
};

async function requireUpgrade(
  { fleet, members }: AdmissionContext,
  { resource, name, object, warn }: ObjectAdmissionRequest,
  feature: Feature,
): Promise<ApiObject> {
  const requirement = `${feature.name} need a newer release than ${previousRelease}`;
  const voters = await listPreviousVoters(fleet.reader, members());
  if (voters.length > 0)
    throw ApiError.forbidden(
      resource,
      name,
      `${requirement} on every voter: first upgrade ${formatNames(voters.sort())}`,
    );
  const boards = (await readCollection(fleet, nodeResource, undefined))
    .filter(({ object: node }) => isNode(node) && runsPreviousRelease(node))
    .map(({ object: node }) => node.metadata.name);
  if (boards.length > 0)
    warn(`${requirement}: upgrade ${formatNames(boards)}; until then, ${feature.onPreviousBoards}`);
  return object;
}

export const waitingFeaturesPlugin: ApiPlugin = { admission: { beforeDefaults: [checkNewFeatures] } };
