/** Chooses the objects that bring a namespace back, from a backup or from the trash. Pure. */

import { accountTokenType } from "#api/account-token.ts";
import { isClaim, isPod, isSecret } from "#api/kinds/kind-guards.ts";
import { isPodFinished } from "#api/kinds/pod-state.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { isPlainObject } from "#api/meta/schema.ts";
import { managedByLabel, managedByThis } from "#api/services/endpoints-labels.ts";
import { isCopyName } from "#capabilities/rollouts/contract/values/stamped-copies.ts";
import { accessGrants } from "#protocol/access/account-grants.ts";
import { isTemporaryClaim } from "./claim-backup.ts";

/** These kinds only record the fleet's activity. */
const recordKinds = ["Event", "Lease", "ImagePin", "ImageUpdate", "RolloutState", "Standby"];

/** Whether to restore the object. Controllers recreate their objects, but not the data of a Secret or claim. */
export function isRestorable(object: ApiObject): boolean {
  if (recordKinds.includes(object.kind) || wouldRunAgain(object)) return false;
  // The grant may have been revoked since, and its name given to somebody else.
  if (object.kind === "RoleBinding" && object.metadata.labels?.[accessGrants.label] !== undefined) return false;
  // Skips generated Endpoints, which have no owner reference. Their addresses may belong to other pods by now.
  if (object.kind === "Endpoints" && object.metadata.labels?.[managedByLabel] === managedByThis) return false;
  // A stamped copy belongs to a revision, and revisions are not restored.
  if (isCopyName(object.metadata.name) && isSecret(object)) return false;
  if (isSecret(object)) return object.type !== accountTokenType;
  return isClaim(object) ? !isTemporaryClaim(object) : controllerOf(object) === undefined;
}

/** Whether the object is a task that runs once. Even one that was under way at the time has probably ended since. */
function wouldRunAgain(object: ApiObject): boolean {
  if (isPod(object)) return isPodFinished(object) || object.spec.restartPolicy !== "Always";
  const hasSchedule = "spec" in object && isPlainObject(object.spec) && object.spec["schedule"] !== undefined;
  return object.kind === "Job" || (object.kind === "BoardJob" && !hasSchedule);
}

/** Whether no pod of the namespace may start without the object. */
export function limitsPods({ kind }: { readonly kind: string }): boolean {
  return ["NetworkPolicy", "ResourceQuota", "LimitRange"].includes(kind);
}
