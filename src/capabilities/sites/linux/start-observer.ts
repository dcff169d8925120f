/** Tells the fleet whether the lost boards of this site still answer. */

import type { Latest } from "#lib/feed.ts";
import type { Fault } from "#lib/parts/fault.ts";
import { PartLoop } from "#lib/parts/part-loop.ts";
import { gatewayOf } from "#network/render/links.ts";
import type { BoardPartContext } from "#platform/board/board-part.ts";
import { isReachable } from "#platform/host/network/is-reachable.ts";
import {
  type LostBoard,
  lostBoardKind,
  lostBoardSchema,
  observerReport,
  type Sighting,
} from "../contract/observers.ts";

/** The first check waits this long too, so that a restart of a neighbour's `bramble` causes no write. */
const checkEveryMs = 5_000;

const failure: Fault = {
  reason: "NeighboursNotChecked",
  message: "the board cannot check whether the offline boards of its site are alive",
  remedy: "see journalctl -u bramble on the board",
  condition: "Degraded",
};

export function startObserver(
  context: BoardPartContext<{ readonly unreachable: Latest<ReadonlySet<string>> }>,
): PartLoop {
  const { desired, reporter, services, isConnected, clock } = context;
  const listRequests = () => desired.slice.value.view.list(lostBoardSchema, lostBoardKind);
  let dueMs: number | undefined;

  /** Returns no sighting while the board is silent, but the tunnel does not yet count it as unreachable. */
  async function checkBoard({
    metadata: { name: board },
    spec: { lostTime, podCidr },
  }: LostBoard): Promise<Sighting[]> {
    // The tunnel's own watch goes on probing an unreachable board.
    if (services.unreachable.value.has(board)) return [{ board, lostTime, isAlive: false }];
    const { address } = gatewayOf(podCidr);
    const isAlive = (await isReachable(address)) || (await isReachable(address));
    return isAlive ? [{ board, lostTime, isAlive }] : [];
  }

  async function reconcile() {
    const requests = listRequests();
    if (requests.length === 0 || !isConnected.value) {
      dueMs = undefined;
      return undefined;
    }
    dueMs ??= clock.monotonicMs() + checkEveryMs;
    if (clock.monotonicMs() < dueMs) return { againMs: dueMs - clock.monotonicMs() };
    const sightings = (await Promise.all(requests.map(checkBoard))).flat();
    reporter.node.annotate(observerReport.entry(sightings));
    dueMs = clock.monotonicMs() + checkEveryMs;
    return { againMs: checkEveryMs };
  }

  const loop = new PartLoop({ name: "observer", failure, reconcile }, context);
  const wakeIfAsked = () => {
    if (listRequests().length > 0) loop.wake();
  };
  desired.followSlice(wakeIfAsked);
  isConnected.subscribe(wakeIfAsked);
  wakeIfAsked();
  return loop;
}
