/** Warns whoever deletes a claim or its namespace while the trash may have no space for the data. */
import { nodeResource } from "#api/kinds/node.ts";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { Resource } from "#api/resource.ts";
import { volumeOfClaim } from "#api/rules/volumes/volume-of-claim.ts";
import type { ValidatingStep } from "#apiserver/admission/admission.ts";
import { objectKey } from "#apiserver/storage/object-key.ts";
import { type ObjectStore, readCollection } from "#apiserver/storage/object-store.ts";
import { describeFullTrash, listDataOfDeletedClaim } from "../contract/trash-space.ts";

const warningsMax = 10;

export const warnOfFullTrashOnDeletion: ValidatingStep = ({ fleet }, request) => {
  const { operation, resource, name, oldObject, warn } = request;
  if (operation !== "DELETE" || resource.group !== "") return undefined;
  const warnOfClaims = async (claims: readonly unknown[]) => {
    const warnings = (await Promise.all(claims.map((claim) => listWarnings(fleet, claim)))).flat();
    for (const warning of warnings.slice(0, warningsMax)) warn(warning);
    if (warnings.length > warningsMax) warn(`the same holds for ${warnings.length - warningsMax} more claims`);
    return undefined;
  };
  if (resource.plural === "persistentvolumeclaims") return warnOfClaims([oldObject]);
  if (resource.plural !== "namespaces") return undefined;
  return readCollection(fleet, persistentVolumeClaimResource, name).then((stored) =>
    warnOfClaims(stored.map(({ object }) => object)),
  );
};

async function listWarnings(fleet: ObjectStore, object: unknown): Promise<readonly string[]> {
  const claim = persistentVolumeClaimResource.schema.safeParse(object).data;
  if (claim?.spec.volumeName === undefined) return [];
  const named = await findObject(fleet, persistentVolumeResource, claim.spec.volumeName);
  const volume = volumeOfClaim(claim, () => named);
  const warnings: string[] = [];
  for (const data of volume === undefined ? [] : listDataOfDeletedClaim(volume)) {
    const node = await findObject(fleet, nodeResource, data.board);
    const warning = node && describeFullTrash(data, node);
    if (warning !== undefined) warnings.push(warning);
  }
  return warnings;
}

async function findObject<T extends ApiObject>(
  fleet: ObjectStore,
  resource: Resource<T>,
  name: string,
): Promise<T | undefined> {
  return resource.schema.safeParse((await fleet.get(objectKey(resource, { name })))?.object).data;
}
