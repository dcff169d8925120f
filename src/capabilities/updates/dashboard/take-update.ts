/** Takes an update with the signed-in user's rights. The objects are not parsed, because their schemas are large. */
import { objectPath } from "../../../dashboard/link/kube-api.ts";
import type { ObjectPlace } from "../../../dashboard/routes.ts";
import { session } from "../../../dashboard/store.ts";
import { UsageError } from "../../../lib/errors.ts";
import type { ImageUpdate } from "../contract/image-update.ts";
import { canBeTaken } from "../contract/newer-image.ts";
import { buildOwnersPatch, type Workload, withUpdates } from "../contract/workload-images.ts";

export async function takeUpdate(place: ObjectPlace, container: string, digest: string, tag: string): Promise<void> {
  const api = session.value?.api;
  if (api === undefined) throw new UsageError("Sign in again, and reload the page.");
  const read = async <T>(path: string) => (await api.request({ method: "GET", path })).body as T;
  const { items } = await read<{ items: ImageUpdate[] }>(
    `/apis/bramble.io/v1/namespaces/${encodeURIComponent(place.namespace)}/imageupdates`,
  );
  const workload = await read<Workload>(objectPath(place));
  const state = items.find((each) => each.metadata.ownerReferences?.some(({ uid }) => uid === workload.metadata.uid));
  const { image = "", newer = [] } = state?.status.containers?.find((each) => each.name === container) ?? {};
  const update = newer.find((each) => each.tag === tag && each.digest === digest && canBeTaken(each));
  if (update === undefined) throw new UsageError(`${tag} is no longer offered.`);
  const { metadata, spec } = withUpdates(workload, [{ ...update, container, image }]);
  await api.mergePatch(objectPath(place), { metadata: { resourceVersion: metadata.resourceVersion }, spec });
  await api.mergePatch(objectPath(place), buildOwnersPatch(workload));
}
