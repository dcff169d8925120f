import type { ExtensionContext, TelemetryAdditions } from "#telemetry/extension.ts";
import type { History } from "../contract/draft.ts";

/** Finds entries in what a voter follows. Called once on each voter; `daemon/lists/history.ts` lists the sources. */
export type HistorySource = (history: History, context: ExtensionContext) => TelemetryAdditions;
