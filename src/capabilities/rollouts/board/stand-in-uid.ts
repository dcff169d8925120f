/** The uid of a fallback pod ("stand-in") has a suffix, so that even its leftover containers can be recognized. */

/** Returns the uid for a fallback pod. `count` makes it differ from earlier fallbacks of the same pod. */
export function standInUid(podUid: string | undefined, count: number): string {
  return `${podUid}-standin${count}`;
}

export function isStandIn(uid: string): boolean {
  return /-standin\d+$/.test(uid);
}
