/** Decides when a group's running pods replace its good ones. They are saved together, so that they are of one revision. */

import type { Pod } from "#api/kinds/pod.ts";
import { isTerminating } from "#api/kinds/pod-state.ts";
import { isFailing } from "#api/rules/pod-health.ts";
import { serviceOfPod } from "../contract/projects/board-copies.ts";
import { readTrialSettings } from "../contract/trial.ts";
import { isOnTrial, isTurnNear, listMissingServices, livePods, sumUpStandings } from "./plan.ts";
import { findSaved, type Group, isSameVersion, listAbsentServices, projectOfPod } from "./pod-groups.ts";
import type { PodHistories } from "./pod-histories.ts";
import type { SavedSet } from "./saved-sets.ts";

/** How long a service that does not work, or has no pod, keeps its siblings from being saved. */
export const siblingTimeoutMs = 120_000;

export interface SavingFacts {
  readonly histories: PodHistories;
  readonly nowMs: number;
  /** Returns how long these pods have waited for a sibling, with a link. */
  readonly wait: (pods: readonly Pod[]) => number;
}

/** Returns the group's good pods, which may be the ones that it has. */
export async function chooseGoodPods({ pods, saved }: Group, facts: SavingFacts): Promise<readonly SavedSet[]> {
  const { histories, nowMs } = facts;
  const standing = sumUpStandings(saved);
  if (standing.hasStandIn || standing.verdict !== undefined) return saved;
  const live = livePods(pods, standing);
  const passed = live.filter((pod) => readTrialSettings(pod) !== undefined && !isOnTrial(pod, standing));
  if (passed.length < live.length && live.some(projectOfPod)) return saved;
  const found = await Promise.all(
    Map.groupBy(passed, serviceOfPod)
      .entries()
      .flatMap(([name, own]) => {
        const before = findSaved(saved, name);
        // If two pods are good, as during a surge, the one that is already saved stays until it ends.
        const pod = own.find(({ metadata }) => metadata.uid === before?.good.pod.metadata.uid) ?? own[0];
        return pod === undefined ? [] : [{ pod, before }];
      })
      .map(async ({ pod, before }) => {
        const earlier = before !== undefined && isSameVersion(pod, before.good.pod) ? before.good : undefined;
        return { pod, before, good: (await histories.snapshotGoodPod(pod)) ?? earlier };
      }),
  );
  if (!found.some(({ good }) => good)) return saved;
  const isHalf = listMissingServices(live, saved).length > 0;
  if (isHalf && pods.some(isTerminating)) return saved;
  // Right before a turn, pods that have not worked yet are still the only whole revision to stay on.
  const mustWait = isHalf || (found.some(({ good }) => !good) && !live.some(isTurnNear));
  if (mustWait && facts.wait(live) < siblingTimeoutMs) return saved;
  const failing = found.filter(({ pod }) => {
    const { status, unreadyMs } = histories.podHistory(pod, false);
    return unreadyMs >= siblingTimeoutMs || isFailing({ ...pod, status }, nowMs);
  });
  // As for the leader, no service is left out if none works.
  const names = failing.length === found.length ? [] : failing.map(({ pod }) => serviceOfPod(pod));
  const broken = [...names, ...listAbsentServices(live)].sort();
  return Promise.all(
    found.map(async ({ pod, before, good }) => ({
      good: good ?? (await histories.snapshotUnprovedPod(pod)),
      standing: {
        ...standing,
        standIns: before?.standing.standIns ?? 0,
        broken: broken.length > 0 ? broken : undefined,
      },
    })),
  );
}
