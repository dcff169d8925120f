/** Chooses the kept logs that exceed the budget. */
import type { UpkeepSettings } from "#api/rules/node-pressure/upkeep-settings.ts";
import { type KernelDate, msBetween } from "#lib/dates.ts";
import { lifetimes } from "#lib/lifetimes.ts";

const { workloadLogsMax } = lifetimes.keptLogs;

export interface BudgetedFile {
  readonly namespace: string;
  readonly owner: { readonly resource: string; readonly name: string };
  readonly bytes: number;
  readonly keptMs: KernelDate;
}

/**
 * Returns the expired logs and those beyond their workload's number. Then the oldest logs of the largest workload follow, so
 * that a noisy workload loses only its own.
 */
export function filesOverBudget<File extends BudgetedFile>(
  files: readonly File[],
  { bytesMax, ageMsMax }: UpkeepSettings["keptLogs"],
  measureAgeMs: (date: KernelDate) => number,
): File[] {
  const isOld = ({ keptMs }: File) => measureAgeMs(keptMs) >= ageMsMax;
  const young = sortNewestFirst(
    files.filter((file) => !isOld(file)),
    measureAgeMs,
  );
  const tooMany = new Set([...Map.groupBy(young, workloadOf).values()].flatMap((own) => own.slice(workloadLogsMax)));
  const counted = young.filter((file) => !tooMany.has(file));
  // A file's rank is its size plus that of all newer files of its workload.
  const taken = new Map<string, number>();
  const ranked = counted.map((file) => {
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
  return [...files.filter(isOld), ...tooMany, ...surplus.map(({ file }) => file)];
}

/** Sorts by age, or logs that a wrong clock has dated ahead would displace all new ones. Those share one age, so dates break ties. */
function sortNewestFirst<File extends BudgetedFile>(
  files: readonly File[],
  measureAgeMs: (date: KernelDate) => number,
): File[] {
  return files
    .map((file) => ({ file, minutes: Math.floor(measureAgeMs(file.keptMs) / 60_000) }))
    .sort((one, other) => one.minutes - other.minutes || msBetween(one.file.keptMs, other.file.keptMs))
    .map(({ file }) => file);
}

/** Returns a key for the file's workload. All Jobs of one CronJob share a key. */
function workloadOf({ namespace, owner: { resource, name } }: BudgetedFile): string {
  return `${namespace}/${resource}/${resource === "jobs" ? name.replace(/-\d{5,}$/, "") : name}`;
}
