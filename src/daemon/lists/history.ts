/** The sources of the history's entries, besides problems and absences. */
import { followHappenings } from "#capabilities/history/leader/happenings/follow-happenings.ts";
import type { HistorySource } from "#capabilities/history/leader/history-source.ts";

export const historySources: readonly HistorySource[] = [followHappenings];
