import type { ApiPlugin } from "#apiserver/api-plugin.ts";
import type { Clock } from "#lib/clock.ts";
import { historyPath } from "../contract/read-history.ts";
import { ChangeRecorder } from "./changes/change-recorder.ts";
import type { FleetHistory } from "./record/fleet-history.ts";

export function historyApiPlugin(history: FleetHistory): ApiPlugin {
  return {
    filteredRoutes: {
      [historyPath]: async (request) => (await import("./read/history-route.ts")).answerHistory(history, request),
    },
  };
}

/** Records what users change through this API server. */
export function changesApiPlugin(history: FleetHistory, clock: Clock): ApiPlugin {
  const changes = new ChangeRecorder(history, clock);
  return {
    onWritten: (write) => changes.noteWrite(write),
    onStreamedChange: (change) => changes.noteStreamedChange(change),
  };
}
