/** Joins the history to a voter's API server and telemetry. */

import type { PluginStore } from "#apiserver/storage/plugin-store.ts";
import { changesApiPlugin, historyApiPlugin } from "#capabilities/history/leader/api-plugin.ts";
import { type FindBoardOfPod, receiveNotes } from "#capabilities/history/leader/boards/receive-notes.ts";
import { electionsRecorder } from "#capabilities/history/leader/problems/record-elections.ts";
import { problemsRecorder } from "#capabilities/history/leader/problems/record-problems.ts";
import { publishHistory } from "#capabilities/history/leader/read/publish-history.ts";
import { FleetHistory } from "#capabilities/history/leader/record/fleet-history.ts";
import type { Environment } from "#client/controller.ts";
import type { BoardLinks } from "#protocol/board-link.ts";
import type { TelemetryExtension } from "#telemetry/extension.ts";
import type { Outlets } from "#telemetry/outlets.ts";
import { historySources } from "./history.ts";

export type VoterHistory = ReturnType<typeof openVoterHistory>;

/** Writes until `closing` aborts. */
export function openVoterHistory(
  store: PluginStore,
  { clock, log }: Pick<Environment, "clock" | "log">,
  closing: AbortSignal,
) {
  const environment = { clock, log: log.with({ room: "history" }) };
  const history = new FleetHistory(store, environment, closing);
  const sources = historySources.map((source): TelemetryExtension => source.bind(undefined, history));
  return {
    apiPlugins: [historyApiPlugin(history), changesApiPlugin(history, clock)],
    receiveNotes: (links: BoardLinks, findBoardOfPod: FindBoardOfPod, signal: AbortSignal) =>
      receiveNotes(history, links, findBoardOfPod, signal),
    extensions: [problemsRecorder(history), electionsRecorder(history), ...sources],
    publish: (fleet: string, outlets: Outlets, signal: AbortSignal) =>
      publishHistory(history, { ...environment, fleet, outlets }, signal),
  };
}
