/** Creates and deletes the pods of ReplicaSets and ReplicationControllers as planned, and updates their status. */

import { ApiError } from "#api/api-error.ts";
import { replicaSetResource } from "#api/kinds/apps/replica-set.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { isPodActive } from "#api/kinds/pod-state.ts";
import { replicationControllerResource } from "#api/kinds/replication-controller.ts";
import { controllerOf } from "#api/meta/owner.ts";
import type { Resource } from "#api/resource.ts";
import { matchesLabelSelector } from "#api/selectors/label-selector.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController } from "#client/define-controller.ts";
import { EventRecorder } from "#client/event-recorder.ts";
import { assert } from "#lib/assert.ts";
import { epochMs } from "#lib/dates.ts";
import { notReadyBoardNames } from "../away-boards.ts";
import { writeOwnerChanges } from "../claim-writer.ts";
import { planOwnerChanges } from "../claims.ts";
import type { ControllerHooks } from "../controller-hooks.ts";
import { indexByControllerUid, orphansByNamespace } from "../indexes.ts";
import { KeyedBackoff } from "../keyed-backoff.ts";
import { podFromTemplate } from "../pod-from-template.ts";
import { PodWriter } from "../pod-writer.ts";
import { StatusWriter } from "../status-writer.ts";
import type { BoardFacts } from "./deletion-order.ts";
import { planReplicas, type ReplicaPlan } from "./plan.ts";
import { type Replicated, selectorOf } from "./replicated.ts";
import { observeReplicas, type ReplicaFailure, readRecordedFailure } from "./status.ts";

/** Delay after the API has refused a set's pods. */
const refusalBackoff = { delayMsMin: 1000, delayMsMax: 30_000 };
/** Delay after changes of pods: the pods of a set start together, and each reconcile counts all of them. */
const gatherMs = 20;

export function replicaSetController(context: ControllerContext, hooks: ControllerHooks = {}): Controller {
  return replicaController(context, replicaSetResource, "replica-set", "replicaset-controller", hooks);
}

/** The controller for ReplicationControllers. They have no staged rollouts, so it gets no gates. */
export function replicationControllerController(
  context: ControllerContext,
  { gates: _, ...hooks }: ControllerHooks = {},
): Controller {
  return replicaController(
    context,
    replicationControllerResource,
    "replication-controller",
    "replication-controller",
    hooks,
  );
}

function replicaController<T extends Replicated>(
  context: ControllerContext,
  resource: Resource<T>,
  name: string,
  component: string,
  { gates, podCreator }: ControllerHooks,
): Controller {
  const { informers, clock } = context;
  const sets = informers.for(resource);
  const pods = informers.for(podResource);
  const nodes = informers.for(nodeResource);
  const setsByController = sets.cache.indexBy(indexByControllerUid);
  const podsByController = pods.cache.indexBy(indexByControllerUid);
  const orphans = pods.cache.indexBy(orphansByNamespace);
  const recorder = new EventRecorder(context, component);
  const podWriter = new PodWriter(context, recorder, podCreator);
  const refusals = new KeyedBackoff(refusalBackoff);
  const statusWriter = new StatusWriter(context, resource);

  async function reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    const set = sets.cache.get(key);
    if (set === undefined) return done;
    const uid = set.metadata.uid ?? "";
    const matches = (pod: Pod) => matchesLabelSelector(selectorOf(set), pod.metadata.labels);
    const mine = podsByController.get(uid).filter(isPodActive);
    const claims = planOwnerChanges(set, mine, orphans.get(set.metadata.namespace ?? "").filter(isPodActive), matches);
    await writeOwnerChanges(context, { resource, object: set }, podResource, claims, signal);

    // The back-off key includes the generation, so a changed set is retried at once.
    const attempt = `${uid} ${set.metadata.generation}`;
    const plan = planReplicas({
      set,
      pods: podsByController.get(uid),
      boards: collectBoardFacts(set),
      refusedWaitMs: refusals.waitMs(attempt, clock.monotonicMs()),
      nowMs: epochMs(clock.now()),
    });
    if (plan.type === "wait") return writeStatus(set, readRecordedFailure(set), plan.waitMs, signal);
    const failure = await applyPlan(set, plan, signal);
    if (failure === undefined) {
      refusals.recordSuccess(attempt);
      return writeStatus(set, undefined, undefined, signal);
    }
    refusals.recordFailure(attempt, clock.monotonicMs());
    return writeStatus(set, failure, refusals.waitMs(attempt, clock.monotonicMs()), signal);
  }

  async function writeStatus(
    set: T,
    failure: ReplicaFailure | undefined,
    waitMs: number | undefined,
    signal: AbortSignal,
  ): Promise<Outcome> {
    const { status, availableInMs } = observeReplicas(
      set,
      podsByController.get(set.metadata.uid ?? ""),
      failure,
      epochMs(clock.now()),
    );
    const recheckMs = Math.min(waitMs ?? Number.POSITIVE_INFINITY, availableInMs ?? Number.POSITIVE_INFINITY);
    return statusWriter.write(set, status, Number.isFinite(recheckMs) ? recheckMs : undefined, signal);
  }

  /** Creates or deletes the planned pods. Returns the failure if the API refuses. */
  async function applyPlan(set: T, plan: ReplicaPlan, signal: AbortSignal): Promise<ReplicaFailure | undefined> {
    const { template } = set.spec;
    assert(template !== undefined, "the API refuses sets without a template");
    try {
      if (plan.type === "delete") await podWriter.remove(set, plan.pods, signal);
      if (plan.type === "create") {
        const placed = gates?.replicaSet(set)?.place(template) ?? template;
        const templates = Array.from({ length: plan.count }, () => placed);
        const podOf = (of: typeof template, podName: string) => podFromTemplate(set, of, podName);
        await podWriter.create(set, templates, podOf, signal, { isCautious: readRecordedFailure(set) !== undefined });
      }
      return undefined;
    } catch (error) {
      if (signal.aborted || !(error instanceof ApiError)) throw error;
      return { reason: plan.type === "delete" ? "FailedDelete" : "FailedCreate", message: error.message };
    }
  }

  function collectBoardFacts(set: T): BoardFacts {
    const controller = controllerOf(set);
    const like = controller === undefined ? [set] : setsByController.get(controller.uid);
    const siblings = new Map<string, number>();
    for (const { metadata } of like)
      for (const pod of podsByController.get(metadata.uid ?? "")) {
        const { nodeName } = pod.spec;
        if (nodeName !== undefined && isPodActive(pod)) siblings.set(nodeName, (siblings.get(nodeName) ?? 0) + 1);
      }
    return {
      away: notReadyBoardNames(nodes.cache.values()),
      siblings,
      emptiesFirst: gates?.replicaSet(set)?.emptiesFirst,
      rankForDeletion: gates?.stops.rankForDeletion,
    };
  }

  return defineController(context, {
    name,
    concurrency: 4,
    for: resource,
    owns: [podResource],
    adopts: (set, { metadata }) => matchesLabelSelector(selectorOf(set), metadata.labels),
    gatherMs,
    reconcile,
  });
}
