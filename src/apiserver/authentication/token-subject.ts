/** Checks that a token's ServiceAccount and bound object still exist; without them, the token is invalid. */
import type { Identity } from "#api/exchange.ts";
import { isPod } from "#api/kinds/kind-guards.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { podResource } from "#api/kinds/pod.ts";
import { secretResource } from "#api/kinds/secret.ts";
import { serviceAccountResource } from "#api/kinds/service-account.ts";
import { parseTime } from "#api/meta/time.ts";
import type { Resource } from "#api/resource.ts";
import { objectKey } from "../storage/object-key.ts";
import type { ObjectStore } from "../storage/object-store.ts";
import type { ObjectClaim, TokenClaims } from "./token-claims.ts";
import { authenticatedGroup, serviceAccountGroups, serviceAccountUser } from "./well-known-groups.ts";

/** How long a token stays valid after the deletion grace period of its account or pod. */
const deletionGraceMs = 60_000;
const extraPrefix = "authentication.kubernetes.io";

type Kind = Pick<Resource, "group" | "plural" | "namespaced">;
type Objects = Pick<ObjectStore, "get">;

/** Returns the token's user; undefined if a bound object was deleted or replaced. */
export async function resolveTokenUser(
  claims: TokenClaims,
  objects: Objects,
  nowMs: number,
): Promise<Identity | undefined> {
  const { namespace, serviceaccount, pod, secret, node } = claims["kubernetes.io"];
  const user = serviceAccountUser({ namespace, name: serviceaccount.name });
  if (claims.sub !== user) return undefined;
  const isThere = (kind: Kind, claim: ObjectClaim | undefined) =>
    claim === undefined || boundObjectExists(objects, kind, { namespace, claim, board: node?.name }, nowMs);
  const standing = await Promise.all([
    isThere(serviceAccountResource, serviceaccount),
    isThere(podResource, pod),
    isThere(secretResource, secret),
    // Do not check the Node for a pod's token: the token stays valid if the Node is deleted before the pod.
    pod === undefined ? isThere(nodeResource, node) : true,
  ]);
  if (standing.includes(false)) return undefined;
  return {
    user,
    groups: [...serviceAccountGroups(namespace), authenticatedGroup],
    uid: serviceaccount.uid,
    extra: extraOf(claims),
  };
}

async function boundObjectExists(
  objects: Objects,
  kind: Kind,
  {
    namespace,
    claim,
    board,
  }: { readonly namespace: string; readonly claim: ObjectClaim; readonly board: string | undefined },
  nowMs: number,
): Promise<boolean> {
  const place = kind.namespaced ? { namespace, name: claim.name } : { name: claim.name };
  const found = await objects.get(objectKey(kind, place));
  if (found === undefined) return false;
  const { uid, deletionTimestamp } = found.object.metadata;
  if (uid !== claim.uid) return false;
  // A pod keeps its uid when a standby takes it over. The tokens of its former board end then.
  if (board !== undefined && isPod(found.object) && found.object.spec.nodeName !== board) return false;
  return deletionTimestamp === undefined || nowMs < (parseTime(deletionTimestamp) ?? 0) + deletionGraceMs;
}

function extraOf({ jti, "kubernetes.io": { pod, node } }: TokenClaims): Record<string, readonly string[]> {
  return {
    ...(jti !== undefined && { [`${extraPrefix}/credential-id`]: [`JTI=${jti}`] }),
    ...(pod !== undefined && { [`${extraPrefix}/pod-name`]: [pod.name], [`${extraPrefix}/pod-uid`]: [pod.uid] }),
    ...(node !== undefined && { [`${extraPrefix}/node-name`]: [node.name], [`${extraPrefix}/node-uid`]: [node.uid] }),
  };
}
