/** Stops and starts the workload of a Compose service. */
import { buildStopPatch } from "../../../api/rules/stopped-workload.ts";
import type { ObjectSession } from "../../../cli/objects/object-session.ts";
import { type PlainObject, parsePlainObject } from "../../../cli/objects/plain-object.ts";
import { pathOfObject } from "./live-objects.ts";

const replicasManager = "bramble-stop";

export async function setStopped(session: ObjectSession, workload: PlainObject, isStopped: boolean): Promise<void> {
  if (workload.kind !== "Deployment") {
    await patchObject(session, workload, buildStopPatch(workload, isStopped));
    return;
  }
  const { metadata } = await patchObject(session, workload, buildStopPatch(workload, isStopped), replicasManager);
  // Nobody owns the number of replicas afterwards, so that the next apply sets it without a conflict.
  const managedFields = metadata.managedFields?.filter(({ manager }) => manager !== replicasManager);
  await patchObject(session, workload, { metadata: { managedFields } });
}

export async function patchObject(session: ObjectSession, object: PlainObject, body: object, fieldManager = "bramble") {
  const path = pathOfObject(session, object);
  const contentType = "application/merge-patch+json";
  return parsePlainObject(await session.request({ method: "PATCH", path, contentType, query: { fieldManager }, body }));
}
