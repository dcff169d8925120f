import { nodeResource } from "#api/kinds/node.ts";
import { type PersistentVolume, persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { list, patch, type RequestSession, retryUntilVoterAnswers } from "#api/typed-requests.ts";
import { type Overview, overviewPath, overviewSchema } from "#protocol/telemetry/overview.ts";
import { readCopyReports } from "./copy-report.ts";

export async function readOverview(session: RequestSession): Promise<Overview> {
  return overviewSchema.parse(await session.request({ method: "GET", path: overviewPath }));
}

/** Reads a board's report on the volume's copies; undefined if there is none, or the board was removed. */
export async function readCopyReport(session: RequestSession, board: string, { metadata }: PersistentVolume) {
  const node = (await list(session, nodeResource, { fieldSelector: `metadata.name=${board}` }))[0];
  return node && readCopyReports(node).get(metadata.name);
}

/** Sets annotations of the volume that the leader acts on; `null` withdraws one. */
export function annotateVolume(
  session: RequestSession,
  { metadata }: { readonly metadata: { readonly name: string } },
  annotations: Readonly<Record<string, string | null>>,
): Promise<void> {
  return retryUntilVoterAnswers(session, () =>
    patch(session, persistentVolumeResource, metadata, { metadata: { annotations } }),
  );
}
