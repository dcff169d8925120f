/** Brings a demo of many boards into the middle of a rollout, by the requests that an owner would send. */

import { setTimeout as pause } from "node:timers/promises";
import { apiPath } from "#api/api-path.ts";
import { readObject } from "#api/requests/plain-objects.ts";
import type { RequestSession } from "#api/typed-requests.ts";
import { chooseRevisions, versionOfRevision } from "#capabilities/rollouts/contract/pins/choose-revisions.ts";
import { readPinFacts, writePins } from "#capabilities/rollouts/contract/pins/write-pins.ts";
import { projectResource } from "#capabilities/rollouts/contract/projects/project.ts";
import type { Peculiarity, PlannedBoard } from "../contract/plan-boards.ts";
import { kiosk } from "../contract/sample-applications.ts";
import { applySample } from "./apply-sample.ts";
import type { DemoFleet } from "./demo-fleet.ts";

/** Resolves once the second revision is on its way, or when `signal` aborts. */
export async function stageKiosks(
  fleet: DemoFleet,
  session: RequestSession,
  boards: readonly PlannedBoard[],
  signal: AbortSignal,
): Promise<void> {
  const send = session.request;
  const list = (wanted: Peculiarity) => boards.filter(({ peculiarity }) => peculiarity === wanted);
  await send(kiosk.policy);
  await applySample(session, kiosk.first);
  const path = apiPath({ resource: "projects", ...kiosk.project });
  const runsEverywhere = async () =>
    projectResource.schema.parse(await readObject(send, path)).status.numberAvailable === boards.length;
  while (!signal.aborted && !(await runsEverywhere())) await pause(250);
  if (signal.aborted) return;
  const set = await readObject(send, path);
  const chosen = chooseRevisions(await readPinFacts(send, set), list("pinned"), undefined);
  const pins = new Map(Array.from(chosen, ([board, revision]) => [board, versionOfRevision(revision)]));
  if (pins.size > 0) await writePins(send, set, pins);
  for (const { name } of list("offline")) await fleet.setPlug({ board: name, isPluggedIn: false });
  await applySample(session, kiosk.second);
}
