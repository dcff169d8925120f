/** Requests for the objects of a claim, repeated while a board or the voters are not ready for them. */
import { ApiError } from "../../../api/api-error.ts";
import { nodeResource } from "../../../api/kinds/node.ts";
import { type PersistentVolume, persistentVolumeResource } from "../../../api/kinds/persistent-volume.ts";
import type { ObjectSession } from "../../../cli/objects/object-session.ts";
import { askEveryMs, list, patch, retryUntilVoterAnswers } from "../../../cli/objects/typed-requests.ts";
import { retry } from "../../../cli/poll.ts";
import { readCopyReports } from "../contract/copy-report.ts";

/** A board may need this long to end a pod that the API has deleted, or to notice that a volume has moved. */
const timeoutMs = 60_000;

/** Reads a board's report on the volume's copies; undefined if there is none, or the board was removed. */
export async function readCopyReport(session: ObjectSession, board: string, { metadata }: PersistentVolume) {
  const node = (await list(session, nodeResource, { fieldSelector: `metadata.name=${board}` }))[0];
  return node && readCopyReports(node).get(metadata.name);
}

/** Sets annotations of the volume that the leader acts on; `null` withdraws one. */
export function annotateVolume(
  session: ObjectSession,
  { metadata }: { readonly metadata: { readonly name: string } },
  annotations: Readonly<Record<string, string | null>>,
): Promise<void> {
  return retryUntilVoterAnswers(session, () =>
    patch(session, persistentVolumeResource, metadata, { metadata: { annotations } }),
  );
}

/** Repeats an action while the board answers that it is not ready. */
export async function retryUntilReady<T>(
  session: ObjectSession,
  signal: AbortSignal,
  action: () => Promise<T>,
): Promise<T> {
  const isTemporary = (thrown: unknown) => thrown instanceof ApiError && thrown.reason === "ServiceUnavailable";
  return retry(session.io, { everyMs: askEveryMs, timeoutMs, signal }, isTemporary, action);
}
