/** Connects the `WayKeeper` with the board's link, its voters and its health table. */
import { isSameWay, type LinkWay } from "#api/link-way.ts";
import type { Latest } from "#lib/feed.ts";
import type { Fault } from "#lib/parts/fault.ts";
import { type BoardPartContext, type RunningPart, startLoop } from "#platform/board/board-part.ts";
import { formerVotersOfSlice } from "#platform/board/read-slice.ts";
import { listApiWays } from "#platform/host/api-ways.ts";
import type { VoterNames } from "#platform/host/voter-names.ts";
import { homeOrder } from "#platform/mqtt/home-order.ts";
import { createRekeyDetector } from "../../rekey/rekey-detector.ts";
import { probeWay } from "./probe-way.ts";
import { WayKeeper } from "./way-keeper.ts";

const notSought: Fault = {
  reason: "VoterPathNotChecked",
  message: "the board cannot look for other ways to a voter",
  remedy: "see journalctl -u bramble on the board",
  condition: "Degraded",
};

type Brokers = Latest<readonly string[]>;
export type WayContext = BoardPartContext<{
  readonly voters: Brokers;
  readonly votersOnLan: Brokers;
  readonly named: Brokers;
  readonly names: Latest<VoterNames>;
}>;

export function startKeeper(context: WayContext, lostAtMs: number): RunningPart {
  const { board, desired, link, isConnected, services, clock } = context;
  const keeper = new WayKeeper({
    clock,
    lostAtMs,
    isMetered: board.telemetry.metered,
    first: listWays(context).find((way) => isSameWay(way, services.names.value.way)),
    listWays: () => listWays(context),
    probe: (way) =>
      probeWay(way, {
        credentials: () => board.credentials.current,
        onUnknownCa: createRekeyDetector(board),
        refused: formerVotersOfSlice(desired.slice.value.objects),
      }),
    setWays: (ways) => link.setWays?.(ways),
  });
  if (link.home !== undefined) keeper.recordConnection(link.home.way);
  const loop = startLoop({ name: "link-way", failure: notSought, reconcile: () => keeper.reconcile() }, context);
  isConnected.subscribe(() => {
    keeper.recordConnection(link.home?.way);
    loop.wake();
  });
  return loop;
}

function listWays({ node, board: { identity }, services }: WayContext): readonly LinkWay[] {
  const { voters, votersOnLan, named, names } = services;
  const known = voters.value.length > 0 ? voters.value : identity.voters;
  const brokers = [...homeOrder(node, [...known, ...votersOnLan.value]), ...homeOrder(node, named.value)];
  const usual = Array.from(new Set(brokers), (server): LinkWay => ({ kind: "mqttPort", server }));
  return [...usual, ...listApiWays(brokers, names.value, identity.ports.api)];
}
