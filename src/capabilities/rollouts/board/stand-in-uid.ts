/** A stand-in's uid tells it from the fleet's pods, also where only its containers are left. */

/** `count` makes each stand-in of the pod a new one. */
export function standInUid(podUid: string | undefined, count: number): string {
  return `${podUid}-standin${count}`;
}

export function isStandIn(uid: string): boolean {
  return /-standin\d+$/.test(uid);
}
