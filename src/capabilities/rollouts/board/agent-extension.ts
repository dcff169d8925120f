/** Adds rollouts to the agent. The code is loaded only if the board has a pod in a rollout, or has saved one. */

import type { AgentExtension, ExtensionHost } from "#agent/extension.ts";
import { timeZoneAnnotation } from "#api/board-labels.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { nextVersionAnnotation } from "#api/pod-references.ts";
import type { SliceObject } from "#protocol/board-link.ts";
import { nextVersionCondition } from "../contract/next-version.ts";
import { mayStopCondition, passedTurnCondition, stopRequestAnnotation } from "../contract/not-now-names.ts";
import { trialAnnotation } from "../contract/trial.ts";
import type { BoardRollouts, RolloutsOptions } from "./board-rollouts.ts";
import { isStandIn } from "./stand-in-uid.ts";
import { withOwnValues } from "./values/with-own-values.ts";

function isInRollout({ metadata: { annotations = {} } }: Pod): boolean {
  return nextVersionAnnotation in annotations || trialAnnotation in annotations || stopRequestAnnotation in annotations;
}

export function rolloutsExtension(host: ExtensionHost, options: RolloutsOptions): AgentExtension {
  const { board, context } = host;
  let savedRecords: readonly SliceObject[] = [];
  let rollouts: BoardRollouts | undefined;
  let hasBegunLoading = false;
  let hasEngine = false;
  let hasStopped = false;

  async function loadIfNeeded(): Promise<void> {
    if (hasBegunLoading || (savedRecords.length === 0 && !context.slice().pods.values().some(isInRollout))) return;
    hasBegunLoading = true;
    const { openRollouts } = await import("./board-rollouts.ts");
    if (hasStopped) return;
    rollouts = openRollouts(host, options, savedRecords);
    host.readSliceAgain();
    if (hasEngine) rollouts.localRollback.begin();
    for (const [uid, pod] of context.slice().pods) if (isInRollout(pod)) host.wake(uid);
  }

  async function stop(): Promise<void> {
    hasStopped = true;
    rollouts?.nextVersions.end();
    rollouts?.stopRequests.end();
    await rollouts?.localRollback.end();
  }

  board.desired.slice.follow(() =>
    board.reporter.node.annotate({ [timeZoneAnnotation]: options.localTime.zoneName() }),
  );
  board.desired.isInStep.subscribe(() => rollouts?.localRollback.wake());
  return withOwnValues(host, options.lacksLeader, {
    async start() {
      savedRecords = (await board.sliceStore.loadSaved()).filter(
        ({ kind }) => kind === "GoodPod" || kind === "Standing",
      );
      await loadIfNeeded();
    },
    adjustSlice(view) {
      if (rollouts === undefined) return view;
      // The hours come first, so that a container is asked when they let its pod end.
      const { nextVersions, stopRequests, localRollback } = rollouts;
      return localRollback.withStandIns(stopRequests.withKeptPods(nextVersions.withOverduePods(view)));
    },
    hasAdded: isStandIn,
    contextFor: (uid) => rollouts?.localRollback.contextFor(uid),
    // A fallback pod (stand-in) never overlaps with its group's new pods: each waits for the other to end.
    mustWait(pod, other) {
      if (!(isStandIn(pod.uid) ? other.isEnding : isStandIn(other.uid))) return false;
      const [standIn, regular] = isStandIn(pod.uid) ? [pod, other] : [other, pod];
      return other.workload === pod.workload || rollouts?.localRollback.excludes(standIn, regular) === true;
    },
    waitReason: (uid) => rollouts?.localRollback.prefetchProblem(uid),
    conditions: [
      {
        type: nextVersionCondition,
        isLasting: false,
        of: (pod) => rollouts?.nextVersions.nextVersionConditionFor(pod.metadata.uid ?? ""),
      },
      {
        type: mayStopCondition,
        isLasting: false,
        of: (pod) => rollouts?.stopRequests.conditionFor(pod.metadata.uid ?? ""),
      },
      {
        type: passedTurnCondition,
        isLasting: false,
        of: (pod) => rollouts?.stopRequests.passedTurnFor(pod.metadata.uid ?? ""),
      },
    ],
    neededImages: () =>
      rollouts ? [...rollouts.nextVersions.neededImages, ...rollouts.localRollback.neededImages] : [],
    sliceChanged(view) {
      loadIfNeeded().catch((err: unknown) => {
        hasBegunLoading = false;
        context.log.error("cannot load the code for rollouts", { err });
      });
      if (!hasEngine) return;
      rollouts?.nextVersions.update(view);
      rollouts?.localRollback.wake();
    },
    engineReady() {
      hasEngine = true;
      rollouts?.nextVersions.update(context.slice());
      rollouts?.localRollback.begin();
    },
    podSeen: (pod, status) => rollouts?.localRollback.podSeen(pod, status),
    podGone: (uid) => rollouts?.localRollback.podGone(uid),
    beforeShutDown: stop,
    stop,
  });
}
