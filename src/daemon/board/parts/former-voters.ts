/** Looks for the former voters of a recovered fleet while the board has no link, so that they run no second fleet. */
import type { Fault } from "#lib/parts/fault.ts";
import type { Outcome } from "#lib/parts/part-loop.ts";
import { type ContextFor, definePart, type RunningPart, startLoop } from "#platform/board/board-part.ts";
import { dismissedVotersOfSlice } from "#platform/board/read-slice.ts";
import type { DismissedVoter } from "#protocol/recovery-exchange.ts";
import { votersFeed, votersOnLanFeed } from "../board-services.ts";

/** The leader of the former fleet declares this board lost after 10 s. */
const roundMs = 5_000;

const notSought: Fault = {
  reason: "FormerVotersNotSought",
  message: "the board cannot look for the voters that lost their vote in a recovery",
  remedy: "start the voter on which the fleet was recovered",
  condition: "Degraded",
};

const needs = { voters: votersFeed, votersOnLan: votersOnLanFeed };

export const formerVotersPart = definePart({ name: "former-voters", needs, start: startSearch });

function startSearch(context: ContextFor<typeof needs>): RunningPart {
  const { board, desired, isConnected, services } = context;
  let dismissed: readonly DismissedVoter[] = [];
  const isDue = () => dismissed.length > 0 && !isConnected.value;
  const reconcile = async (): Promise<Outcome> => {
    if (!isDue()) return {};
    // Imported late, because most fleets are never recovered.
    const { tellFormerVoters } = await import("../../recovery/tell-former-voters.ts");
    await tellFormerVoters(board, { dismissed, brokers: services.voters.value, onLan: services.votersOnLan.value });
    return { againMs: roundMs };
  };
  const loop = startLoop({ name: "former-voters", failure: notSought, reconcile }, context);
  desired.slice.follow(({ objects }) => {
    dismissed = dismissedVotersOfSlice(objects);
    if (isDue()) loop.wake();
  });
  isConnected.subscribe(() => loop.wake());
  return loop;
}
