/** Chooses the kept logs that exceed the budget. */
import type { UpkeepSettings } from "../../api/rules/node-pressure/upkeep-settings.ts";

export interface BudgetedFile {
  readonly namespace: string;
  readonly owner: { readonly resource: string; readonly name: string };
  readonly bytes: number;
  readonly keptMs: number;
}

/**
 * Those that are too old, and then the oldest of whichever workload has the most: one that talks too much loses only its
 * own logs.
 */
export function beyondBudget<File extends BudgetedFile>(
  files: readonly File[],
  { bytesMax, ageMsMax }: UpkeepSettings["keptLogs"],
  nowMs: number,
): File[] {
  const isOld = ({ keptMs }: File) => nowMs - keptMs >= ageMsMax;
  const young = files.filter((file) => !isOld(file)).sort((one, other) => other.keptMs - one.keptMs);
  // A file's rank is what its workload would take with it and all newer ones.
  const taken = new Map<string, number>();
  const ranked = young.map((file) => {
    const workload = workloadOf(file);
    const rank = (taken.get(workload) ?? 0) + file.bytes;
    taken.set(workload, rank);
    return { file, rank };
  });
  let total = 0;
  const surplus = ranked
    .sort((one, other) => one.rank - other.rank)
    .filter(({ file }) => {
      total += file.bytes;
      return total > bytesMax;
    });
  return [...files.filter(isOld), ...surplus.map(({ file }) => file)];
}

/** The Jobs of one CronJob count together. */
function workloadOf({ namespace, owner: { resource, name } }: BudgetedFile): string {
  return `${namespace}/${resource}/${resource === "jobs" ? name.replace(/-\d{5,}$/, "") : name}`;
}
