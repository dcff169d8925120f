/** Writes the health table below /run (in memory), so that `bramble status` and the doctor need no voter to read it. */
import { type BoardPartContext, definePart, type RunningPart, startLoop } from "#platform/board/board-part.ts";
import { writeHealthRecord } from "#platform/host/health-record.ts";

export const healthRecordPart = definePart({ name: "health-record", start: startHealthRecord });

export function startHealthRecord(context: Pick<BoardPartContext, "node" | "health" | "clock" | "log">): RunningPart {
  const { node, health } = context;
  const loop = startLoop(
    {
      name: "health-record",
      failure: {
        reason: "HealthNotRecorded",
        message: "bramble status and the doctor on the board do not show its faults",
        remedy: "free space in /run on the board",
        condition: "Degraded",
      },
      reconcile: async () => void (await writeHealthRecord(node, health.rows)),
    },
    context,
  );
  health.onChange(({ type }) => type !== "repaired" && loop.wake());
  return loop;
}
