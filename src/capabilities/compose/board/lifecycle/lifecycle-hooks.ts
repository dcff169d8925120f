/** The agent's hooks for pods with the lifecycle annotation. Most of their code is loaded for the first such pod. */

import type { AgentExtension, ExtensionHost } from "#agent/extension.ts";
import type { AddedCondition } from "#agent/pod/pod-hooks.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isTerminating } from "#api/kinds/pod-state.ts";
import { findContainerLifecycle, healthyCondition, lifecycleAnnotation } from "../../contract/lifecycle.ts";
import type { BoardSiblings } from "./board-siblings.ts";
import type { PodLifecycle } from "./pod-lifecycle.ts";

export function createLifecycleHooks(host: ExtensionHost) {
  const byUid = new Map<string, PodLifecycle>();
  let siblings: BoardSiblings | undefined;

  async function openLifecycle({ metadata: { uid = "" } }: Pod): Promise<PodLifecycle> {
    const { PodLifecycle } = await import("./pod-lifecycle.ts");
    const { BoardSiblings } = await import("./board-siblings.ts");
    return byUid.getOrInsertComputed(uid, () => {
      siblings ??= new BoardSiblings(host);
      return new PodLifecycle(uid, host.context, siblings);
    });
  }

  function findLifecycle(pod: Pod): Promise<PodLifecycle> | undefined {
    return pod.metadata.annotations?.[lifecycleAnnotation.key] === undefined ? undefined : openLifecycle(pod);
  }

  const hooks: AgentExtension = {
    hasLastingContainers: (pod) => pod.metadata.annotations?.[lifecycleAnnotation.key] !== undefined,
    adjustObserved: (pod, observed) =>
      findLifecycle(pod)?.then(async (own) => own.orders.markStopped(pod, await own.markInterruptedJob(pod, observed))),
    listHealthChecks: (pod, observed) => findLifecycle(pod)?.then((own) => own.listHealthChecks(pod, observed)),
    judge: (pod, observed, probes) =>
      findLifecycle(pod)?.then(async (own) =>
        own.orders.applyOrder(pod, observed, await own.decideVerdicts(pod, observed, probes)),
      ),
    beforeStop: (pod, { name, id }) =>
      isTerminating(pod) ? undefined : findLifecycle(pod)?.then((own) => own.recordStop(pod, name, id)),
    podSeen: (pod, status) => status && siblings?.podSeen(pod, status),
    sliceChanged: () => siblings?.wakeWaiting(),
    engineReady: () => siblings?.forgetProgress(),
    stop: async () => siblings?.stop(),
    listLastToStop: (pod) =>
      Object.values(lifecycleAnnotation.read(pod).value?.containers ?? {}).flatMap((each) => each.networkOwner ?? []),
    listHookCommands(pod, { name, securityContext }, hook) {
      const commands = findContainerLifecycle(lifecycleAnnotation.read(pod).value, name)[hook];
      // Pod Security relies on `runAsNonRoot`, and a user's name could stand for root.
      const mustNotBeRoot = securityContext?.runAsNonRoot ?? pod.spec.securityContext.runAsNonRoot;
      if (mustNotBeRoot && commands?.some(({ user }) => user !== undefined))
        throw new Error("the container has runAsNonRoot, so its hook cannot change the user: remove the hook's user");
      return commands;
    },
  };
  const condition: AddedCondition = {
    type: healthyCondition,
    isLasting: false,
    of: ({ metadata }) => byUid.get(metadata.uid ?? "")?.condition,
  };
  function forget(uid: string): void {
    byUid.delete(uid);
    siblings?.forget(uid);
  }
  return { hooks, condition, forget };
}
