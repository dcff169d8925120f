/** The entry of a restore or a recovery of the whole fleet. It is part of the new state, because no voter runs yet. */
import type { PluginStore, PluginTxn } from "#apiserver/storage/plugin-store.ts";
import type { Clock } from "#lib/clock.ts";
import { epochMs } from "#lib/dates.ts";
import { formatReading, HistoryClock } from "../record/history-clock.ts";
import { applyDraft } from "../record/plan.ts";
import { clockKey, entryKey } from "../record/stored-entry.ts";

const details = {
  restored: "The history lacks what happened between the backup and now.",
  recovered: "It had lost the majority of its voters. The history lacks what only those had stored.",
};

export async function recordFleetRestore(
  reader: PluginStore["reader"],
  how: keyof typeof details,
  board: string,
  clock: Clock,
): Promise<PluginTxn["mutations"]> {
  const now = { ms: new HistoryClock(clock).nowMs((await reader.get(clockKey))?.value), dateMs: epochMs(clock.now()) };
  const draft = {
    id: `restore:fleet.${now.ms}`,
    type: "restore",
    severity: "warning",
    title: `The fleet was ${how} on ${board}`,
    detail: details[how],
    boards: [board],
  } as const;
  return [
    { type: "put", key: entryKey(draft), value: JSON.stringify(applyDraft(undefined, draft, now)) },
    { type: "put", key: clockKey, value: formatReading(now) },
  ];
}
