/** Describes which data would be lost with a board. */
import { formatDuration } from "#lib/duration-text.ts";
import type { BridgeOverview } from "./bridge-telemetry.ts";
import type { ClaimOverview, Overview } from "./overview.ts";

type Copy = Omit<ClaimOverview["copies"][number], "isOnline">;
type Protection = Pick<ClaimOverview, "offlineMs" | "backupAgeMs"> & { readonly copies: readonly Copy[] };

/** The complete copies: intact ones before damaged ones, and then the newest first. */
export function listCompleteCopies<T extends Copy>({ copies }: { readonly copies: readonly T[] }): T[] {
  const ageOf = ({ ageMs = Number.MAX_SAFE_INTEGER }: Copy) => ageMs;
  return copies
    .filter(({ state }) => state !== "Copying")
    .sort(
      (one, other) =>
        Number(one.damage !== undefined) - Number(other.damage !== undefined) || ageOf(one) - ageOf(other),
    );
}

/** Describes the changes that a copy of that age lacks. An offline board is assumed to have made no more changes. */
export function describeLostChanges({ offlineMs }: Protection, ageMs: number): string {
  if (!offlineMs) return `the changes of the last ${formatDuration(ageMs)}`;
  return `the changes of the ${formatDuration(ageMs - offlineMs)} before it went offline`;
}

/** Names the loss, such as `everything` or `the changes of the last 2 minutes`. */
export function describeDataLoss(claim: Protection): string {
  const [newest] = listCompleteCopies(claim);
  if (newest === undefined)
    return claim.backupAgeMs === undefined ? "everything" : describeLostChanges(claim, claim.backupAgeMs);
  const changes =
    newest.ageMs === undefined ? "the changes since its last copy" : describeLostChanges(claim, newest.ageMs);
  return newest.damage === undefined ? changes : `${changes}, and the damaged files`;
}

/**
 * Describes the messages that exist only on this board; undefined if there are certainly none. Give `ageMs` for stored
 * figures, which a board renews only when they have doubled.
 */
export function describeBacklog(
  { backlogMessages, isOffline }: Pick<BridgeOverview, "backlogMessages" | "isOffline">,
  ageMs?: number,
): string | undefined {
  const count = `${backlogMessages} unsent ${backlogMessages === 1 ? "message" : "messages"}`;
  const known = ageMs === undefined ? count : `at least ${count} (counted ${formatDuration(ageMs)} ago)`;
  if (!isOffline) return backlogMessages === 0 ? undefined : known;
  const unknown = "any messages stored since the board went offline";
  return backlogMessages === 0 ? unknown : `${known}, and ${unknown}`;
}

export interface Loss {
  /** For example `Claim default/notes`. */
  readonly subject: string;
  readonly lost: string;
}

/** Lists the data that exists on no board but `node`. A copy on an offline board does not count: it may be gone too. */
export function listLosses(
  node: string,
  {
    claims,
    paths = [],
    directories = [],
    bridges = [],
  }: Pick<Overview, "claims" | "paths" | "directories" | "bridges">,
): readonly Loss[] {
  const isOnBoard = (entry: { readonly node?: string | undefined }) => entry.node === node;
  return [
    ...claims.filter(isOnBoard).map((claim) => ({
      subject: `Claim ${claim.namespace}/${claim.name}`,
      lost: claim.isMissing
        ? "whatever the board still has of it"
        : describeDataLoss({ ...claim, copies: claim.copies.filter(({ isOnline }) => isOnline) }),
    })),
    ...paths.filter(isOnBoard).map((path) => ({
      subject: `Folder ${path.path}`,
      lost: describeDataLoss({ ...path, copies: [] }),
    })),
    ...directories
      .filter((directory) => isOnBoard(directory) && directory.isElsewhere !== true)
      .map(({ subject }) => ({ subject, lost: "everything" })),
    ...bridges.filter(isOnBoard).flatMap((bridge) => toBacklogLoss(bridge, describeBacklog(bridge))),
  ];
}

export function toBacklogLoss(
  { namespace, name }: Pick<BridgeOverview, "namespace" | "name">,
  lost: string | undefined,
): readonly Loss[] {
  return lost === undefined ? [] : [{ subject: `Bridge ${namespace}/${name}`, lost }];
}
