/**
 * The rights of a board's own credentials. Boards use MQTT and need none of these; a stolen board key gives access to
 * that board's pods and to nothing else of the fleet.
 */
import type { ReferencedKind } from "#api/pod-references.ts";
import { nodeOf } from "../../authentication/well-known-groups.ts";
import type { Authorizer, Decision } from "../authorizer.ts";
import { nodeRules } from "../bootstrap/cluster-roles.ts";
import { ruleAllows } from "../rbac/rule-allows.ts";
import type { ResourceAttributes } from "../request-attributes.ts";
import type { BoardObjects } from "./board-objects.ts";

const leaseNamespace = "kube-node-lease";
const readVerbs = new Set(["get", "list", "watch"]);
const noOpinion: Decision = { type: "noOpinion", reason: "" };

/** API groups that kubelets may use but boards may not, because they would reveal the users and their rights. */
const withheldGroups = new Set(["authentication.k8s.io", "authorization.k8s.io", "certificates.k8s.io"]);

const referencedKinds: ReadonlyMap<string, ReferencedKind> = new Map([
  ["secrets", "Secret"],
  ["configmaps", "ConfigMap"],
  ["persistentvolumeclaims", "PersistentVolumeClaim"],
]);

/** Creates the authorizer for boards' credentials. It has no opinion on other users. */
export function nodeAuthorizer(objects: BoardObjects): Authorizer {
  return {
    async authorize(identity, asked) {
      const node = nodeOf(identity);
      if (node === undefined || asked.type === "path") return noOpinion;
      if (!nodeRules.some((rule) => ruleAllows(rule, asked))) return noOpinion;
      const why = await findRefusalReason(objects, node, asked);
      return why === undefined ? { type: "allowed", reason: "" } : { type: "noOpinion", reason: why };
    },
  };
}

/** Returns the reason if the request concerns objects that are not the board's own; otherwise undefined. */
async function findRefusalReason(
  objects: BoardObjects,
  node: string,
  asked: ResourceAttributes,
): Promise<string | undefined> {
  const { group, resource } = asked;
  if (withheldGroups.has(group) || resource === "events") return `node '${node}' may not access ${resource}`;
  if (group === "coordination.k8s.io" && resource === "leases") return checkLeaseAccess(node, asked);
  if (group !== "") return undefined;
  switch (resource) {
    case "nodes":
      return checkNodeAccess(node, asked);
    case "pods":
      return checkPodAccess(objects, node, asked);
    case "secrets":
    case "configmaps":
    case "persistentvolumeclaims":
    case "persistentvolumes":
    case "serviceaccounts":
      return (await isUsedByBoard(objects, node, asked)) ? undefined : noRelationshipMessage(node);
    default:
      return undefined;
  }
}

/** Whether a pod on the board uses the named object. Requests without a name, such as lists, are refused. */
async function isUsedByBoard(objects: BoardObjects, node: string, asked: ResourceAttributes): Promise<boolean> {
  const { resource, subresource, namespace, name } = asked;
  if (name === "") return false;
  if (resource === "serviceaccounts") return subresource === "token" && objects.runsAs(node, namespace, name);
  if (subresource !== "") return false;
  if (resource === "persistentvolumes") return objects.usesVolume(node, name);
  const kind = referencedKinds.get(resource);
  return kind !== undefined && objects.uses(node, kind, namespace, name);
}

/** Limits a board to its own Node. For a create, the name is in the body, which `restrictNode` checks. */
function checkNodeAccess(node: string, { verb, name }: ResourceAttributes): string | undefined {
  if (verb === "create" || name === node) return undefined;
  return `node '${node}' can only ${readVerbs.has(verb) ? "read" : "change"} its own Node object`;
}

async function checkPodAccess(
  objects: BoardObjects,
  node: string,
  asked: ResourceAttributes,
): Promise<string | undefined> {
  const { namespace, name, fields } = asked;
  if (fields.get("spec.nodeName") === node) return undefined;
  const isOwn = namespace !== "" && name !== "" && (await objects.hasPod(node, namespace, name));
  return isOwn ? undefined : `${noRelationshipMessage(node)}: select spec.nodeName=${node}`;
}

function checkLeaseAccess(node: string, { verb, namespace, name }: ResourceAttributes): string | undefined {
  const isOwn = namespace === leaseNamespace && (name === node || verb === "create");
  return isOwn ? undefined : `node '${node}' can only use its own lease in ${leaseNamespace}`;
}

function noRelationshipMessage(node: string): string {
  return `no relationship found between node '${node}' and this object`;
}
