/** Reads what a pin depends on, and writes the pins of a DaemonSet or a Project, for commands and pages. */
import { pathOfObject } from "#api/api-path.ts";
import { mergePatch, readObject } from "#api/requests/plain-objects.ts";
import { readBoardPins } from "#api/rules/daemon-set/board-pins.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { hasStatus, httpStatus, type SendRequest } from "#api/send-request.ts";
import { UsageError } from "#lib/errors.ts";
import { readRolloutStatus, readSelectedPods, readStoredRevisions } from "../history/read-history.ts";
import type { PinFacts } from "./choose-revisions.ts";
import { pinsPatch } from "./pins-patch.ts";

/** A manager of its own, so that no apply takes the annotation for its own and removes it. */
const fieldManager = "bramble-pin";
/** The status of a DaemonSet changes often during a rollout. */
const attemptsMax = 10;

/** Throws `UsageError` if the user may not list pods. */
export async function readPinFacts(send: SendRequest, set: PlainObject): Promise<PinFacts> {
  const [{ revisions }, pods, status] = await Promise.all([
    readStoredRevisions(send, set),
    readSelectedPods(send, set),
    readRolloutStatus(send, set),
  ]);
  if (pods === undefined) throw new UsageError("a pin needs the right to list pods, to see what each board runs");
  return { revisions, pods, pins: readBoardPins(set), good: status?.good };
}

/** Changes the pins as `pinsPatch` does, and keeps those that others have written meanwhile. Throws `ApiError`. */
export async function writePins(
  send: SendRequest,
  set: PlainObject,
  changes: ReadonlyMap<string, string | undefined>,
  { isDryRun = false } = {},
): Promise<void> {
  const path = pathOfObject(set);
  const query = { fieldManager, ...(isDryRun && { dryRun: "All" }) };
  for (let attempt = 1; ; attempt += 1) {
    try {
      await mergePatch(send, path, pinsPatch(await readObject(send, path), changes), query);
      return;
    } catch (error) {
      if (attempt === attemptsMax || !hasStatus(error, httpStatus.conflict)) throw error;
    }
  }
}
