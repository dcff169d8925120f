/** Starts the parts that run on every board, whether or not a voter is reachable, and the board's own voter. */

import { join } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";
import { podsService } from "#agent/agent-services.ts";
import { openBoardContext } from "#agent/board-context.ts";
import { defaultUpkeep } from "#api/rules/node-pressure/upkeep-settings.ts";
import { BoardServices } from "#lib/parts/part-service.ts";
import type { Board } from "#platform/board/board.ts";
import { nodesOfSlice } from "#platform/board/read-slice.ts";
import { startParts } from "#platform/board/start-parts.ts";
import { hasRunSinceBoot } from "#platform/host/health-record.ts";
import { readBoardFacts } from "#platform/host/measurements/board-facts.ts";
import { bramble } from "#platform/host/release.ts";
import { boardCipher } from "#platform/level/board-cipher.ts";
import { LevelSliceStore } from "#platform/level/level-slice-store.ts";
import { laterParts, podParts } from "../lists/parts.ts";
import type { VoterMembership } from "../voter/voter-membership.ts";
import { openAgentLink } from "./agent-link.ts";
import { membershipService } from "./board-services.ts";
import { letPodsStart, mayPodsGoFirst } from "./let-pods-start.ts";

/** A started board. Disposing of it leaves the pods and the voter running. */
export interface RunningBoard extends AsyncDisposable {
  readonly services: BoardServices;
  readonly membership: VoterMembership;
  /** How long the start has waited for pods. */
  readonly waitedMs: number;
}

type OpenVoter = () => Promise<VoterMembership>;

/**
 * Resolves once the stored slice is loaded, the agent manages its pods, and `openVoter` has resolved. After a boot, a voter
 * starts its pods first. A plain board opens its link at once: that costs little, and tells it which pods are gone.
 */
export async function startBoard(board: Board, openVoter: OpenVoter, signal: AbortSignal): Promise<RunningBoard> {
  const stack = new AsyncDisposableStack();
  try {
    return { ...(await openBoard(board, openVoter, signal, stack)), [Symbol.asyncDispose]: () => stack.disposeAsync() };
  } catch (error) {
    await stack.disposeAsync();
    throw error;
  }
}

async function openBoard(board: Board, openVoter: OpenVoter, signal: AbortSignal, stack: AsyncDisposableStack) {
  const { identity, environment } = board;
  // If the board has run since its boot, so do its pods, and users miss only the API.
  let membership = identity.voterId === undefined || hasRunSinceBoot() ? await openVoter() : undefined;
  const context = await openContext(board, stack);
  const { view, objects } = context.desired.slice.value;
  if (!mayPodsGoFirst(view)) membership ??= await openVoter();
  const services = new BoardServices(context.onError);
  const shared = { ...context, board, lacksLeader: () => membership?.lacksLeader ?? true };
  // The voter gets a turn while the parts load their code. With `pauseIfBusy`, pods would wait for all of a leader's work.
  await startParts(podParts, shared, services, stack, nextTurn);
  let waitedMs = 0;
  if (membership === undefined) {
    const isAlone = nodesOfSlice(objects).length <= 1;
    waitedMs = await letPodsStart(podsService.read(services), { ...environment, isAlone }, signal);
    membership = await openVoter();
  }
  membershipService.give(services, membership);
  await startParts(laterParts, shared, services, stack, nextTurn);
  context.desired.releaseStoredFleetPart();
  return { services, membership, waitedMs };
}

async function openContext(board: Board, stack: AsyncDisposableStack) {
  const { identity, directory, environment } = board;
  const cipher = boardCipher(board.credentials.current.keyPem);
  const sliceStore = await LevelSliceStore.open(
    join(directory.path, "slice"),
    cipher,
    environment.log.with({ room: "slice" }),
  );
  stack.defer(() => sliceStore.close());
  return stack.use(
    await openBoardContext({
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
    }),
  );
}
