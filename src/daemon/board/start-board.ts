/** Starts the parts that run on every board, whether or not a voter is reachable. */

import { join } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";
import { openBoardContext } from "../../agent/board-context.ts";
import { defaultUpkeep } from "../../api/rules/node-pressure/upkeep-settings.ts";
import { BoardServices } from "../../lib/parts/part-service.ts";
import type { Board } from "../../platform/board/board.ts";
import { startParts } from "../../platform/board/start-parts.ts";
import { readBoardFacts } from "../../platform/host/measurements/board-facts.ts";
import { bramble } from "../../platform/host/release.ts";
import { boardCipher } from "../../platform/level/board-cipher.ts";
import { LevelSliceStore } from "../../platform/level/level-slice-store.ts";
import { boardParts } from "../lists/parts.ts";
import type { VoterMembership } from "../voter/voter-membership.ts";
import { openAgentLink } from "./agent-link.ts";
import { membershipService } from "./board-services.ts";

/** A started board. Disposing of it leaves the pods running. */
export interface RunningBoard extends AsyncDisposable {
  readonly services: BoardServices;
}

/** Resolves once the stored slice is loaded and the agent manages its pods. */
export async function startBoard(board: Board, membership: VoterMembership): Promise<RunningBoard> {
  const stack = new AsyncDisposableStack();
  try {
    return { services: await openBoard(board, membership, stack), [Symbol.asyncDispose]: () => stack.disposeAsync() };
  } catch (error) {
    await stack.disposeAsync();
    throw error;
  }
}

async function openBoard(
  board: Board,
  membership: VoterMembership,
  stack: AsyncDisposableStack,
): Promise<BoardServices> {
  const { identity, directory, environment } = board;
  const cipher = boardCipher(board.credentials.current.keyPem);
  const sliceStore = await LevelSliceStore.open(
    join(directory.path, "slice"),
    cipher,
    environment.log.with({ room: "slice" }),
  );
  stack.defer(() => sliceStore.close());
  const context = await openBoardContext({
    ...environment,
    node: identity.node,
    address: identity.address,
    firstLabels: identity.labels,
    facts: await readBoardFacts(directory.path),
    version: bramble.kubeletVersion,
    upkeep: board.upkeep ?? defaultUpkeep,
    link: openAgentLink(board),
    sliceStore,
    isMetered: board.telemetry.metered,
    onTime: (timeMs) => board.time.acceptVoterTime(timeMs),
  });
  stack.use(context);
  const services = new BoardServices(context.onError);
  membershipService.give(services, membership);
  const shared = { ...context, board, lacksLeader: () => membership.lacksLeader };
  // The voter gets a turn while the parts load their code. With `pauseIfBusy`, pods would wait for all of a leader's work.
  await startParts(boardParts, shared, services, stack, nextTurn);
  context.desired.releaseStoredFleetPart();
  return services;
}
