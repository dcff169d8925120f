/** Refuses a BoardJob that names a volume which no board has, and names those that exist. */
import { ApiError } from "#api/api-error.ts";
import { daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { isOfKind } from "#api/resource.ts";
import { perBoardVolumeOf, readPerBoardVolumes } from "#api/rules/volumes/per-board-claims.ts";
import { invalid } from "#api/validation/cause.ts";
import type { AdmissionContext, Submitted, ValidatingStep } from "#apiserver/admission/admission.ts";
import { readCollection } from "#apiserver/storage/object-store.ts";
import { boardJobResource } from "../contract/board-job.ts";

/** Only new names are checked, so that a job can be changed while its application is gone. */
export const refuseUnknownClaims: ValidatingStep = (context, request) => {
  if (request.subresource !== undefined) return undefined;
  const before = listClaimNames(request.oldObject);
  const names = listClaimNames(request.object).map((name) => (before.includes(name) ? undefined : name));
  return names.some((name) => name !== undefined) ? requireVolumes(context, request, names) : undefined;
};

/** One entry for each of the template's volumes. */
function listClaimNames(job: ApiObject | undefined): readonly (string | undefined)[] {
  if (job === undefined || !isOfKind(boardJobResource, job)) return [];
  return (job.spec.template.spec.volumes ?? []).map(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName);
}

async function requireVolumes(
  { fleet }: AdmissionContext,
  { resource, namespace, name: jobName }: Submitted,
  names: readonly (string | undefined)[],
): Promise<undefined> {
  const claims = (await readCollection(fleet, persistentVolumeClaimResource, namespace)).map(({ object }) => object);
  // A service that was just applied has no claims yet.
  const declared = (await readCollection(fleet, daemonSetResource, namespace)).flatMap(({ object }) =>
    isOfKind(daemonSetResource, object) ? [...readPerBoardVolumes(object.spec.template.metadata).keys()] : [],
  );
  const known = [...new Set([...declared, ...claims.flatMap((claim) => perBoardVolumeOf(claim) ?? [])])].sort();
  const causes = names.flatMap((name, index) => {
    if (name === undefined || known.includes(name)) return [];
    const claim = claims.find(({ metadata }) => metadata.name === name);
    const path = `spec.template.spec.volumes[${index}].persistentVolumeClaim.claimName`;
    return invalid(path, name, explainUnknownName(claim, known, namespace ?? ""));
  });
  if (causes.length > 0) throw ApiError.invalid(resource, jobName, causes);
}

function explainUnknownName(claim: ApiObject | undefined, known: readonly string[], namespace: string): string {
  const volume = claim && perBoardVolumeOf(claim);
  if (volume !== undefined) return `is the claim of one board: write ${volume}, and each board uses its own`;
  if (claim !== undefined) return "is one claim for the whole fleet, and not a volume of each board: use a CronJob";
  const missing = `no global service in the namespace ${namespace} has this volume`;
  if (known.length > 0) return `${missing}: choose one of ${known.join(", ")}`;
  return `${missing}, or any other: apply the application first, or create the job in its namespace`;
}
