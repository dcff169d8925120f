/** Lists the volumes that serve no claim, for `bramble volume status`. */

import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { staysWithoutClaim } from "#api/rules/volumes/reclaiming.ts";
import { httpStatus, ignoreStatus } from "#api/send-request.ts";
import { list, type RequestSession } from "#api/typed-requests.ts";
import { boardLabel } from "#api/volume-names.ts";
import { textTable } from "#cli/output.ts";

/** Returns undefined if there are none. The users of one namespace see none, because volumes outlive namespaces. */
export async function formatRetainedVolumes(
  session: RequestSession,
  namespace: string | undefined,
): Promise<string | undefined> {
  const volumes = await list(session, persistentVolumeResource).catch(ignoreStatus(httpStatus.forbidden));
  const rows = (volumes ?? [])
    .filter(({ status }) => status.phase === "Released" || status.phase === "Available")
    .filter((volume) => volume.metadata.labels?.[boardLabel] !== undefined && staysWithoutClaim(volume))
    .filter(({ spec }) => namespace === undefined || spec.claimRef?.namespace === namespace)
    .map((volume) => {
      const { claimRef, capacity } = volume.spec;
      const claim = claimRef === undefined ? "-" : `${claimRef.namespace}/${claimRef.name}`;
      return [volume.metadata.name, claim, volume.metadata.labels?.[boardLabel] ?? "", capacity?.["storage"] ?? "-"];
    });
  return rows.length === 0 ? undefined : textTable([["RETAINED VOLUME", "FORMER CLAIM", "BOARD", "SIZE"], ...rows]);
}
