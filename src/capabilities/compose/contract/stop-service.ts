/** Stops a workload in the way that loses the least. */
import { orderContainers, setStopped } from "#api/requests/steer-workload.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import type { SendRequest } from "#api/send-request.ts";
import { lifecycleAnnotation } from "./lifecycle.ts";

/** Whether the workload is a Compose service whose containers stop and start within their pods. */
export function takesContainerOrders(workload: PlainObject): boolean {
  const isLasting = workload.kind === "Deployment" || workload.kind === "DaemonSet";
  return isLasting && lifecycleAnnotation.read(workload).state !== "absent";
}

/** A Compose service keeps its pods, and any other workload loses them. Throws `ApiError`. */
export function stopWorkload(send: SendRequest, workload: PlainObject, graceSeconds?: number): Promise<void> {
  return takesContainerOrders(workload)
    ? orderContainers(send, workload, { action: "stop", graceSeconds })
    : setStopped(send, workload, true);
}
