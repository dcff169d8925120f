/** Plans the changes of the forms for updates. The objects are not parsed, because their schemas are large. */

import { apiPath, apiVersionOfPlural } from "#api/api-path.ts";
import type { ChangeTarget } from "#api/requests/object-change.ts";
import { readRevisions } from "#api/requests/read-revisions.ts";
import type { Workload } from "#api/rules/workload-template.ts";
import type { KubeApi } from "#dashboard/link/kube-api.ts";
import type { PlannedChange } from "#dashboard/link/planned-change.ts";
import type { WorkloadState } from "#dashboard/state/fleet-state.ts";
import { UsageError } from "#lib/errors.ts";
import type { ImageUpdate } from "../contract/image-update.ts";
import { canBeTaken, isSwitchedOff } from "../contract/newer-image.ts";
import { withoutUpdate } from "../contract/undo-update.ts";
import { buildUpdateRequest, needsLeader } from "../contract/update-request.ts";
import { readUpdateSettings, updateAfterAnnotation, updatesAnnotation } from "../contract/update-settings.ts";
import { withUpdates } from "../contract/workload-images.ts";

/** The kinds that can get updates, by their resources. */
const updatedKinds: ReadonlyMap<string, string> = new Map([
  ["cronjobs", "CronJob"],
  ["daemonsets", "DaemonSet"],
  ["deployments", "Deployment"],
  ["statefulsets", "StatefulSet"],
]);

export function buildTarget({ namespace, resource, name }: WorkloadState): ChangeTarget {
  return { apiVersion: apiVersionOfPlural(resource), kind: updatedKinds.get(resource) ?? "", namespace, name };
}

/** Returns undefined if the fleet does not look for this workload's updates. */
export async function findImageUpdate(
  api: KubeApi,
  { namespace, uid }: WorkloadState,
): Promise<ImageUpdate | undefined> {
  const items = await api.listItems<ImageUpdate>(apiPath({ resource: "imageupdates", namespace }));
  return items.find(
    (each) => !isSwitchedOff(each) && each.metadata.ownerReferences?.some((owner) => owner.uid === uid),
  );
}

export function requestLook(api: KubeApi, { metadata: { namespace = "", name }, spec }: ImageUpdate): Promise<void> {
  return api.mergePatch(apiPath({ resource: "imageupdates", namespace, name }), {
    spec: { lookRequest: spec.lookRequest + 1 },
  });
}

export async function planUpdate(
  api: KubeApi,
  workload: WorkloadState,
  container: string,
  tag: string,
  withoutData: boolean,
): Promise<PlannedChange[]> {
  const state = await findImageUpdate(api, workload);
  const { image = "", newer = [] } = state?.status.containers?.find(({ name }) => name === container) ?? {};
  const update = newer.find((each) => each.tag === tag && canBeTaken(each));
  if (state === undefined || update === undefined) throw new UsageError(`${tag} is no longer offered.`);
  const updates = [{ ...update, container, image }];
  const { body } = await api.request({ method: "GET", path: apiPath(workload) });
  if (needsLeader(body as Workload)) {
    const target = {
      apiVersion: "bramble.io/v1",
      kind: "ImageUpdate",
      namespace: workload.namespace,
      name: state.metadata.name,
    };
    const spec = { ...state.spec, request: buildUpdateRequest(updates, withoutData) };
    return [{ type: "update", target, change: (current) => ({ ...current, spec }) }];
  }
  const change = (current: object) => withUpdates(current as Workload, updates);
  return [{ type: "update", target: buildTarget(workload), change, keepsManagers: true }];
}

export async function planUndo(api: KubeApi, workload: WorkloadState, container: string): Promise<PlannedChange[]> {
  const revisions = await readRevisions(api.send, workload.resource, workload);
  const change = (current: object) => withoutUpdate(current as Workload, container, revisions);
  return [{ type: "update", target: buildTarget(workload), change, keepsManagers: true }];
}

export interface ModeInput {
  readonly mode: string;
  /** The minimum age of a build, such as `3d`; empty for none. */
  readonly age: string;
}

/** Plans the annotations of a workload or namespace. Throws `UsageError`. */
export function planMode(target: ChangeTarget, { mode, age }: ModeInput): PlannedChange[] {
  const wanted = {
    [updatesAnnotation]: mode,
    ...(takesUpdates(mode) && { [updateAfterAnnotation]: age.trim() || undefined }),
  };
  if (readUpdateSettings([{ annotations: wanted as Record<string, string> }])?.problem !== undefined)
    throw new UsageError("Enter the minimum age as a duration, such as 12h or 3d.");
  const change = ({ metadata, ...rest }: Workload) => ({
    ...rest,
    metadata: { ...metadata, annotations: { ...metadata.annotations, ...wanted } },
  });
  return [{ type: "update", target, change: (current) => change(current as Workload) }];
}

/** Whether the fleet takes updates by itself in this mode. */
export function takesUpdates(mode: string): boolean {
  return mode !== "off" && mode !== "notify";
}
