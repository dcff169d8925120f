/**
 * While a board cannot fetch a DaemonSet's next version, its old pod keeps running. Users and tools expect an
 * `ImagePullBackOff`, so one notice pod of the new version shows it. A scheduling gate keeps that pod from running.
 */
import type { Pod } from "#api/kinds/pod.ts";

/** The scheduling gate of a pod that only shows why a board cannot fetch a new version's image. */
export const noticeGate = "bramble.io/image-not-fetched";

export function isNoticePod({ spec }: Pod): boolean {
  return spec.schedulingGates?.some(({ name }) => name === noticeGate) === true;
}
