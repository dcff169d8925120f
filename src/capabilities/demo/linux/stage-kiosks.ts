/** Brings a demo of many boards into the middle of a rollout, by the requests that an owner would send. */
import { setTimeout as pause } from "node:timers/promises";
import { daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { mergePatch, readObject } from "#api/requests/plain-objects.ts";
import { chooseRevisions, versionOfRevision } from "#capabilities/rollouts/contract/pins/choose-revisions.ts";
import { readPinFacts, writePins } from "#capabilities/rollouts/contract/pins/write-pins.ts";
import type { ApiClient } from "#client/api-client.ts";
import { createSender } from "#client/reply.ts";
import type { Peculiarity, PlannedBoard } from "../contract/plan-boards.ts";
import { kioskPath, kioskPlace, kioskRequests, kioskUpdate } from "../contract/sample-applications.ts";
import type { DemoFleet } from "./demo-fleet.ts";

/** Resolves once the second version is on its way, or when `signal` aborts. */
export async function stageKiosks(
  fleet: DemoFleet,
  client: ApiClient,
  boards: readonly PlannedBoard[],
  signal: AbortSignal,
): Promise<void> {
  const send = createSender(client.transport);
  const list = (wanted: Peculiarity) => boards.filter(({ peculiarity }) => peculiarity === wanted);
  for (const request of kioskRequests) await send(request);
  const runsEverywhere = async () =>
    (await client.get(daemonSetResource, kioskPlace)).status.numberAvailable === boards.length;
  while (!signal.aborted && !(await runsEverywhere())) await pause(250);
  if (signal.aborted) return;
  const set = await readObject(send, kioskPath);
  const chosen = chooseRevisions(await readPinFacts(send, set), list("pinned"), undefined);
  const pins = new Map(Array.from(chosen, ([board, revision]) => [board, versionOfRevision(revision)]));
  if (pins.size > 0) await writePins(send, set, pins);
  for (const { name } of list("offline")) await fleet.setPlug({ board: name, isPluggedIn: false });
  await mergePatch(send, kioskPath, kioskUpdate);
}
