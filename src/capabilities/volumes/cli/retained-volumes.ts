/** Lists the volumes that serve no claim, for `bramble volume status`. */

import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { quantityValue } from "#api/meta/quantity.ts";
import { staysWithoutClaim } from "#api/rules/volumes/reclaiming.ts";
import { httpStatus, ignoreStatus } from "#api/send-request.ts";
import { list, type RequestSession } from "#api/typed-requests.ts";
import { boardLabel } from "#api/volume-names.ts";
import { type AnswerPart, listFacts } from "#cli/answer.ts";
import { textTable } from "#cli/output.ts";

/** The users of one namespace see none, because volumes outlive namespaces. */
export async function describeRetainedVolumes(
  session: RequestSession,
  namespace: string | undefined,
): Promise<AnswerPart> {
  const volumes = await list(session, persistentVolumeResource).catch(ignoreStatus(httpStatus.forbidden));
  const retained = (volumes ?? [])
    .filter(({ status }) => status.phase === "Released" || status.phase === "Available")
    .filter((volume) => volume.metadata.labels?.[boardLabel] !== undefined && staysWithoutClaim(volume))
    .filter(({ spec }) => namespace === undefined || spec.claimRef?.namespace === namespace)
    .map(({ metadata, spec: { claimRef, capacity } }) => ({
      name: metadata.name,
      claim: claimRef && `${claimRef.namespace}/${claimRef.name}`,
      board: metadata.labels?.[boardLabel] ?? "",
      size: capacity?.["storage"],
    }));
  const rows = retained.map(({ name, claim = "-", board, size = "-" }) => [name, claim, board, size]);
  return {
    text: rows.length === 0 ? "" : textTable([["RETAINED VOLUME", "FORMER CLAIM", "BOARD", "SIZE"], ...rows]),
    tables: {
      retained: listFacts(retained, "name", "claim", "board", { bytes: ({ size }) => size && quantityValue(size) }),
    },
  };
}
