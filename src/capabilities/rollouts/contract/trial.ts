/**
 * A pod is "on trial" until its version has passed the rollout. If it fails while its board is offline, or breaks the
 * board's connection, the board runs the DaemonSet's last good pod instead, and reports the failure later.
 */

import { z } from "zod";
import type { Pod } from "#api/kinds/pod.ts";
import { boardRestartsOf } from "#api/kinds/pod-disruption.ts";
import { isConditionTrue } from "#api/meta/condition.ts";
import { defineJsonAnnotation } from "#api/meta/json-annotation.ts";
import { tellsOfBrokenLink } from "#previous-release/contract/broken-link.ts";

/**
 * Set on a DaemonSet's pod from its creation until its version is known to be good. Pods without it are good. The value
 * `{}` means that automatic rollback is on but this pod is not on trial: its board saves it as the last good pod.
 */
export const trialAnnotation = "bramble.io/trial";

const trialSchema = z.object({
  /** How long the pod may be not Ready, apart from downloads. */
  deadlineSeconds: z.number().optional(),
});
export type Trial = z.infer<typeof trialSchema>;

export const trialOrder = defineJsonAnnotation(trialAnnotation, trialSchema);

export function readTrialSettings(pod: Pod): Trial | undefined {
  return trialOrder.read(pod).value;
}

/** `status.reason` of a failed pod that its board has replaced with the last good one. The message has the cause. */
export const wentBackReason = "WentBack";
/** `status.reason` of a pod that its board stopped during an outage, without proof that the pod was the cause. */
export const wentBackInVainReason = "WentBackInVain";

/** A pod's condition: its board has gone back from it, because the link returned twice after the pod was stopped. */
export const brokeLinkCondition = "bramble.io/BrokeLink";

/**
 * Whether the board has gone back from this pod for a cause that counts against the version. On a board that did not
 * work before, only a broken link does.
 */
export function isVerdictOfBoard({ status }: Pod, wasBroken: boolean): boolean {
  if (status.reason !== wentBackReason) return false;
  return !wasBroken || isConditionTrue(status.conditions, brokeLinkCondition) || tellsOfBrokenLink(status.message);
}

export const crashesMax = 3;

/** The container that has exited `crashesMax` times, with its last exit code. Exits caused by a reboot do not count. */
export function findCrashedContainer({
  status,
}: Pick<Pod, "status">): { readonly name: string; readonly exitCode: number } | undefined {
  const { initContainerStatuses = [], containerStatuses = [] } = status;
  for (const container of [...initContainerStatuses, ...containerStatuses]) {
    const { name, restartCount, state, lastState } = container;
    const last = state?.terminated ?? lastState?.terminated;
    const isDone = initContainerStatuses.includes(container) && state?.terminated?.exitCode === 0;
    const ends = restartCount + (state?.running === undefined ? 1 : 0) - boardRestartsOf({ status });
    if (last !== undefined && !isDone && ends >= crashesMax) return { name, exitCode: last.exitCode };
  }
  return undefined;
}
