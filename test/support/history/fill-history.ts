/** Fills a store's history to its bound, with entries of a usual size from the last 90 days. */
import type { PluginStore } from "#apiserver/storage/plugin-store.ts";
import { countEntriesAllowed } from "#capabilities/history/leader/record/plan.ts";
import { entryKey, type StoredEntry } from "#capabilities/history/leader/record/stored-entry.ts";
import type { Clock } from "#lib/clock.ts";
import { epochMs } from "#lib/dates.ts";
import { lifetimes } from "#lib/lifetimes.ts";

const groupSize = 100;

/** Resolves with the number of entries. They are problems of one namespace. */
export async function fillHistory(
  store: Pick<PluginStore, "transact">,
  clock: Pick<Clock, "now">,
  boardCount: number,
  namespace = "noisy",
): Promise<number> {
  const count = countEntriesAllowed(boardCount);
  const nowMs = epochMs(clock.now());
  for (let first = 0; first < count; first += groupSize) {
    const entries = Array.from({ length: Math.min(groupSize, count - first) }, (_, offset) => {
      const index = first + offset;
      const ageMs = Math.round(0.99 * lifetimes.history.ageMs * (1 - index / count));
      return { ...buildEntry(index, `board-${index % boardCount}`, nowMs - ageMs), namespace };
    });
    const mutations = entries.map(
      (each) => ({ type: "put", key: entryKey(each), value: JSON.stringify(each) }) as const,
    );
    await store.transact({ compares: [], mutations });
  }
  return count;
}

function buildEntry(index: number, board: string, startMs: number): StoredEntry {
  const name = `web-${index}`;
  return {
    id: `problem:application.noisy.deployments.${name}@${startMs.toString(36)}`,
    type: "problem",
    severity: "warning",
    title: `noisy/${name}-5d9c7b6f4-x2x7k keeps crashing`,
    detail: `noisy/${name} is Down.`,
    namespace: "noisy",
    namespaceUid: "6f1c2a52-8a53-4c0e-9a55-0d6f4a7e9b10",
    application: name,
    workload: { resource: "deployments", name },
    boards: [board],
    page: `#/workloads/noisy/deployments/${name}`,
    count: 1,
    startsAt: new Date(startMs).toISOString(),
    startMs,
    lastedMs: 60_000,
    writtenMs: startMs + 60_000,
  };
}
