/**
 * Updates the status of PodDisruptionBudgets: how many pods may be evicted. The eviction API counts that number down.
 */
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { isPodReady } from "#api/kinds/pod-state.ts";
import { type PodDisruptionBudget, podDisruptionBudgetResource } from "#api/kinds/policy/pod-disruption-budget.ts";
import { matchesLabelSelector } from "#api/selectors/label-selector.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, oldAndNewObjects, watch } from "#client/define-controller.ts";
import { EventRecorder } from "#client/event-recorder.ts";
import { objectKey } from "#client/object-cache.ts";
import { epochMs } from "#lib/dates.ts";
import { sameJson } from "#lib/same-json.ts";
import { indexByNamespace } from "../indexes.ts";
import { sumOwnerReplicas } from "./owners-scale.ts";
import { needsOwnerScale, planBudget, type Scale } from "./plan.ts";

/** Delay after changes of pods: a board that goes away affects many pods at once. */
const gatherMs = 20;
const unasked: Scale = { type: "known", replicas: 0 };

export function disruptionController(context: ControllerContext): Controller {
  const { client, informers, clock } = context;
  const budgets = informers.for(podDisruptionBudgetResource);
  const pods = informers.for(podResource);
  const budgetsByNamespace = budgets.cache.indexBy(indexByNamespace);
  const podsByNamespace = pods.cache.indexBy(indexByNamespace);
  const recorder = new EventRecorder(context, "controllermanager");

  async function reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    const budget = budgets.cache.get(key);
    if (budget === undefined) return done;
    const selected = podsByNamespace
      .get(budget.metadata.namespace ?? "")
      .filter(({ metadata }) => matchesLabelSelector(budget.spec.selector, metadata.labels));
    const scale = needsOwnerScale(budget) ? await sumOwnerReplicas(client, selected, signal) : unasked;
    const { status, recheckMs } = planBudget({ budget, pods: selected, scale, nowMs: epochMs(clock.now()) });
    if (!sameJson(status, budget.status)) {
      recordEvents(budget, selected.length, scale);
      // The write fails with a conflict if an eviction has changed the budget meanwhile.
      const written = await client.updateStatus(podDisruptionBudgetResource, { ...budget, status }, signal);
      await budgets.whenCaughtUp(written.metadata.resourceVersion, signal);
    }
    return recheckMs === undefined ? done : { kind: "after", delayMs: recheckMs };
  }

  function recordEvents(budget: PodDisruptionBudget, podCount: number, scale: Scale): void {
    if (podCount === 0)
      recorder.record(budget, { type: "Normal", reason: "NoPods", message: "No matching pods found" });
    if (scale.type === "known") return;
    const message = `Failed to calculate the number of expected pods: ${scale.why}`;
    recorder.record(budget, { type: "Warning", reason: "CalculateExpectedPodCountFailed", message });
  }

  const budgetKeysForPod = (pod: Pod) =>
    budgetsByNamespace
      .get(pod.metadata.namespace ?? "")
      .filter(({ spec }) => matchesLabelSelector(spec.selector, pod.metadata.labels))
      .map(objectKey);
  return defineController(context, {
    name: "disruption",
    for: podDisruptionBudgetResource,
    watches: [
      watch(
        pods,
        (change) =>
          change.type === "updated" && !affectsBudgets(change.old, change.object)
            ? []
            : oldAndNewObjects(change).flatMap(budgetKeysForPod),
        gatherMs,
      ),
    ],
    reconcile,
  });
}

function affectsBudgets(old: Pod, pod: Pod): boolean {
  return !(
    sameJson(old.metadata.labels, pod.metadata.labels) &&
    sameJson(old.metadata.ownerReferences, pod.metadata.ownerReferences) &&
    old.metadata.deletionTimestamp === pod.metadata.deletionTimestamp &&
    isPodReady(old) === isPodReady(pod)
  );
}
