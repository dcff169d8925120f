/**
 * While a board cannot fetch a DaemonSet's next version, its old pod runs on. People and programs look for the new pod's
 * `ImagePullBackOff`, so one pod of the new version shows that. Its scheduling gate keeps it from ever running.
 */
import type { Pod } from "../../../api/kinds/pod.ts";

export const noticeGate = "bramble.io/image-not-fetched";

export function isNoticePod({ spec }: Pod): boolean {
  return spec.schedulingGates?.some(({ name }) => name === noticeGate) === true;
}
