/** Finds out whether this board's clock is reliable, and saves the latest certain time for the next start. */

import { X509Certificate } from "node:crypto";
import type { HostRoot } from "../../../doctor/ports.ts";
import type { FleetClock } from "../../../lib/fleet-clock.ts";
import type { Part, PartContext } from "../../../lib/parts/part-loop.ts";
import { type BoardPartContext, definePart, type RunningPart, startLoop } from "../../../platform/board/board-part.ts";
import { isClockReliable } from "../../../platform/host/doctor/clock-keeper.ts";
import { directoryRoot } from "../../../platform/host/doctor/directory-root.ts";
import type { FleetDirectory } from "../../../platform/host/fleet-directory.ts";
import { boardDays, clockFloorMs } from "../../../platform/pki/validity.ts";
import type { VoterMembership } from "../../voter/voter-membership.ts";
import { membershipService } from "../board-services.ts";

const dayMs = 24 * 60 * 60 * 1000;
/** The clock is checked this often, because a time server may become reachable at any moment. */
const checkEveryMs = 5 * 60_000;
/** While the time is unknown, other voters are asked only at every twelfth check. */
const checksPerQuestion = 12;
/** The time is saved at most once a day, to limit flash wear; restarts cause no extra writes. */
const writeEveryMs = dayMs;

/** Returns a lower bound for the time: the latest of a built-in date, the certificate's start and the saved time. */
export async function clockFloor(certificatePem: string, directory: FleetDirectory): Promise<number> {
  const signedMs = Date.parse(new X509Certificate(certificatePem).validTo) - boardDays * dayMs;
  return Math.max(clockFloorMs, signedMs, (await directory.readClockFloor()) ?? 0);
}

export interface TimeOptions {
  readonly clock: FleetClock;
  readonly root: HostRoot;
  readonly directory: Pick<FleetDirectory, "readClockFloor" | "writeClockFloor">;
  /** Asks another voter for the time; undefined if none has a reliable time. Never rejects. */
  readonly ask: () => Promise<number | undefined>;
}

export const boardClockPart = definePart({
  name: "clock",
  needs: { membership: membershipService },
  start: (context) => startClock(context, context.services.membership),
});

export function startClock(
  context: PartContext & Pick<BoardPartContext, "board">,
  membership: VoterMembership,
): RunningPart {
  const { time: clock, directory } = context.board;
  return startLoop(
    clockPart({ clock, root: directoryRoot("/"), directory, ask: () => membership.fetchVoterTime() }),
    context,
  );
}

export function clockPart({ clock, root, directory, ask }: TimeOptions): Part {
  let written: number | undefined;
  let checks = 0;
  return {
    name: "clock",
    failure: {
      reason: "TimeNotSaved",
      message: "the time cannot be saved for the next start",
      remedy: "see bramble doctor on the board",
      condition: "Degraded",
    },
    retryMsMax: checkEveryMs,
    reconcileMsMax: Number.POSITIVE_INFINITY,
    async reconcile() {
      written ??= (await directory.readClockFloor().catch(() => undefined)) ?? 0;
      if (clock.trustedNowMs === undefined && (await isClockReliable(root))) clock.trustMachineClock();
      const toldMs = clock.certainMs === undefined && checks % checksPerQuestion === 0 ? await ask() : undefined;
      checks += 1;
      if (toldMs !== undefined) clock.acceptVoterTime(toldMs);
      const certainMs = clock.certainMs;
      if (certainMs !== undefined && certainMs - written >= writeEveryMs) {
        await directory.writeClockFloor(certainMs);
        written = certainMs;
      }
      return { againMs: checkEveryMs };
    },
  };
}
