import type { DaemonSet } from "#api/kinds/apps/daemon-set.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodActive } from "#api/kinds/pod-state.ts";
import { type BoardPins, readBoardPins } from "#api/rules/daemon-set/board-pins.ts";
import { templateHash, versionOfPod } from "#api/rules/daemon-set/template-hash.ts";
import { stoppedLabel } from "#api/rules/stopped-workload.ts";

/**
 * Returns the pins that decide their boards' versions now: none while the DaemonSet is stopped. A pin whose revision is
 * gone holds for as long as its board has a pod of it, because no other can be made.
 */
export function findPinsInForce(
  set: DaemonSet,
  pods: readonly Pod[],
  hasRevision: (version: string) => boolean,
): BoardPins {
  const pins = readBoardPins(set);
  if (pins.size === 0) return pins;
  if (set.spec.template.spec.nodeSelector?.[stoppedLabel] !== undefined) return new Map();
  const running = new Set(pods.filter(isPodActive).map((pod) => `${pod.spec.nodeName} ${versionOfPod(pod)}`));
  const isInForce = (board: string, version: string) =>
    running.has(`${board} ${version}`) || version === templateHash(set) || hasRevision(version);
  return new Map(Array.from(pins).filter(([board, { version }]) => isInForce(board, version)));
}
