/** A stand-in's uid distinguishes it from the fleet's pods, even when only its containers are left. */

/** `count` gives each stand-in of the pod a different uid. */
export function standInUid(podUid: string | undefined, count: number): string {
  return `${podUid}-standin${count}`;
}

export function isStandIn(uid: string): boolean {
  return /-standin\d+$/.test(uid);
}
