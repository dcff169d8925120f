/**
 * Decides which old pods that are not Ready an update replaces, for DaemonSets and StatefulSets. A starting pod takes
 * its turn. A broken one needs none, unless the new version is failing too. Pure.
 */
import type { Pod } from "#api/kinds/pod.ts";
import { brokenInMs, isFailing } from "#api/rules/pod-health.ts";
import { shortestWaitMs } from "./earliest.ts";

/** A board of a DaemonSet, or an ordinal of a StatefulSet. */
export interface Place {
  /** The version that it should run. */
  readonly version: string;
  /** Its pod of that version, if it has one. */
  readonly updated: Pod | undefined;
  /** Its pod of another version, if it has no updated one. */
  readonly old: Pod | undefined;
  /** Whether `updated` is available, and has not crashed just now. */
  readonly isProven: boolean;
  readonly isAway: boolean;
  /** Whether the update waits for it, although it is away. */
  readonly isAwaited: boolean;
  /** Whether it did not work before the update. Its new pod then says nothing against the version. */
  readonly wasBroken?: boolean;
}

export interface UnreadyChoice<T> {
  /** Those that are replaced outside the limit. */
  readonly broken: readonly T[];
  /** Those whose turn it is. */
  readonly inTurn: readonly T[];
  /** Time until one of the others counts as broken. */
  readonly recheckMs: number | undefined;
}

/**
 * Chooses among `unready`, which are due for the update. Other old pods do not count against `limit` here, or a version
 * that is never Ready would hold up its own fix.
 */
export function chooseUnready<T extends Place>(
  unready: readonly T[],
  places: readonly Place[],
  limit: number,
  nowMs: number,
): UnreadyChoice<T> {
  const failedAway = listFailedAway(places, nowMs);
  const counted = places.filter((place) => !place.isAway || place.isAwaited || failedAway.includes(place));
  const begun = counted.filter(({ isProven, old }) => !isProven && old === undefined);
  const proven = new Set(places.filter(({ isProven }) => isProven).map(({ version }) => version));
  // Pods that have not worked yet may only be slow. They take turns among themselves until the version works somewhere.
  const holdsUp = (other: Place, place: T) => !other.wasBroken || (place.wasBroken && !proven.has(place.version));
  const listAhead = (place: T) => begun.filter((other) => holdsUp(other, place) && isAheadOf(other, place));
  const readWaitMs = ({ old }: T) => old && brokenInMs(old, nowMs);
  const broken = unready.filter((each) => readWaitMs(each) === 0 && !isVersionFailing(listAhead(each), places, nowMs));
  const inTurn: T[] = [];
  const waitsMs: (number | undefined)[] = [];
  for (const place of unready.filter((each) => !broken.includes(each))) {
    // The broken ones try the new version first. Otherwise each new version would cost another starting pod.
    if (listAhead(place).length + broken.length + inTurn.length < limit) inTurn.push(place);
    else if (readWaitMs(place) !== 0) waitsMs.push(readWaitMs(place));
  }
  return { broken, inTurn, recheckMs: shortestWaitMs(waitsMs) };
}

/** Lists the places that went away with a failing version. Their power cut must not free a turn for it. */
export function listFailedAway<T extends Place>(places: readonly T[], nowMs: number): T[] {
  const failed = places.filter((place) => place.isAway && hasFailed(place, nowMs));
  return failed.filter(
    (place) =>
      places.some((other) => other.old !== undefined && isAheadOf(place, other)) &&
      isVersionFailing(
        places.filter(({ version }) => version === place.version),
        places,
        nowMs,
      ),
  );
}

/** Returns how many places may be in their update at once: none while the version fails in one that worked before. */
export function countTurns(limit: number, places: readonly Place[], nowMs: number): number {
  const failing = places.filter((place) => !place.isAway && hasFailed(place, nowMs));
  const holdsOthers = (place: Place) => places.some((other) => other.old !== undefined && isAheadOf(place, other));
  return failing.some(holdsOthers) || listFailedAway(places, nowMs).length > 0 ? 0 : limit;
}

function hasFailed({ updated, wasBroken }: Place, nowMs: number): boolean {
  return updated !== undefined && !wasBroken && isFailing(updated, nowMs);
}

/** Whether `one` has got the version that `other` waits for. A pod from before `other`'s is what an undo returns to. */
function isAheadOf(one: Place, other: Place): boolean {
  const createdAt = (pod: Pod | undefined) => pod?.metadata.creationTimestamp ?? "";
  return one.version === other.version && (one.updated === undefined || createdAt(one.updated) >= createdAt(other.old));
}

/** Whether the version of `tried` fails in at least as many of them as it works in `places`. */
function isVersionFailing(tried: readonly Place[], places: readonly Place[], nowMs: number): boolean {
  const failing = tried.filter((place) => hasFailed(place, nowMs));
  const [first] = failing;
  if (first === undefined) return false;
  return failing.length >= places.filter(({ version, isProven }) => isProven && version === first.version).length;
}
