/** Lists the volumes that serve no claim, for `bramble volume status`. */
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { list, type RequestSession } from "#api/typed-requests.ts";
import { textTable } from "#cli/output.ts";
import { isTakenAlong } from "../contract/moves/board-volumes.ts";
import { boardOf } from "../contract/moves/fleet-state.ts";
import { ignoreForbidden } from "./local-orders.ts";

/** Returns undefined if there are none. The users of one namespace see none, because volumes outlive namespaces. */
export async function formatRetainedVolumes(
  session: RequestSession,
  namespace: string | undefined,
): Promise<string | undefined> {
  const rows = ((await list(session, persistentVolumeResource).catch(ignoreForbidden)) || [])
    .filter(({ status }) => status.phase === "Released" || status.phase === "Available")
    .filter((volume) => boardOf(volume) !== undefined && isTakenAlong({ volume, claim: undefined }))
    .filter(({ spec }) => namespace === undefined || spec.claimRef?.namespace === namespace)
    .map((volume) => {
      const { claimRef, capacity } = volume.spec;
      const claim = claimRef === undefined ? "-" : `${claimRef.namespace}/${claimRef.name}`;
      return [volume.metadata.name, claim, boardOf(volume) ?? "", capacity?.["storage"] ?? "-"];
    });
  return rows.length === 0 ? undefined : textTable([["RETAINED VOLUME", "FORMER CLAIM", "BOARD", "SIZE"], ...rows]);
}
