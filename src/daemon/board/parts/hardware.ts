/** Reports overheating, low voltage, and a disk that is full, worn or read-only. */

import { accessSync, constants } from "node:fs";
import { msUntilNextInterval, pulseMs } from "#lib/clock.ts";
import { hasErrorCode } from "#lib/errors.ts";
import type { Fault } from "#lib/parts/fault.ts";
import { hardwareFaults } from "#lib/parts/hardware-faults.ts";
import type { PartContext, PartLoop } from "#lib/parts/part-loop.ts";
import { type BoardPartContext, definePart, startLoop } from "#platform/board/board-part.ts";
import { boardGauge } from "#platform/host/measurements/board-gauge.ts";

const checkMs = 9 * pulseMs;
/** How long low voltage stays reported, because a weak power supply shows only briefly, under load. */
const lowVoltageLastsMs = 300_000;

export const hardwarePart = definePart({ name: "hardware", start: (context) => startHardware(context) });

interface HardwareContext extends PartContext {
  readonly board: Pick<BoardPartContext["board"], "directory">;
}

/** Starts the periodic hardware checks. `root` is `/` except in tests. */
export function startHardware(context: HardwareContext, root = "/"): PartLoop {
  const { board, clock } = context;
  const gauge = boardGauge(board.directory.path, root);
  let faults: readonly Fault[] = [];
  let lowUntilMs = 0;
  let dueAtMs = 0;
  const measure = async () => {
    const reading = await gauge.read();
    if (reading.underVoltage === true) lowUntilMs = clock.monotonicMs() + lowVoltageLastsMs;
    const found = { underVoltage: clock.monotonicMs() < lowUntilMs, isReadOnly: isReadOnly(board.directory.path) };
    const before = faults.map(({ reason }) => reason);
    faults = hardwareFaults({ ...reading, ...found }, (reason) => before.includes(reason));
    dueAtMs = clock.monotonicMs() + checkMs;
  };
  return startLoop(
    {
      name: "hardware",
      failure: {
        reason: "DiskFailed",
        message: "the board's data directory cannot be read",
        remedy: "see dmesg on the board, and check its disk and cable",
        condition: "Degraded",
        isCritical: true,
      },
      async reconcile() {
        // The voltage driver keeps its alarm for only two seconds, so the alarm is read more often than the rest.
        const alarm = await gauge.readVoltageAlarm();
        const isNewAlarm = alarm === true && clock.monotonicMs() >= lowUntilMs;
        if (alarm === true) lowUntilMs = clock.monotonicMs() + lowVoltageLastsMs;
        if (alarm === undefined || isNewAlarm || clock.monotonicMs() >= dueAtMs) await measure();
        return { faults, againMs: msUntilNextInterval(clock, alarm === undefined ? checkMs : pulseMs) };
      },
    },
    context,
  );
}

/** Whether the file system is read-only. Writes nothing to find out. */
function isReadOnly(path: string): boolean {
  try {
    accessSync(path, constants.W_OK);
    return false;
  } catch (error) {
    if (hasErrorCode(error, "EROFS")) return true;
    throw error;
  }
}
