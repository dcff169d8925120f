/** Orders boards to give volumes a trashed, stray or empty directory, and waits until that is done. */
import { nodeResource } from "#api/kinds/node.ts";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import { annotate, askEveryMs, type RequestSession, read, retryUntilVoterAnswers } from "#api/typed-requests.ts";
import { UsageError } from "#lib/errors.ts";
import { poll } from "#lib/poll.ts";
import { runOperation } from "./run-operation.ts";
import { beginWithAnnotation, emptyStartPrefix, startedEmptyAnnotation } from "./volume-names.ts";
import { volumeReportOf } from "./volume-report.ts";

const beginMsMax = 180_000;

export interface Beginning {
  readonly board: string;
  /** Identifies the data that the volume starts with: the value of `beginWithAnnotation`. */
  readonly id: string;
}

/** A claim that gets a directory. `from` has its volume now. */
export interface DirectoryChoice extends Beginning {
  readonly claim: PersistentVolumeClaim;
  readonly from: string;
}

/** Gives claims of one namespace their directories in one operation, so that no pod starts on a mixture. */
export async function giveClaimsDirectories(
  session: RequestSession,
  choices: readonly DirectoryChoice[],
  { force, keepsPods = false }: { readonly force: boolean; readonly keepsPods?: boolean },
): Promise<void> {
  await runOperation(session, {
    namespace: choices[0]?.claim.metadata.namespace ?? "default",
    action: "UseDirectory",
    claims: choices.map(({ claim, from, board, id }) => ({
      name: claim.metadata.name,
      directory: id,
      ...(board !== from && { board }),
    })),
    force,
    keepsPods,
  });
}

/** Gives the claims empty directories on the board `to`. Backups of their former data stay until a person releases them. */
export async function startClaimsEmpty(
  session: RequestSession,
  claims: readonly { readonly claim: PersistentVolumeClaim; readonly board: string }[],
  to: string,
  options: Parameters<typeof giveClaimsDirectories>[2],
): Promise<void> {
  const { io } = session;
  for (const { claim } of claims)
    await annotate(session, claim, { [startedEmptyAnnotation]: new Date(io.nowMs()).toISOString() });
  const id = `${emptyStartPrefix}${io.random.below(2 ** 30).toString(16)}`;
  const choices = claims.map(({ claim, board }) => ({ claim, from: board, board: to, id }));
  await giveClaimsDirectories(session, choices, options);
}

/** Waits until the board has given the volume the requested data. Throws `UsageError` if the board fails. */
export async function waitForVolumeData(
  session: RequestSession,
  name: string,
  { board, id }: Beginning,
  signal?: AbortSignal,
): Promise<void> {
  const timeoutError = () =>
    new UsageError(`${board} has not finished, but may have changed the volume already: check that it is online`);
  await poll(session.io, { everyMs: askEveryMs, timeoutMs: beginMsMax, timeoutError, signal }, async () => {
    const { metadata } = await retryUntilVoterAnswers(session, () => read(session, persistentVolumeResource, name));
    // The leader removes the annotation once the board is done.
    if (metadata.annotations?.[beginWithAnnotation] === undefined) return true;
    const node = await retryUntilVoterAnswers(session, () => read(session, nodeResource, board));
    const answer = volumeReportOf(node)?.begun.find((each) => each.volume === name && each.id === id);
    if (answer?.problem !== undefined) throw new UsageError(`${board} cannot do that: ${answer.problem}`);
    return answer !== undefined;
  });
}
