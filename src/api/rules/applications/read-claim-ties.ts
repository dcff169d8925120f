/** Reads through the API which claims belong together, for commands and pages. */
import { listObjects } from "../../requests/plain-objects.ts";
import { httpStatus, ignoreStatus, type SendRequest } from "../../send-request.ts";
import { workloadResourceNames } from "./application-ref.ts";
import { type ClaimTies, findClaimTies, type TyingObject } from "./claim-ties.ts";

/** `known` are the pods, claims and volumes that count. Workloads that the user may not list are left out. */
export async function readClaimTies(
  send: SendRequest,
  namespace: string,
  known: readonly TyingObject[],
): Promise<ClaimTies> {
  const lists = await Promise.all(
    workloadResourceNames.map((resource) =>
      listObjects(send, { resource, namespace }).catch(ignoreStatus(httpStatus.forbidden)),
    ),
  );
  return findClaimTies([...lists.flatMap((list) => list ?? []), ...known]);
}
