/** Carries out a restore in this tab, and records its progress. */

import { type RequestSession, retryUntilVoterAnswers } from "#api/typed-requests.ts";
import { openRequestSession } from "#dashboard/link/request-session.ts";
import { errorMessage, showNotice } from "#dashboard/parts/actions.tsx";
import { localizeTimes } from "#dashboard/state/browser-times.ts";
import { session } from "#dashboard/store.ts";
import { UsageError } from "#lib/errors.ts";
import { findClaim } from "../contract/restore/restore-group.ts";
import { readRestoreRequest } from "../contract/restoring.ts";
import { parseClaimKey } from "../contract/source-entries.ts";
import type { RestorePlan } from "./plan-restore.ts";
import { findRestoreRun, type RestoreRun, recordRestoreRun } from "./restore-runs.ts";

/**
 * Plans the restore again, and carries it out if it still has the effects that were `shown`. Does nothing while a restore
 * of one of its claims runs in this tab.
 */
export async function startRestore(
  key: string,
  shown: RestorePlan,
  plan: (requests: RequestSession) => Promise<RestorePlan>,
): Promise<void> {
  const signedIn = session.value;
  const { keys } = shown;
  if (signedIn === undefined || [key, ...keys].some((each) => findRestoreRun(each)?.state === "running")) return;
  let run: RestoreRun = { user: signedIn.user, key, keys, lines: [], state: "running" };
  const update = (changed: Partial<RestoreRun>) => {
    run = { ...run, ...changed };
    recordRestoreRun(run);
  };
  update({});
  const openedAt = location.hash;
  const askBeforeClosing = (event: Event) => event.preventDefault();
  window.addEventListener("beforeunload", askBeforeClosing);
  try {
    const requests = openRequestSession(signedIn.api, (line) => update({ lines: [...run.lines, localizeTimes(line)] }));
    const current = await plan(requests);
    if (JSON.stringify(current) !== JSON.stringify(shown))
      throw new UsageError("Nothing was changed, because the effects would now differ from those that you saw.");
    await current.run();
    update({ state: (await hasWaitingClaim(requests, keys)) ? "waiting" : "done" });
    if (location.hash !== openedAt) showNotice("good", run.lines.at(-1) ?? "");
  } catch (error) {
    update({ state: "failed", failure: errorMessage(error) });
    if (location.hash !== openedAt) showNotice("bad", `The restore of ${key} did not finish. ${run.failure}`);
  } finally {
    window.removeEventListener("beforeunload", askBeforeClosing);
  }
}

async function hasWaitingClaim(requests: RequestSession, keys: readonly string[]): Promise<boolean> {
  const names = keys.flatMap((key) => parseClaimKey(key) ?? []);
  const claims = await Promise.all(
    names.map((name) => retryUntilVoterAnswers(requests, () => findClaim(requests, name))),
  );
  return claims.some((claim) => claim !== undefined && readRestoreRequest(claim) !== undefined);
}
