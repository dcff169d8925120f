/** Lets the failed Jobs and ended containers of a project run again, before its apply. */

import { deleteObject, formatPlainName } from "#api/requests/plain-objects.ts";
import { orderContainers } from "#api/requests/steer-workload.ts";
import { hasStopOrder } from "#api/rules/container-order.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import type { RequestSession } from "#api/typed-requests.ts";
import { appNameLabel } from "../annotations.ts";
import { mustRunAgain } from "../failed-services.ts";
import { takesContainerOrders } from "../stop-service.ts";
import { fetchLiveObjects, ignoreForbidden, listKind } from "./live-objects.ts";

/** Deletes a failed Job, which the apply creates again. An ended container starts again with its files. */
export async function repeatFailedRuns(
  session: RequestSession,
  namespace: string,
  objects: readonly PlainObject[],
  isPreview: boolean,
): Promise<void> {
  const services = new Set<string | undefined>();
  for (const kind of ["Job", "Pod"]) {
    const listed = (await ignoreForbidden(listKind(session, kind, namespace, appNameLabel))) ?? [];
    for (const failed of listed.filter((live) => mustRunAgain(live, objects) && !hasStopOrder(live))) {
      session.io.err(`${formatPlainName(failed)} has failed or ended, and ${isPreview ? "would run" : "runs"} again\n`);
      if (isPreview) continue;
      if (kind === "Job") await deleteObject(session.request, failed);
      else services.add(failed.metadata.labels?.[appNameLabel]);
    }
  }
  const owners = objects.filter((object) => takesContainerOrders(object) && services.has(object.metadata.name));
  for (const workload of await fetchLiveObjects(session, owners))
    if (!hasStopOrder(workload)) await orderContainers(session.request, workload, { action: "start" });
}
