/** Notices when this board's clock is set or synchronized, and saves the latest certain time for the next start. */

import { X509Certificate } from "node:crypto";
import type { HostRoot } from "#doctor/ports.ts";
import { doublingMs } from "#lib/backoff.ts";
import { msUntilNextInterval, pulseMs } from "#lib/clock.ts";
import { clockFloorMs, type FleetClock } from "#lib/fleet-clock.ts";
import type { Part, PartContext } from "#lib/parts/part-loop.ts";
import { type BoardPartContext, definePart, type RunningPart, startLoop } from "#platform/board/board-part.ts";
import { hasBatteryClock, isChronySynchronized, timesyncPath } from "#platform/host/doctor/clock-keeper.ts";
import { directoryRoot } from "#platform/host/doctor/directory-root.ts";
import type { FleetDirectory } from "#platform/host/fleet-directory.ts";
import { signedAtMs } from "#platform/pki/validity.ts";
import type { VoterMembership } from "../../voter/voter-membership.ts";
import { membershipService } from "../board-services.ts";

/** The process wakes at this pulse anyway, and the check of a synchronized clock only reads two numbers. */
const checkEveryMs = 3 * pulseMs;
/** Asking chrony starts a process, so it is asked less and less often after a start or a step. */
const searchDelays = { delayMsMin: checkEveryMs, delayMsMax: 5 * 60_000 };
/** While the time is unknown, other voters are asked this often. */
const askEveryMs = 3_600_000;
/** A later time is saved at most once a day, to limit flash wear; restarts cause no extra writes. */
const writeEveryMs = 86_400_000;

/** Returns a lower bound for the time: the latest of a built-in date, the certificate's start and the saved time. */
export async function clockFloor(certificatePem: string, directory: FleetDirectory): Promise<number> {
  const signedMs = signedAtMs(new X509Certificate(certificatePem).validToDate);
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
  let writtenMs: number | undefined;
  let searches = 0;
  let searchAtMs = Number.NEGATIVE_INFINITY;
  let askAtMs = Number.NEGATIVE_INFINITY;

  async function findSource(): Promise<void> {
    const wasSet = clock.noticeStep();
    if (clock.isSynchronized && !wasSet) return;
    if (await root.exists(timesyncPath)) return clock.trustMachineClock("timeServer");
    if (wasSet) {
      clock.trustMachineClock("hand");
      searches = 0;
    } else if (clock.monotonicMs() < searchAtMs) return;
    searchAtMs = clock.monotonicMs() + doublingMs(searchDelays, searches);
    searches += 1;
    if (await isChronySynchronized(root)) clock.trustMachineClock("timeServer");
    else if (clock.trustedNowMs === undefined && (await hasBatteryClock(root))) clock.trustMachineClock("battery");
  }

  /** Does not wait for the answer: voters that are away would delay the checks. */
  function askIfUnsure(): void {
    if (clock.certainMs !== undefined || clock.monotonicMs() < askAtMs) return;
    askAtMs = clock.monotonicMs() + askEveryMs;
    void ask().then((timeMs) => timeMs !== undefined && clock.acceptVoterTime(timeMs));
  }

  async function saveFloor(): Promise<void> {
    writtenMs ??= (await directory.readClockFloor().catch(() => undefined)) ?? 0;
    const { certainMs } = clock;
    // A floor in the future is replaced at once, or the next start would believe it.
    if (certainMs === undefined || (certainMs >= writtenMs && certainMs < writtenMs + writeEveryMs)) return;
    await directory.writeClockFloor(certainMs);
    writtenMs = certainMs;
  }

  return {
    name: "clock",
    failure: {
      reason: "TimeNotSaved",
      message: "the time cannot be saved for the next start",
      remedy: "see bramble doctor on the board",
      condition: "Degraded",
    },
    retryMsMax: 60_000,
    reconcileMsMax: Number.POSITIVE_INFINITY,
    async reconcile() {
      await findSource();
      askIfUnsure();
      await saveFloor();
      return { againMs: msUntilNextInterval(clock, checkEveryMs) };
    },
  };
}
