/** The entries of claims and paths in a schedule's status, by their keys: `shop/db`, or `shed:/srv/data`. */
import { formatTime } from "#api/meta/time.ts";
import type { ClaimName } from "#capabilities/volumes/contract/claim-groups.ts";
import { memoize } from "#lib/memoize.ts";
import type { Backup } from "./backup-catalogue.ts";
import type { BackedUpSource, BackupSchedule } from "./backup-schedule.ts";
import { findListedRoot, parsePathKey, pathKey } from "./path-key.ts";

type Lists = Pick<BackupSchedule["status"], "claims" | "hostPaths">;
export type Entries = ReadonlyMap<string, BackedUpSource>;

export const statusEntriesByKey = memoize(({ claims = [], hostPaths = [] }: Lists): Entries => {
  return new Map<string, BackedUpSource>([
    ...claims.map((entry) => [`${entry.namespace}/${entry.name}`, entry] as const),
    ...hostPaths.map((entry) => [pathKey(entry), entry] as const),
  ]);
});

export function toStatusLists(entries: Entries): Lists {
  const claims: NonNullable<Lists["claims"]> = [];
  const hostPaths: NonNullable<Lists["hostPaths"]> = [];
  for (const [key, entry] of Array.from(entries).sort(([one], [other]) => (one < other ? -1 : 1))) {
    const place = parsePathKey(key);
    const [namespace = "", name = ""] = key.split("/");
    if (place === undefined) claims.push({ namespace, name, ...entry });
    else hostPaths.push({ ...place, ...entry });
  }
  return { claims, hostPaths: hostPaths.length === 0 ? undefined : hostPaths };
}

/** Returns an entry for the newest backup of each path that the schedule does not exclude. `own` is sorted newest first. */
export function listSavedPaths(spec: BackupSchedule["spec"], own: readonly Backup[]): Entries {
  const entries = new Map<string, BackedUpSource>();
  for (const { timeMs, claims } of own) {
    for (const { claim: key, bytes } of claims) {
      const place = parsePathKey(key);
      if (place !== undefined && findListedRoot(spec.exclude, place) === undefined && !entries.has(key))
        entries.set(key, { time: formatTime(timeMs), bytes });
    }
  }
  return entries;
}

/** Formats a key for a message: `the claim shop/db` or `the path shed:/srv/data`. */
export function describeClaimOrPath(key: string): string {
  return `the ${parsePathKey(key) === undefined ? "claim" : "path"} ${key}`;
}

/** Returns the namespace and name in a key, or undefined for the key of a path. */
export function parseClaimKey(key: string): ClaimName | undefined {
  const [namespace = "", name = ""] = key.split("/");
  return parsePathKey(key) === undefined ? { namespace, name } : undefined;
}
