/** Takes an update with the signed-in user's rights. This file is loaded at the first click. */
import { objectPath } from "../../../dashboard/link/kube-api.ts";
import type { ObjectPlace } from "../../../dashboard/routes.ts";
import { session } from "../../../dashboard/store.ts";
import { UsageError } from "../../../lib/errors.ts";
import { rolloutStateName } from "../../rollouts/contract/rollout-state.ts";
import { imageUpdateResource } from "../contract/image-update.ts";
import { canBeTaken } from "../contract/newer-image.ts";
import { buildOwnersPatch, withUpdates, workloadResources } from "../contract/workload-images.ts";

export async function takeUpdate(place: ObjectPlace, container: string, digest: string, tag: string): Promise<void> {
  const api = session.value?.api;
  const resource = workloadResources.find(({ plural }) => plural === place.resource);
  if (api === undefined || resource === undefined) throw new UsageError("Sign in again, and reload the page.");
  const read = async (path: string) => (await api.request({ method: "GET", path })).body;
  const name = rolloutStateName(resource.kind, place.name);
  const { status } = imageUpdateResource.schema.parse(
    await read(`/apis/bramble.io/v1/namespaces/${encodeURIComponent(place.namespace)}/imageupdates/${name}`),
  );
  const { image = "", newer = [] } = status.containers?.find((each) => each.name === container) ?? {};
  const update = newer.find((each) => each.tag === tag && each.digest === digest && canBeTaken(each));
  if (update === undefined) throw new UsageError(`${tag} is no longer offered.`);
  const workload = resource.schema.parse(await read(objectPath(place)));
  const { metadata, spec } = withUpdates(workload, [{ ...update, container, image }]);
  await api.mergePatch(objectPath(place), { metadata: { resourceVersion: metadata.resourceVersion }, spec });
  await api.mergePatch(objectPath(place), buildOwnersPatch(workload));
}
