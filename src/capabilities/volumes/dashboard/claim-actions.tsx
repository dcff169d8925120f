/** Edit and Delete for a claim. Delete says what happens to the data. */

import { apiPath } from "#api/api-path.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { claimsOfPod } from "#api/pod-claims.ts";
import { httpStatus, ignoreStatus } from "#api/send-request.ts";
import type { KubeApi } from "#dashboard/link/kube-api.ts";
import { openRequestSession } from "#dashboard/link/request-session.ts";
import { ObjectActions } from "#dashboard/parts/object-actions.tsx";
import { hrefOf } from "#dashboard/routes.ts";
import type { ClaimState } from "#dashboard/state/fleet-state.ts";
import { UsageError } from "#lib/errors.ts";
import { listDataOfDeletedClaim, listFullTrashWarnings } from "../contract/trash-space.ts";
import { describeDataFate } from "./data-fate.ts";

export function ClaimActions({ claim }: { readonly claim: ClaimState }) {
  const { namespace, name } = claim;
  return (
    <ObjectActions
      place={{ namespace, resource: "persistentvolumeclaims", name }}
      consequence={(api) => describeDeletion(api, claim)}
      isFinal
      onDeleted={() => (location.hash = hrefOf({ view: "added", name: "storage" }))}
    />
  );
}

/** Refuses a claim in use. The API would accept its deletion, and take the data away at the pod's next restart. */
async function describeDeletion(api: KubeApi, { namespace, name, volume }: ClaimState): Promise<string> {
  const pods = await api.listItems<Pod>(apiPath({ resource: "pods", namespace }));
  const user = pods.find(
    (pod) => pod.status?.phase === "Running" && claimsOfPod(pod).some((each) => each.name === name),
  );
  if (user !== undefined)
    throw new UsageError(`The pod ${user.metadata.name} uses this claim. Delete its application first.`);
  if (volume === undefined) return "The claim has no data yet. An application that needs it cannot start.";
  const found = await api
    .send({ method: "GET", path: apiPath({ resource: "persistentvolumes", name: volume }) })
    .catch(ignoreStatus(httpStatus.notFound, httpStatus.forbidden));
  const stored = found as PersistentVolume | undefined;
  const warnings = await listFullTrashWarnings(openRequestSession(api), stored ? listDataOfDeletedClaim(stored) : []);
  const fate = [describeDataFate(stored), ...warnings.map((warning) => `But ${warning}.`)].join(" ");
  return `${fate} Its backups stay. An application that needs the claim cannot start.`;
}
