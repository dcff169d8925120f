/** Reduces a write to the few words that the history may keep of it. Pure. */

import { tokenNamespace, tokenSecretType } from "#api/board-token.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { findGroup, workloadResourceNames } from "#api/rules/applications/application-ref.ts";
import type { ObjectWrite } from "#apiserver/api-plugin.ts";
import { serviceAccountUser } from "#apiserver/authentication/well-known-groups.ts";
import { keptSecretType } from "#capabilities/compose/contract/annotations.ts";
import { accessGrants, telemetryGrants } from "#protocol/access/account-grants.ts";
import { dashboardAccount } from "#protocol/dashboard-sign-in.ts";
import { nameUser } from "./authors.ts";
import {
  describeApply,
  isProject,
  isValues,
  listDifferences,
  listImagesAndPodChanges,
  readField,
} from "./differences.ts";
import { describePins, describeValues } from "./pins-and-values.ts";
import type { Author, ObjectChange } from "./plan.ts";
import type { RelatedObjects } from "./related-objects.ts";

const ignoredKinds = ["Event", "Lease", "Endpoints", "EndpointSlice", "CertificateSigningRequest", "LoadedImage"];
const recordedSubresources = [undefined, "scale", "resize"];
const viewableKinds = [
  "ConfigMap",
  "Ingress",
  "Namespace",
  "NetworkPolicy",
  "Node",
  "PersistentVolumeClaim",
  "Pod",
  "Service",
];
/** The records of sign-ins and of deleted applications, and Helm's own. */
const ignoredSecretType = /^(bramble\.io\/dashboard-|bramble\/deleted-application|helm\.sh\/release)/;
/** A grant's binding tells of it; its account and token would only repeat that. */
const grantNamespaces = [accessGrants.namespace, telemetryGrants.namespace];
const differencesMax = 12;

/** Returns undefined for a write that says nothing to a person. */
export function describeWrite(
  { resource, subresource, before, after }: ObjectWrite,
  author: Author,
  { revisions = [], base, boards }: RelatedObjects,
): ObjectChange | undefined {
  const object = after ?? before;
  if (object === undefined || !recordedSubresources.includes(subresource) || isBookkeeping(object)) return undefined;
  if (before?.metadata.deletionTimestamp !== undefined) return undefined;
  const isDeleted = after === undefined || after.metadata.deletionTimestamp !== undefined;
  const verb = isDeleted ? "deleted" : before === undefined ? "created" : "changed";
  // An operator's objects follow from their owner. Anybody can name an owner, so that hides no other author's write.
  if (author.isProgram && verb !== "deleted" && controllerOf(object) !== undefined) return undefined;
  const { kind, metadata } = object;
  const others = verb === "changed" && before !== undefined ? listDifferences(before, object) : summarize(object);
  const ofBoards = isValues(object)
    ? describeValues(before as typeof object | undefined, isDeleted ? undefined : object, object)
    : describePins(before ?? object, object, revisions);
  const differences = [...ofBoards.differences, ...others];
  if (verb === "changed" && differences.length === 0) return undefined;
  const { group, plural } = resource;
  const isWorkload = ["apps", "batch"].includes(group) && workloadResourceNames.some((each) => each === plural);
  const isViewable =
    isWorkload || isProject(object) || (["", "networking.k8s.io"].includes(group) && viewableKinds.includes(kind));
  return {
    verb,
    // Operators have kinds of the same names, such as Longhorn's Node.
    kind: !isViewable && viewableKinds.includes(kind) ? `${kind}.${group}` : kind,
    name: metadata.name,
    namespace: metadata.namespace,
    application:
      metadata.namespace &&
      (findGroup(metadata)?.name ??
        (base && findGroup(base.metadata)?.name) ??
        (isWorkload ? metadata.name : undefined)),
    resource: isWorkload ? plural : undefined,
    needs: isViewable ? undefined : { group, resource: plural },
    plainName: findPlainName(object),
    isProjectFile: isProjectFile(object),
    isProject: isProject(object),
    differences: differences.slice(0, differencesMax),
    fullDifferences: ofBoards.fullDifferences && [...ofBoards.fullDifferences, ...others].slice(0, differencesMax),
    boards: ofBoards.boards.filter((board) => boards?.has(board)),
  };
}

/** The Secret in which each apply keeps the Compose file. */
function isProjectFile(object: ApiObject): boolean {
  return object.kind === "Secret" && readField(object, ["type"]) === keptSecretType;
}

/** Users can give any type or label to their own objects, so these alone do not count. */
function findPlainName(object: ApiObject): string | undefined {
  const { kind, metadata } = object;
  const isToken = kind === "Secret" && readField(object, ["type"]) === tokenSecretType;
  if (isToken && metadata.namespace === tokenNamespace) return "a join token";
  if (!kind.endsWith("RoleBinding")) return undefined;
  if (kind === "ClusterRoleBinding" && metadata.name === dashboardAccount.name) return "the dashboard's sign-in";
  const [subject, ...others] = [readField(object, ["subjects"])].flat();
  const grants = [accessGrants, telemetryGrants].find(
    ({ label, namespace }) =>
      others.length === 0 &&
      readField(subject, ["namespace"]) === namespace &&
      readField(subject, ["name"]) === metadata.labels?.[label],
  );
  return grants && `the ${grants.command} grant ${metadata.labels?.[grants.label]}`;
}

function isBookkeeping(object: ApiObject): boolean {
  const { kind, metadata } = object;
  if (ignoredKinds.includes(kind)) return true;
  if (grantNamespaces.includes(kind === "Namespace" ? metadata.name : (metadata.namespace ?? ""))) return true;
  if (kind === "ServiceAccount")
    return metadata.namespace === dashboardAccount.namespace && metadata.name === dashboardAccount.name;
  return kind === "Secret" && ignoredSecretType.test(String(readField(object, ["type"])));
}

/** Returns a workload's images, a Project's description, or who has which role by a binding. */
function summarize(object: ApiObject): readonly string[] {
  if (isProject(object)) return describeApply(undefined, object);
  const subjects = readField(object, ["subjects"]);
  if (!object.kind.endsWith("RoleBinding") || !Array.isArray(subjects))
    return listImagesAndPodChanges(undefined, object);
  const role = readField(object, ["roleRef", "name"]);
  return subjects.map(({ kind, name, namespace = object.metadata.namespace }) => {
    const user = kind === "ServiceAccount" ? nameUser(serviceAccountUser({ namespace, name })) : name;
    return `role ${role} for ${user}`;
  });
}
