/** Reads the history for a view, and again when its topic tells of an entry. */
import { useEffect, useState } from "preact/hooks";
import { type Answer, useAnswer } from "#dashboard/parts/use-answer.tsx";
import { connection, historyNews } from "#dashboard/store.ts";
import { type HistoryFilter, type HistoryPage, readHistory } from "../../contract/read-history.ts";

export const daySeconds = 86_400;
/** An outage makes many entries at once. */
const gatherMs = 1_000;
/** Open entries grow older, and those about Secrets and roles have no topic. */
const everyMs = 60_000;

/** `key` stands for the filter, which is made anew for each request. */
export function useHistory(makeFilter: () => HistoryFilter, key: string): Answer<HistoryPage> {
  const [heard, setHeard] = useState(historyNews.peek());
  const isBehind = heard !== historyNews.value;
  useEffect(() => {
    if (!isBehind) return undefined;
    const timer = window.setTimeout(() => setHeard(historyNews.peek()), gatherMs);
    return () => window.clearTimeout(timer);
  }, [isBehind, heard]);
  // The topic is not retained, so entries may have been missed without a connection.
  const isLive = connection.value.type === "live";
  return useAnswer((api) => readHistory(api.send, makeFilter()), `${key} ${heard} ${isLive}`, everyMs);
}
